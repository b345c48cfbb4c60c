package analytics_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/servers"
)

func TestParquet_BusinessDaysOfTheGuide(t *testing.T) {
	duckDB, lake := servers.DuckDB(t), newDir(t)
	check(t, os.Symlink(lake.Root, filepath.Join(filepath.Dir(lake.Root), "lake")))
	inVirtualTime(t, func(t *testing.T) {
		l := newLedger(1)
		add := func(hour int, operator, zone string, costMinor int64) {
			l.change(func() {
				e := l.record(1, "operator", time.Date(1999, 12, 1, hour, 0, 0, 0, time.UTC))
				if e.Operator, e.Details = operator, map[string]string{"time_zone": zone}; zone == "" {
					e.Kind, e.Details, e.Round, e.Currency, e.CostMinor = "play", nil, "r", "EUR", costMinor
				}
			})
		}
		add(1, "acme", "Asia/Tokyo", 0)
		add(1, "rival", "UTC", 0)
		add(14, "acme", "", 1)
		add(16, "acme", "America/Lima", 0) // December 2 has begun in Tokyo, and continues
		add(17, "acme", "", 10)
		add(17, "rival", "", 5)
		add(52, "acme", "", 100)
		add(54, "acme", "", 1000)
		runParquet(t, l, lake, nil)
	})
	guide, err := os.ReadFile("../docs/reference/feed.md")
	check(t, err)
	command := exec.CommandContext(t.Context(), duckDB, "-csv", "-noheader", "-c", string(regexp.MustCompile("(?s)```sql\n(.*?)```").FindSubmatch(guide)[1]))
	command.Dir, command.Stderr = filepath.Dir(lake.Root), t.Output()
	out, err := command.Output()
	check(t, err)
	if want := "1999-12-01,acme,EUR,1\n1999-12-01,rival,EUR,5\n1999-12-02,acme,EUR,110\n1999-12-03,acme,EUR,1000\n"; string(out) != want {
		t.Errorf("the query returns\n%swant\n%s", out, want)
	}
}
