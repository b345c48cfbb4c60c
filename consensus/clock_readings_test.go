package consensus

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

func withNewestLedger(t *testing.T, test func(t *testing.T, c *cluster, leader *simNode)) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 68)
		c.builds = map[string]uint8{"a": wallet.Version, "b": wallet.Version, "c": wallet.Version}
		leader := c.start()
		poll.Until(t, "the newest version", time.Minute, func() bool { return leader.version() == wallet.Version })
		leader.must(openWallet(wallet.ID{1, 1}))
		test(t, c, leader)
	})
}

// With a voter down, one wrong clock neither stops the shard nor moves its time, whichever of the
// other two leads.
func TestGroup_TwoClocksDisagree(t *testing.T) {
	tier.CI(t)
	for _, off := range []time.Duration{30 * time.Minute, -30 * time.Minute, -8 * time.Hour} {
		withNewestLedger(t, func(t *testing.T, c *cluster, first *simNode) {
			check := func(n *simNode, key string) {
				t.Helper()
				if ahead := time.Until(time.UnixMilli(n.must(deposit(wallet.ID{1, 1}, key, 1)).TimeMS)); ahead > time.Second || ahead < -10*time.Second {
					t.Errorf("with a clock %s off, shard time is %s ahead after the %s", off, ahead, key)
				}
			}
			c.other(first.name).bend(off)
			c.close(first.name)
			second := c.leader(first.name)
			check(second, "failover")
			settle(anchorEvery + 5*time.Second)
			check(second, "comparison")
			for _, name := range c.names {
				if name != first.name && name != second.name {
					if err := second.group.GiveTo(t.Context(), name); err != nil {
						t.Fatal(err)
					}
				}
			}
			check(c.leader(second.name), "transfer")
		})
	}
}

// If no clock is near the last entry, the shard may have been down, and any time would be a guess.
func TestGroup_NewLeaderNeedsAPlausibleClock(t *testing.T) {
	withNewestLedger(t, func(t *testing.T, c *cluster, first *simNode) {
		for _, n := range c.nodes {
			n.bend(-30 * time.Minute)
		}
		survivor := c.other(first.name)
		survivor.bend(30 * time.Minute)
		settle(time.Second)
		before := survivor.group.Status().Head.Seq
		c.close(first.name)
		settle(10 * time.Second)
		if after := survivor.group.Status().Head.Seq; after != before {
			t.Errorf("the shard went from sequence %d to %d", before, after)
		}
		survivor.bend(0)
		poll.Until(t, "a leader's readings", time.Minute, func() bool { return survivor.group.Status().Head.Seq > before })
	})
}

// Slow clocks are corrected, the leader's last. It loses its leadership, but not its measurement.
func TestGroup_StepForwardShortensNoWait(t *testing.T) {
	tier.CI(t)
	withNewestLedger(t, func(t *testing.T, c *cluster, leader *simNode) {
		const step = 30 * time.Minute
		id := wallet.ID{1, 1}
		for i, key := range []string{"limit", "increase"} {
			leader.must(Propose(id, &wallet.SetLimits{Wallet: id, Key: key, Currency: "EUR", Changes: []wallet.LimitChange{{Kind: wallet.DailyLoss, Value: int64(100 + i)}}}))
		}
		due := time.Now().Add(24*time.Hour + step)
		for _, n := range c.nodes {
			if n != leader {
				n.bend(step)
			}
		}
		poll.Until(t, "another leads", 2*anchorEvery, func() bool { return !leader.group.Leads() })
		next := c.leader(leader.name)
		next.must(deposit(id, "d1", 1))
		next.group.View(func(s *wallet.Shard) {
			v, _ := s.View(id)
			if early := due.Sub(time.UnixMilli(v.Limits[0].PendingAtMS)); early.Abs() > time.Second {
				t.Errorf("the increase is due %s early", early)
			}
		})
	})
}
