package studio

import (
	"strings"
	"testing"
	"time"
)

// A walk of billions of leaves says after a few seconds how fast it is and how long it takes.
func TestProgress_SaysSoon(t *testing.T) {
	var out strings.Builder
	now := time.Unix(0, 0)
	p := &Progress{Out: &out, Now: func() time.Time { return now }}
	for second := range uint64(120) {
		now = time.Unix(int64(second), 0)
		p.tell(second*1_000_000, 4_000_000_000)
		switch lines := strings.Count(out.String(), "\n"); {
		case second == 5 && (lines != 1 || !strings.Contains(out.String(), "1e+06 a second, 1h6m37s left")):
			t.Errorf("after 5 s it has said %q", out.String())
		case second > 100 && lines != 2:
			t.Fatalf("%d lines after %d s:\n%s", lines, second, out.String())
		}
	}
}
