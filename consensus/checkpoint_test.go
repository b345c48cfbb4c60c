package consensus

import (
	"bytes"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
)

// A follower's checkpoint includes the last acknowledged operation, although the
// follower has not yet been told that it is committed.
func TestCheckpoint_ExportAndEntriesReproduceTheLedger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 71)
		leader, id := c.start(), wallet.ID{1, 1}
		follower := c.other(leader.name)
		leader.must(openWallet(id))
		var base Checkpoint
		var exported bytes.Buffer
		if err := follower.group.Export(t.Context(), func(at Checkpoint, write func(io.Writer) error) error {
			base = at
			leader.must(deposit(id, "during", 5))
			c.agree()
			return write(&exported)
		}); err != nil {
			t.Fatal(err)
		}
		leader.must(deposit(id, "after", 7))
		want := leader.group.Status().Head
		end, err := follower.group.Checkpoint(t.Context())
		if err != nil || end.Head != want {
			t.Fatalf("the checkpoint is %+v with %v, want %+v", end, err, want)
		}
		_, shard, err := follower.group.machine.read(io.NopCloser(&exported))
		for index := base.Index + 1; err == nil && index <= end.Index; index++ {
			var l raft.Log
			if err = follower.group.Entry(index, &l); err == nil && l.Type == raft.LogCommand {
				_, err = shard.ApplyIn(&wallet.Memory{}, l.Data)
			}
		}
		if err != nil || shard.Head() != want {
			t.Fatalf("the replay differs from the ledger: %v", err)
		}

		// After a restart from a snapshot, no command tells the replica its position.
		if err := follower.group.Snapshot(); err != nil {
			t.Fatal(err)
		}
		c.close(follower.name)
		c.open(follower.name)
		poll.Until(t, "the same checkpoint", 10*time.Second, func() bool {
			again, err := c.nodes[follower.name].group.Checkpoint(t.Context())
			return err == nil && again == end
		})
	})
}

func TestCheckpoint_FailsOnAnIsolatedReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 72)
		leader := c.start()
		leader.must(openWallet(wallet.ID{1, 1}))
		for _, n := range []*simNode{c.other(leader.name), leader} {
			if _, err := n.group.Checkpoint(t.Context()); err != nil {
				t.Fatal(err)
			}
			c.net.Isolate(n.name)
			if _, err := n.group.Checkpoint(t.Context()); err == nil {
				t.Errorf("%s reports a checkpoint while it is isolated", n.name)
			}
		}
	})
}

// The checkpoint fails even before the replica has noticed its divergence.
func TestCheckpoint_FailsOnADivergedReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _, followers := differing(t, 73, func(_ string, f []string) map[string]string { return map[string]string{f[0]: "respelt-1"} })
		for i, name := range followers {
			if _, err := c.nodes[name].group.Checkpoint(t.Context()); (err != nil) != (i == 0) {
				t.Errorf("follower %d: %v", i, err)
			}
		}
	})
}
