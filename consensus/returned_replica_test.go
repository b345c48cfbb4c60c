package consensus

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

// returnEmpty removes a node from the group and reopens it with an empty replica.
func (c *cluster) returnEmpty(n *simNode) {
	c.t.Helper()
	c.expel(n.name)
	c.close(n.name)
	c.replaceFolder(n.name, "")
	c.rejoins = n.name
	settle(time.Second)
	c.open(n.name)
	poll.Until(c.t, "the empty replica takes part", 10*time.Second, n.group.TakesPart)
}

func (n *simNode) wholeLog() (entries []*raft.Log) {
	n.c.t.Helper()
	err := eachEntry(n.store.Group(testShard), n.group.raft.LastIndex(), func(batch []*raft.Log) error {
		entries = append(entries, batch...)
		return nil
	})
	if err != nil || len(entries) == 0 || entries[0].Index != 1 {
		n.c.t.Fatalf("%s has %d entries, and lacks the first: %v", n.name, len(entries), err)
	}
	return entries
}

// sendFirstEntries does what a leader of the given term does first for an empty replica.
func (n *simNode) sendFirstEntries(to *simNode, term uint64, entries []*raft.Log) error {
	request := &raft.AppendEntriesRequest{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(n.name), Addr: []byte(n.name)},
		Term:      term, Entries: entries,
	}
	var response raft.AppendEntriesResponse
	err := n.group.transport.Transport.AppendEntries(raftID(to), raftAddress(to), request, &response)
	if err == nil && !response.Success {
		err = fmt.Errorf("rejected in term %d", response.Term)
	}
	return err
}

func (c *cluster) fillPartly(n *simNode, entries []*raft.Log) {
	c.t.Helper()
	leader := c.leader("")
	poll.Until(c.t, "the replica accepts the entries", 10*time.Second, func() bool {
		return leader.sendFirstEntries(n, leader.group.raft.CurrentTerm(), entries) == nil
	})
}

func (c *cluster) neverLead(nodes ...*simNode) {
	c.t.Helper()
	for range 100 {
		settle(100 * time.Millisecond)
		for _, n := range nodes {
			if n.group.raft.State() == raft.Leader {
				c.t.Fatalf("%s leads the former voters %v", n.name, n.group.Voters())
			}
		}
	}
}

// A voter misses its own removal and that of another node. When the shard returns to that
// node, the two are a majority of the old configuration, and must not elect a second leader.
func TestGuard_ReturnedReplicaElectsNoStaleVoter(t *testing.T) {
	for name, tc := range map[string]struct {
		filled, restarted bool
		// tail is the number of uncommitted entries in the stale voter's log.
		tail int
	}{
		"empty":                {},
		"partly filled":        {filled: true},
		"long uncommitted log": {filled: true, tail: 30},
		"restarted":            {filled: true, restarted: true},
	} {
		t.Run(name, func(t *testing.T) {
			guardedCluster(t, 433, true, func(c *cluster, stale *simNode) {
				c.agree()
				entries := stale.wholeLog()
				c.isolate(stale.name)
				for range tc.tail {
					stale.group.raft.Barrier(0)
				}
				leader := c.leader(stale.name)
				c.close(stale.name)
				returned := c.other(leader.name, stale.name)
				c.expel(stale.name)
				c.returnEmpty(returned)
				if tc.filled {
					c.fillPartly(returned, entries)
				}
				c.rejoin(stale.name)
				c.open(stale.name)
				poll.Until(c.t, "the stale replica takes part", 10*time.Second, stale.group.TakesPart)
				if got := stale.group.raft.LastIndex(); tc.tail > 0 && got <= leader.group.raft.LastIndex() {
					c.t.Fatalf("the stale log ends at %d, before the leader's", got)
				}
				if tc.restarted {
					// The replica polls the voters of its old configuration, and reaches only the stale one.
					c.crash(returned.name, 0)
					c.isolate(leader.name)
					c.setNonVoter(returned.name, true)
					c.restart(returned.name)
				}
				c.neverLead(stale, returned)
				if !returned.group.TakesPart() {
					c.t.Errorf("the stale voter's record of the former member excluded the new one: %v", returned.fatals())
				}
			})
		})
	}
}

