package drill_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/tier"
)

func TestDigests_AreNotRecordedBehindTheBackup(t *testing.T) {
	tier.CI(t)
	withBackedUpCluster(t, func(t *testing.T, _ lost, dir string, c *cluster) {
		records := func() int {
			<-time.After(10 * time.Second) // several retries, in virtual time
			return strings.Count(c.run("cluster", "audit-log", "--action", "digests"), "binary=")
		}
		records()
		c.run("backup", "now")
		c.stop()
		c = startCluster(t, dir)
		if got := records(); got != 2*len(c.voters) {
			t.Errorf("%d voters have recorded %d starts after a restart", len(c.voters), got)
		}
		if table := c.run("cluster", "audit-log"); strings.Contains(table, "binary=") {
			t.Errorf("the default table is\n%s", table)
		}
		c.run("cluster", "issue-token", "latecomer", "--role", "auditor", "--all-brands")
		whole := c.run("cluster", "audit-log")
		rows := strconv.Itoa(strings.Count(whole, "\n") - 1)
		if limited := c.run("cluster", "audit-log", "--limit", rows); !strings.HasPrefix(limited, whole) {
			t.Errorf("hidden records count towards --limit %s:\n%s", rows, limited)
		}
		c.stop()
		disks{}.mount(t, dir)
		c = startCluster(t, dir)
		c.wantFenced()
		if got := records(); got != 0 {
			t.Errorf("the empty cluster has recorded %d starts", got)
		}
	})
}
