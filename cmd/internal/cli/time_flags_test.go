package cli

import (
	"strings"
	"testing"
	"time"
)

func TestRangeFlags(t *testing.T) {
	now := time.Date(2026, 11, 2, 10, 0, 0, 0, time.UTC)
	for flags, want := range map[rangeFlags]string{
		{}:                  "",
		{Day: "today"}:      "From 2026-11-02 00:00:00 up to, but not including, 2026-11-03 00:00:00 UTC.\n",
		{Day: "2026-10-31"}: "From 2026-10-31 00:00:00 up to, but not including, 2026-11-01 00:00:00 UTC.\n",
		{From: "30d ago"}:   "From 2026-10-03 10:00:00 UTC until now.\n",
		{To: "yesterday"}:   "Up to, but not including, 2026-11-01 00:00:00 UTC.\n",
	} {
		var got strings.Builder
		r, err := flags.parse(now)
		if r.print(&got); err != nil || got.String() != want {
			t.Errorf("%+v: %q, %v", flags, &got, err)
		}
	}
}

func TestRangeFlags_RefuseEmptyRange(t *testing.T) {
	for _, command := range []string{"wallet statement w", "cluster audit-log"} {
		for _, flags := range []string{"--from 2026-11-01 --to 2026-11-01", "--from today --to yesterday", "--to 1970-01-01", "--day today --to today"} {
			var out strings.Builder
			code := Main(t.Context(), strings.Fields(command+" --cluster none.json "+flags), strings.NewReader(""), &out, &out)
			if code != ExitUsage || !strings.Contains(out.String(), "--day") {
				t.Errorf("%s %s: exit code %d: %s", command, flags, code, &out)
			}
		}
	}
}

func TestRelativeTime_RefusedIfARetryMustRepeatIt(t *testing.T) {
	const (
		grant = "wallet free-rounds grant w --id spring --game g --rounds 1 --stake 20 --reason offer --expires"
		block = "player block anna --person ben --reason order"
	)
	for _, test := range []struct {
		command, time string
		refused       bool
	}{
		{grant, "in 30d", true},
		{grant, "2100-01-01 09:30 +01:00", false},
		{block + " --key k --until", "in 30d", true},
		{block + " --key k --until", "2100-01-01", false},
		{block + " --key k --until", "forever", false},
		{block + " --until", "in 30d", false},
	} {
		var out strings.Builder
		code := Main(t.Context(), append(strings.Fields(test.command), test.time, "--cluster", "none.json"), nil, &out, &out)
		if (code == ExitUsage) != test.refused || strings.Contains(out.String(), "retry") != test.refused {
			t.Errorf("%s %s: exit code %d: %s", test.command, test.time, code, &out)
		}
	}
}