// A frozen leader does not notice that it was replaced, and still counts the former voter.
func TestGuard_ReturnedReplicaRejectsDeposedLeader(t *testing.T) {
	guardedCluster(t, 434, true, func(c *cluster, deposed *simNode) {
		entries, term := deposed.wholeLog(), deposed.group.raft.CurrentTerm()
		c.expel(deposed.name)
		returned := c.other(c.leader("").name, deposed.name)
		c.isolate(deposed.name)
		c.returnEmpty(returned)
		c.rejoin(deposed.name)
		for range 20 {
			if settle(500 * time.Millisecond); deposed.sendFirstEntries(returned, term, entries) == nil {
				t.Fatal("the replica acknowledged the entries of a deposed leader")
			}
		}
		c.admit(returned.name)
	})
}

// The start of the log says that the returned node is the only voter.
func TestGuard_ReturnedFounderLeadsOnlyAfterCatchingUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 435)
		c.guarded, c.founders = true, []string{"a"}
		founder := c.start()
		entries := founder.wholeLog()
		c.admit("b")
		c.admit("c")
		c.founders = c.names
		c.returnEmpty(founder)
		c.fillPartly(founder, entries)
		c.neverLead(founder)
		c.crash("a", 0)
		c.restart("a")
		c.neverLead(founder)
		if got, want := founder.group.raft.CurrentTerm(), c.leader("").group.raft.CurrentTerm(); got != want {
			t.Errorf("the replica raised its term from %d to %d", want, got)
		}
		// Even an election that does start must fail.
		request := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
		poll.Until(t, "an election starts", 10*time.Second, func() bool {
			return c.leader("").group.transport.TimeoutNow(raftID(founder), raftAddress(founder), request, &raft.TimeoutNowResponse{}) == nil
		})
		c.neverLead(founder)

		c.admit("a")
		c.expel("b")
		c.expel("c")
		founder.must(openWallet(wallet.ID{1}))
	})
}

// The voters report no log position, so only the leader's first request can set the floor.
func TestGuard_ReturnedReplicaAmongOlderBuilds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 436)
		c.guarded, c.oldHellos, c.founders, c.detour = true, true, []string{"a"}, &detour{}
		founder := c.start()
		entries := founder.wholeLog()
		c.admit("b")
		c.admit("c")
		c.founders = c.names
		c.returnEmpty(founder)
		c.fillPartly(founder, nil) // This waits for the leader to reconnect.

		// The leader's first request finds the log empty, and its second would fill it.
		var requests atomic.Int64
		late := func(_, to string) time.Duration {
			if to == "a" && requests.Add(1) == 2 {
				return 5 * time.Second
			}
			return 0
		}
		c.detour.late.Store(&late)
		c.setNonVoter("a", true)
		poll.Until(t, "the leader starts to send its log", time.Second, func() bool { return requests.Load() == 2 })
		c.fillPartly(founder, entries)
		c.crash("a", 0)
		c.isolate("a")
		c.restart("a")
		c.neverLead(founder)
		c.rejoin("a")
		c.admit("a")
	})
}

// The configured voter has left the group, so its log says nothing about the current term.
func TestGuard_JoiningReplicaPollsCurrentVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 437)
		c.guarded, c.founders = true, []string{"a"}
		c.addHost("d")
		c.start()
		c.admit("b")
		c.admit("c")
		c.agree()
		c.expel("a")
		deposed := c.leader("a")
		entries, term := deposed.wholeLog(), deposed.group.raft.CurrentTerm()
		if err := deposed.group.GiveAway(t.Context()); err != nil {
			t.Fatal(err)
		}
		c.leader(deposed.name)
		c.join("d")
		poll.Until(t, "the empty replica takes part", 10*time.Second, c.nodes["d"].group.TakesPart)
		if deposed.sendFirstEntries(c.nodes["d"], term, entries) == nil {
			t.Fatal("the replica acknowledged the entries of a deposed leader")
		}
		c.admit("d")
	})
}
