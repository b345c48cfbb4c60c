package consensus

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

var closely = poll.Schedule{Limit: time.Minute, Interval: 200 * time.Microsecond}

func (c *cluster) openAll() {
	for _, name := range c.names {
		c.open(name)
		c.t.Cleanup(func() { c.close(name) })
	}
}

// first returns the first running node whose replica meets a condition.
func (c *cluster) first(what string, met func(*Group) bool) (found *simNode) {
	c.t.Helper()
	closely.Until(c.t, what, func() bool {
		for _, name := range c.names {
			if found = c.nodes[name]; c.alive(found) && met(found.group) {
				return true
			}
		}
		return false
	})
	return found
}

func TestLeads_OnlyAfterTheReplay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, id := newCluster(t, 85), wallet.ID{1, 1}
		old := c.start()
		old.must(openWallet(id))
		var acknowledged uint64
		for i := range 10 {
			acknowledged = old.must(deposit(id, fmt.Sprint("d", i), 1)).Seq
		}
		for _, name := range c.names {
			c.close(name)
		}
		for _, name := range c.names {
			c.nodes[name].sluggish.Store(int64(time.Millisecond))
			c.open(name)
		}
		next := c.first("an election", (*Group).elected)
		if leads, seq := next.group.Leads(), next.group.Status().Head.Seq; leads || seq >= acknowledged {
			t.Errorf("just after its election, a replica at sequence %d of %d leads: %t", seq, acknowledged, leads)
		}
		var calls sync.WaitGroup
		for range 2 * maxHeldPerWallet {
			calls.Go(func() {
				err := next.group.AwaitLead(t.Context())
				if seq := next.group.Status().Head.Seq; err != nil || !next.group.Leads() || seq < acknowledged {
					t.Errorf("the wait ended at sequence %d of %d: %v", seq, acknowledged, err)
				}
			})
		}
		calls.Wait()
		began := time.Now()
		err := c.other(next.name).group.AwaitLead(t.Context())
		if own, ok := errors.AsType[*Error](err); !ok || own.Code != CodeNotLeader || own.Leader != next.name || time.Since(began) > 0 {
			t.Errorf("after %s, a follower answers %v", time.Since(began), err)
		}
	})
}

func TestLeads_ANewShardHasActivatedItsVersion(t *testing.T) {
	for name, test := range map[string]struct {
		allowed, want uint8
		down          string
	}{
		"the newest":     {allowed: wallet.Version, want: wallet.Version},
		"a held upgrade": {allowed: wallet.Version - 1, want: wallet.Version - 1},
		"a voter down":   {allowed: wallet.Version, want: wallet.MinVersion, down: "c"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 86)
				c.builds = map[string]uint8{"a": test.allowed, "b": test.allowed, "c": test.allowed}
				c.floor = wallet.MinVersion
				c.distance(5 * time.Millisecond)
				c.openAll()
				if test.down != "" {
					c.close(test.down)
				}
				leader := c.first("a created shard", func(g *Group) bool { return g.Status().Head.Epoch != 0 })
				if got := leader.version(); got != test.want {
					t.Errorf("the shard starts at version %d, want %d", got, test.want)
				}
				c.first("a leader", (*Group).Leads).must(openWallet(wallet.ID{1, 1}))
			})
		})
	}
}
