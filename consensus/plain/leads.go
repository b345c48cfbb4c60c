package plain

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

// readyPoll is how often a new leader checks whether it is ready, or retries its barrier.
const readyPoll = 2 * time.Millisecond

// openingRetry is the pause after Config.Opening has failed.
const openingRetry = 250 * time.Millisecond

// Leads reports whether this replica is a ready leader, as [consensus.Group.Leads] does.
func (g *Group) Leads() bool { return g.elected() && g.readyTerm.Load() == g.raft.CurrentTerm() }

// AwaitLead returns nil if [Group.Leads] is true, and waits for that on a replica that has just been
// elected. Its error is a *consensus.Error, with the code not_ready if ctx ended that wait.
func (g *Group) AwaitLead(ctx context.Context) error {
	for !g.Leads() {
		if err := g.checkElected(); err != nil {
			return err
		}
		if !wait.For(ctx, readyPoll) {
			return &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeNotReady, Err: ctx.Err()}
		}
	}
	return nil
}

// Leader returns a name for routing and display, as [consensus.Group.Leader] does. It is no
// permission to answer from the state.
func (g *Group) Leader() string {
	_, id := g.raft.LeaderWithID()
	return string(id)
}

// elected reports whether this replica may propose commands. Its state can still be old.
func (g *Group) elected() bool { return g.raft.State() == raft.Leader && g.machine.failure() == nil }

func (g *Group) checkElected() error {
	if g.elected() {
		return nil
	}
	if err := g.machine.failure(); err != nil {
		return &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeUnavailable, Err: err}
	}
	return &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeNotLeader, Leader: g.Leader()}
}

// openTerms makes this replica ready after each election that it wins, until ctx is done.
func (g *Group) openTerms(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-g.raft.LeaderCh():
		}
		for g.elected() && !g.Leads() && ctx.Err() == nil {
			term := g.raft.CurrentTerm()
			if g.Members().Barrier(ctx) != nil {
				wait.For(ctx, readyPoll)
				continue
			}
			if g.cfg.Opening != nil && g.cfg.Opening(ctx) != nil {
				wait.For(ctx, openingRetry)
				continue
			}
			g.readyTerm.Store(term)
		}
	}
}
