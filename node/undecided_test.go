package node_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/recovery/repair"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// In these tests node 1 leads shard 2, and node 2 has the disk that bends its entries.
const bentShard, bentLeader, bentNode = 2, 1, 2

// newBentCluster gives a cluster in which nothing differs yet, and a way to deposit one
// minor unit in bentShard.
func newBentCluster(t *testing.T) (*cluster, func(id string) *edgereelv1.CashResponse) {
	t.Helper()
	// Entries reach a fresh copy through its log, never in a snapshot.
	c := newClusterOn(t, func(cfg *config.Config) { cfg.Raft.SnapshotEntries = 10_000 }, func(i int, logs storage.GroupLog) storage.GroupLog {
		if i == bentNode {
			return bentDisk{logs}
		}
		return logs
	})
	p := c.newPlayer(t, "ann", "us-east", 5000)
	poll.Value(t, "the shard is at home", patience, func(ctx context.Context) (struct{}, error) {
		if !c.nodes[bentLeader].Group(bentShard).Leads() {
			for _, i := range []int{0, bentNode} {
				_ = c.nodes[i].Group(bentShard).GiveTo(ctx, c.configs[bentLeader].Node) // the next look tells
			}
			return struct{}{}, errors.New("another node leads")
		}
		return struct{}{}, nil
	})
	ops := edgereelv1connect.NewOperatorServiceClient(c.client(bentLeader, c.operator))
	return c, func(id string) *edgereelv1.CashResponse {
		t.Helper()
		return poll.Value(t, "deposit "+id, patience, func(ctx context.Context) (*edgereelv1.CashResponse, error) {
			return ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: id, AmountMinor: 1, Currency: "EUR"})
		})
	}
}

// newOutvotedCluster gives one in which bentNode has stopped with its replica.
func newOutvotedCluster(t *testing.T) *cluster {
	t.Helper()
	c, deposit := newBentCluster(t)
	deposit("as-committed")
	c.awaitTrouble(t, bentNode, "replaces the replica")
	return c
}

func (c *cluster) awaitTrouble(t *testing.T, node int, words string) {
	t.Helper()
	poll.Value(t, "status says "+words, patience, func(ctx context.Context) (struct{}, error) {
		// Not through the gateway, whose rate limit would end the wait early.
		status, err := c.nodes[node].Status(ctx, &edgereelv1.StatusRequest{})
		says := func(s *edgereelv1.ShardStatus) bool {
			return s.GetShard() == bentShard && strings.Contains(s.GetTrouble(), words)
		}
		if err == nil && !slices.ContainsFunc(status.GetShards(), says) {
			err = fmt.Errorf("the shards stand at %v", status.GetShards())
		}
		return struct{}{}, err
	})
}

// startsAgain runs a node until it asks for a new start, and gives it one.
func (c *cluster) startsAgain(t *testing.T, i int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := c.nodes[i].Run(ctx); !errors.Is(err, node.ErrRenews) {
		t.Fatalf("the node does not ask for a new start: %v", err)
	}
	c.start(i)
}

// Two replicas differ while the third is down. Both stay stopped through restarts, until a
// person keeps one copy.
func TestKeepCopy(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c, deposit := newBentCluster(t)
		must(t, c.nodes[0].Close())
		want := deposit("as-committed").GetBalanceMinor()
		c.awaitTrouble(t, bentLeader, "This replica was the leader")
		c.awaitTrouble(t, bentNode, "This replica was a follower")

		c.disk = nil
		must(t, c.nodes[bentNode].Close())
		c.start(0)
		c.start(bentNode)
		c.awaitTrouble(t, bentNode, "cluster keep-copy --config FILE --shard 2")
		if c.nodes[bentNode].Group(bentShard).TakesPart() {
			t.Error("a restart lets the wrong replica take part")
		}

		must(t, c.nodes[bentLeader].Close())
		if _, err := repair.KeepCopy(c.configs[bentLeader], 1, false); err == nil {
			t.Error("a copy is kept that is not stopped")
		}
		_, err := repair.KeepCopy(c.configs[bentLeader], bentShard, false)
		must(t, err)
		c.start(bentLeader)
		if got := deposit("as-committed").GetBalanceMinor(); got != want {
			t.Errorf("the repeat of a deposit leaves %d, want %d", got, want)
		}
		c.awaitTrouble(t, bentNode, "replaces the replica")
	})
}

// A replica that stopped without a majority goes on with its own copy once the others agree.
func TestUndecided_FoundRight(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c, deposit := newBentCluster(t)
		deposit("first")
		head := c.nodes[bentLeader].Group(bentShard).Status().Head
		must(t, c.nodes[0].RememberDifference(bentShard, consensus.Difference{Epoch: head.Epoch, Seq: head.Seq, Own: head.Hash}))
		must(t, c.nodes[0].Close())
		c.start(0)
		c.awaitTrouble(t, 0, "stopped, but correct")
		c.startsAgain(t, 0)
		deposit("second")
		poll.Value(t, "it follows again", patience, func(ctx context.Context) (*edgereelv1.ShardStatus, error) {
			s, err := c.standsAt(ctx, 0, bentShard)
			if err == nil && (s.GetTrouble() != "" || s.GetShardSeq() <= head.Seq) {
				err = fmt.Errorf("it stands at %v", s)
			}
			return s, err
		})
		if strings.Contains(c.logs[0].String(), "replacing a ") {
			t.Error("the copy that was right is replaced")
		}
	})
}

