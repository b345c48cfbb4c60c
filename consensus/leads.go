package consensus

import (
	"context"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/wallet"
)

// Leads reports whether this replica is a ready leader: it is elected, and has applied every entry
// of earlier terms and its own opening entries (PROTOCOL 20). It may have been deposed without
// knowing it yet, which only a committed entry rules out.
func (g *Group) Leads() bool { return g.elected() && g.readyTerm.Load() == g.raft.CurrentTerm() }

// AwaitLead returns nil if [Group.Leads] is true, and waits for that on a replica that has just been
// elected. Otherwise it fails as [Group.Submit] does, and on a follower it does so at once.
func (g *Group) AwaitLead(ctx context.Context) error {
	if g.Leads() {
		return nil
	}
	// The proposer prepares no task before it is ready, and this one commits nothing. Each names
	// another wallet, because a wallet's queue is short and a shard-wide task holds up the others.
	n := g.awaited.Add(1)
	_, err := g.Submit(ctx, Task{
		Wallet: wallet.ID{1, byte(n), byte(n >> 8)},
		Prepare: func(context.Context, func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
			return nil, &wallet.Result{Effect: wallet.Applied}, nil
		},
	})
	return err
}

// Leader returns the name of the last elected replica that this one knows of, or "". It is only for
// routing and display. That replica may still be replaying its log, so ask [Group.Leads] or
// [Group.AwaitLead] before answering from the state.
func (g *Group) Leader() string {
	_, id := g.raft.LeaderWithID()
	return string(id)
}

// elected reports whether this replica may propose entries. Its state can still be old.
func (g *Group) elected() bool { return g.isRaftLeader() && !g.machine.fuse.isBlown() }

// isRaftLeader is like elected, but ignores whether the state machine has failed.
func (g *Group) isRaftLeader() bool { return g.raft.State() == raft.Leader }
