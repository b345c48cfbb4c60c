package node_test

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

var closely = poll.Schedule{Limit: time.Minute, Interval: time.Millisecond}

// A report from a leader's snapshot would make the prizes that were paid since count as unpaid.
func TestJackpot_AReplayingLeaderReportsNothing(t *testing.T) {
	withPots(t, func(*pods) {}, func(c *potCluster) {
		c.setPools("acme", certainGold())
		p := c.newPlayer("acme", "eu-west", tableGame)
		p.wins(p.next(), bareMinor)
		for _, n := range c.nodes {
			must(c.T, n.Group(1).Snapshot())
		}
		p.wins(p.next(), bareMinor)
		c.awaitAccount(2, 2)
		var want []wallet.JackpotReport
		for _, n := range c.nodes {
			want = append(want, n.JackpotReports()...)
		}
		pots, _ := c.nodes[0].ConfirmedPots(c.Context())
		for _, step := range []func(int){c.kill, c.revive} {
			for i := range c.nodes {
				step(i)
			}
		}
		confirmed := make(chan struct{})
		go func() {
			defer close(confirmed)
			closely.Until(c.T, "the registry's election", func() bool {
				for i, n := range c.nodes {
					if n.Registry().Leader() == c.configs[i].Node {
						if got, ok := n.ConfirmedPots(c.Context()); !ok || got.Seq < pots.Seq {
							c.Errorf("the registry's new leader has pots at %d of %d, confirmed: %t", got.Seq, pots.Seq, ok)
						}
						return true
					}
				}
				return false
			})
		}()
		closely.Until(c.T, "a report", func() bool {
			for _, n := range c.nodes {
				if got := n.JackpotReports(); len(got) > 0 {
					if !reflect.DeepEqual(got, want) {
						c.Errorf("the shard's new leader reports %+v, want %+v", got, want)
					}
					return true
				}
			}
			return false
		})
		<-confirmed
	})
}

func TestNewLeader_ReadsTheDirectoryOnlyOnceReady(t *testing.T) {
	withPods(t, 3, func(t *testing.T, p *pods) {
		for i := range p.configs {
			p.start(t, i)
		}
		var elected *node.Node
		closely.Until(t, "an election", func() bool {
			for i, n := range p.nodes {
				if elected = n; n.Group(1).Leader() == p.configs[i].Node {
					return true
				}
			}
			return false
		})
		before := elected.Group(1).Leads()
		if err := elected.ReadDirectory(t.Context(), 1); err != nil || before || !elected.Group(1).Leads() {
			t.Errorf("ready before the read: %t, after it: %t; %v", before, elected.Group(1).Leads(), err)
		}
	})
}

func TestUpgrade_AnAddedShardStaysWithAHeldCluster(t *testing.T) {
	withPods(t, 3, func(t *testing.T, p *pods) {
		hold := filepath.Join(p.configs[0].Data, "upgrade.held")
		must(t, os.MkdirAll(filepath.Dir(hold), 0o700))
		must(t, os.WriteFile(hold, nil, 0o600))
		for i := range p.configs {
			p.start(t, i)
		}
		poll.Until(t, "the node with the hold leads", time.Minute, func() bool {
			return p.nodes[0].Group(1).Leads() && p.nodes[1].Group(1).Leader() == p.configs[0].Node
		})
		want := func(shard placement.Shard, version uint8) {
			t.Helper()
			if got, err := p.nodes[1].AllowedVersion(t.Context(), shard, p.configs[2].Node); got != version || err != nil {
				t.Errorf("two voters without a hold allow shard %d version %d, want %d: %v", shard.ID, got, version, err)
			}
		}
		added := placement.Shard{ID: 2, Slots: []int{1}}
		want(added, wallet.MinVersion)
		want(placement.Shard{ID: 1}, wallet.Version)
		must(t, os.Remove(hold))
		want(added, wallet.Version)
	})
}