func (c *cluster) awaitBentLog(t *testing.T, words string) {
	t.Helper()
	poll.Value(t, "the log says "+words, patience, func(context.Context) (struct{}, error) {
		if !strings.Contains(c.logs[bentNode].String(), words) {
			return struct{}{}, errors.New("not yet")
		}
		return struct{}{}, nil
	})
}

// The disk is as bad as before, so the fresh copy differs too. The start after that takes
// another one.
func TestRejoin_DiffersAgain(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newOutvotedCluster(t)
		c.startsAgain(t, bentNode)
		c.awaitTrouble(t, bentNode, "replaces the replica")
		c.disk = nil
		c.startsAgain(t, bentNode)
		c.awaitBentLog(t, "replacing a diverged replica")
		c.awaitBentLog(t, "the new replica is now a voter")
	})
}

// A node that was taken out of its shard does not let itself in again. An operator can.
func TestRejoin_Decommissioned(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newOutvotedCluster(t)
		name := c.configs[bentNode].Node
		poll.Value(t, "remove it", patience, func(ctx context.Context) (*edgereelv1.RemoveVoterResponse, error) {
			return c.nodes[0].RemoveVoter(ctx, &edgereelv1.RemoveVoterRequest{Shard: bentShard, Node: name})
		})
		c.disk = nil
		c.startsAgain(t, bentNode)
		c.awaitBentLog(t, "was removed from the group")
		if voters := c.nodes[0].Group(bentShard).Voters(); slices.Contains(voters, name) {
			t.Fatalf("it votes again: %v", voters)
		}
		poll.Value(t, "add it", patience, func(ctx context.Context) (*edgereelv1.AddVoterResponse, error) {
			return c.nodes[0].AddVoter(ctx, &edgereelv1.AddVoterRequest{Shard: bentShard, Node: name})
		})
		c.awaitBentLog(t, "the new replica is now a voter")
	})
}

// Nor does one whose fresh copy was taken out before it had its vote.
func TestRejoin_RemovedWhileCatchingUp(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newOutvotedCluster(t)
		name := c.configs[bentNode].Node
		freed, free := context.WithCancel(t.Context())
		defer free()
		ben := c.newPlayer(t, "ben", "us-east", 1)
		poll.Value(t, "an entry that the fresh copy will not get past", patience, func(ctx context.Context) (*edgereelv1.CashResponse, error) {
			return edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator)).Deposit(ctx, &edgereelv1.DepositRequest{
				Wallet: ben.wallet, TransactionId: "stuck", AmountMinor: 1, Currency: "EUR",
			})
		})
		c.disk = func(_ int, logs storage.GroupLog) storage.GroupLog { return stuckDisk{logs, freed} }
		c.startsAgain(t, bentNode)
		poll.Value(t, "the fresh copy is a member without a vote", patience, func(context.Context) (struct{}, error) {
			if !c.nodes[bentNode].CatchesUp(bentShard) {
				return struct{}{}, errors.New("not yet")
			}
			return struct{}{}, nil
		})
		// A step of the node that is under way may add it once more.
		poll.Value(t, "it stays out", patience, func(ctx context.Context) (struct{}, error) {
			_, err := c.nodes[0].RemoveVoter(ctx, &edgereelv1.RemoveVoterRequest{Shard: bentShard, Node: name})
			if err == nil && !strings.Contains(c.logs[bentNode].String(), "was removed from the group") {
				err = errors.New("it has not noticed")
			}
			return struct{}{}, err
		})
	})
}

// A copy that a majority has outvoted becomes a new cluster only on a person's word.
func TestRecover_Outvoted(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := newOutvotedCluster(t)
		for _, n := range c.nodes {
			must(t, n.Close())
		}
		cfg := c.configs[bentNode]
		if _, err := rebuild.Recover(t.Context(), cfg, "next", rebuild.RecoverOptions{SegmentRecords: 32}); err == nil || !strings.Contains(err.Error(), "--shard 2 --outvoted") {
			t.Fatalf("recover says %v", err)
		}
		if _, err := repair.KeepCopy(cfg, bentShard, false); err == nil {
			t.Fatal("it is kept without the flag")
		}
		_, err := repair.KeepCopy(cfg, bentShard, true)
		must(t, err)
		_, err = rebuild.Recover(t.Context(), cfg, "next", rebuild.RecoverOptions{SegmentRecords: 32})
		must(t, err)
	})
}
