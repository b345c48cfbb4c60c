package drill_test

import (
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/testkit/tier"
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
		c.stop()
		disks{}.mount(t, dir)
		c = startCluster(t, dir)
		c.wantFenced()
		if got := records(); got != 0 {
			t.Errorf("the empty cluster has recorded %d starts", got)
		}
	})
}
