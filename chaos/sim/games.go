package sim

import (
	"context"
	"fmt"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/swap"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/games/trials"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/push"
)

const (
	// swappedGame has rounds of several steps, which are open when its build
	// changes.
	swappedGame = "ember-vault"
	// swapRounds are enough for the check of a game that is known to pass.
	swapRounds = 20_000
)

// modules are all that a run may play beside the reference games.
func modules() ([][]byte, error) {
	next, _, err := swap.Next(swappedGame)
	return append(trials.Modules(), next), err
}

// badGame has everybody try a game that fails on a big win, and puts it back into
// play afterwards, as an operator would: a shard takes it out at the first
// failure.
func (c *Cluster) badGame(ctx context.Context, f Fault) error {
	game := trials.Traps
	if f.Kind == Runaway {
		game = trials.Runaway
	}
	c.lure.Store(&game)
	err := c.hold(ctx, f.Hold)
	c.lure.Store(nil)
	if err != nil {
		return err
	}
	if err := c.Recovered(ctx, c.limit()); err != nil { // the fault before may have been in a rush
		return err
	}
	return c.asOperator(ctx, func(reach *client.Client) error {
		_, err := reach.Operator(c.operatorToken).SetGame(ctx, &edgereelv1.SetGameRequest{Game: game, Enabled: true, Reason: "simulation"})
		return err
	})
}

// swapBuild makes another build of a game live while its rounds are open, takes
// it back, and makes it live again.
func (c *Cluster) swapBuild(ctx context.Context, f Fault) error {
	if err := c.Recovered(ctx, c.limit()); err != nil {
		return err
	}
	return c.asOperator(ctx, func(reach *client.Client) error {
		s := swap.Swap{Studio: reach.Studio(c.operatorToken), Game: swappedGame, Reason: "simulation", Rounds: swapRounds}
		steps := []func(context.Context) error{s.Live, s.Back, s.Approve, s.Live, s.Back}
		if c.pushed {
			steps = slices.Insert(steps, 0, s.Approve) // it was taken back last time
		} else if err := s.Push(ctx); err != nil {
			return err
		}
		c.pushed = true
		for _, step := range steps {
			if err := step(ctx); err != nil {
				return err
			}
			wait.For(ctx, f.Hold/time.Duration(len(steps)))
		}
		return nil
	})
}

// asOperator reaches the cluster from a host of its own.
func (c *Cluster) asOperator(ctx context.Context, do func(*client.Client) error) error {
	reach, err := c.Client(ctx, "office", c.members[0].Region, client.Config{})
	if err != nil {
		return fmt.Errorf("reach the cluster: %w", err)
	}
	defer func() { _ = reach.Close() }() // what it had to say was said
	return do(reach)
}

// seededGate checks with the run's seed in place of one that the node draws, so that a
// run can be repeated.
type seededGate struct {
	push.InProcess
	seed uint64
}

func (g *seededGate) Prove(ctx context.Context, job push.Job, tell func(stage string, done, total uint64)) (*gate.Report, error) {
	job.Seed = g.seed
	return g.InProcess.Prove(ctx, job, tell)
}
