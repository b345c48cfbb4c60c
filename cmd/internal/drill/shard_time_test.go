package drill_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The clocks are set back while a player pays in. The plan must warn for the times at which a restore
// would undo a payment that the clocks put earlier, and not long before or after.
func TestRestore_PlanSaysThatShardTimeWasAhead(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	const step = 20 * time.Second
	loopback.Simulate(t, func(t *testing.T) {
		l, dir := newTarget(t), t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "prod"), "--out", dir)
		c := startCluster(t, dir)
		wallet, payments := c.open(anna, "eu"), 0
		c.run("backup", "now")
		// payAfter returns the time of the clocks at a payment, which is in the backup by then.
		payAfter := func(idle time.Duration) time.Time {
			<-time.After(idle) // virtual time
			payments++
			c.deposit(wallet, fmt.Sprint("in-", payments), 100)
			paidAt := c.now()
			<-time.After(5 * time.Second)
			return paidAt
		}
		expectPlan := func(at time.Time, least, most time.Duration) {
			t.Helper()
			args := l.command("restore", "--plan", l.plan(t, "next"), "--out", t.TempDir(), "--dry-run", "--time", restore.TimeText(at.UnixMilli()))
			outline := runJSON[restored](t, 0, args...).Backup
			if ahead := time.Duration(outline.Shards[0].TimeAheadMS) * time.Millisecond; ahead < least || ahead > most {
				t.Errorf("at %s, shard time was %s ahead, want %s to %s", at, ahead, least, most)
			}
			if text, _ := run(t, 0, args...); strings.Contains(text, "ahead of the clocks") != (most > 0) || !strings.Contains(text, "shard time") {
				t.Errorf("at %s, the plan is:\n%s", at, text)
			}
		}

		before := payAfter(time.Second)
		payAfter(100 * time.Second)
		expectPlan(before, 0, 0)

		c.steppedNS.Store(int64(-step))
		during := payAfter(3 * time.Second)
		// Until the shard reads the clocks, only an upload shows the step, and it can be five idle seconds late.
		expectPlan(during, step-6*time.Second, step+time.Second)

		// The shard now slews its time. The uploads are merged while it is idle, which hides their dates.
		payAfter(80 * time.Second)
		after := payAfter(10 * step)
		c.run("backup", "now")
		expectPlan(before, 0, 0)
		expectPlan(during, step-time.Second, step+time.Second)
		expectPlan(after, 0, 0)
	})
}
