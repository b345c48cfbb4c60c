package monitor

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"
)

// TestLeaderless: a lost majority is one line when it begins, one each ten seconds, and one
// at its end, however many shards it stops. An election is none.
func TestLeaderless(t *testing.T) {
	var out bytes.Buffer
	l := leaderlessLog{log: slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey || a.Key == slog.LevelKey {
			return slog.Attr{}
		}
		return a
	}}))}
	now := time.Unix(1_700_000_000, 0)
	look := func(times int, without ...uint32) {
		for range times {
			now = now.Add(watchEvery)
			l.observe(now, without)
		}
	}
	look(1)
	look(1, 2) // an election
	look(3)
	if out.Len() > 0 {
		t.Fatalf("an election was told: %s", &out)
	}
	look(1, 3)
	look(12, 1, 3)
	look(1, 1) // 3 has a leader again
	look(4)
	var said []string
	for line := range strings.Lines(out.String()) {
		_, keys, _ := strings.Cut(strings.TrimSpace(line), `" `)
		said = append(said, keys)
	}
	want := []string{`shards=[3] for_ms=2000`, `shards="[1 3]" for_ms=12000`, `shards="[1 3]" for_ms=22000`, `after_ms=28000`}
	if strings.Join(said, "\n") != strings.Join(want, "\n") {
		t.Fatalf("the log says\n%s\nwant\n%s", strings.Join(said, "\n"), strings.Join(want, "\n"))
	}
}
