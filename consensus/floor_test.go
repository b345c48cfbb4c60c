package consensus

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

// oldShard returns a running shard whose builds are just below the floor, with one wallet.
func oldShard(t *testing.T, id wallet.ID) *cluster {
	t.Helper()
	c := newCluster(t, 87)
	c.builds = map[string]uint8{"a": wallet.MinVersion - 1, "b": wallet.MinVersion - 1, "c": wallet.MinVersion - 1}
	c.start().must(openWallet(id))
	c.agree()
	return c
}

// upgrade restarts voters with this build.
func (c *cluster) upgrade(names ...string) {
	for _, name := range names {
		if c.nodes[name].up {
			c.close(name)
		}
	}
	c.mu.Lock()
	c.floor = wallet.MinVersion
	for _, name := range names {
		c.builds[name] = wallet.Version
	}
	c.mu.Unlock()
	for _, name := range names {
		c.open(name)
	}
}

func TestFloor_NeedsOnlyAMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		id := wallet.ID{1, 1}
		c := oldShard(t, id)
		c.close("c")
		c.upgrade("a", "b")
		leader := c.first("a leader", (*Group).Leads)
		if got := leader.version(); got != wallet.MinVersion {
			t.Fatalf("the leader is ready at version %d", got)
		}
		leader.must(deposit(id, "d1", 5))
		if settle(time.Minute); leader.version() != wallet.MinVersion {
			t.Errorf("version %d is active without c", leader.version())
		}
		c.upgrade("c")
		poll.Until(t, "the newest version", time.Minute, func() bool { return c.leader("").version() == wallet.Version })
		c.agree()
	})
}

func TestFloor_LeavesTheShardToAnOlderVoter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		id := wallet.ID{1, 1}
		c := oldShard(t, id)
		c.distance(5 * time.Millisecond)
		old := c.leader("")
		upgraded := c.other(old.name).name
		c.upgrade(upgraded)
		settle(10 * time.Second)
		go func() { _ = old.group.GiveTo(t.Context(), upgraded) }() // the leadership may be back before it returns
		elected := c.first("the election of "+upgraded, func(g *Group) bool { return g.cfg.Node == upgraded && g.elected() })
		_, err := elected.submit(deposit(id, "d1", 5))
		if refusal, ok := errors.AsType[*wallet.Refusal](err); ok && refusal.Code == CodeNotActivated {
			if refusal.Effect != wallet.NotAppliedRetryable || !strings.Contains(refusal.Detail, "older-clusters.md") {
				t.Errorf("the refusal is %v", err)
			}
		} else if own, ok := errors.AsType[*Error](err); !ok || own.Code != CodeNotLeader {
			t.Errorf("a leader below the floor answers %v", err)
		}
		settle(10 * time.Second)
		leader := c.leader("")
		if leader.name == upgraded || leader.version() >= wallet.MinVersion {
			t.Fatalf("%s leads at version %d", leader.name, leader.version())
		}
		if got := leader.must(deposit(id, "d2", 7)); got.BalanceMinor != 7 {
			t.Errorf("the balance is %d", got.BalanceMinor)
		}
	})
}
