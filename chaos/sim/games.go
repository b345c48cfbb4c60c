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
	"github.com/edgereel/edgereel/node/releases/push"
)

const (
	// swappedGame is the game whose build the Swap fault replaces. Its rounds have
	// several steps, so some rounds are still open when the build changes.
	swappedGame = "ember-vault"
	// swapRounds is how many game rounds per mode the cluster simulates when it checks
	// the new game build before release. The number can be small because the game is
	// known to pass.
	swapRounds = 20_000
)

// modules returns the modules that a run may use in addition to the reference games.
func modules() ([][]byte, error) {
	next, _, err := swap.Next(swappedGame)
	return append(trials.Modules(), next), err
}

// badGame makes all players play a game that fails on a big win. A shard disables the
// game at its first failure, so badGame re-enables it afterwards, as an operator
// would.
func (c *Cluster) badGame(ctx context.Context, f Fault) error {
	game := trials.Traps
	if f.Kind == Runaway {
		game = trials.Runaway
	}
	c.forcedGame.Store(&game)
	err := c.hold(ctx, f.Hold)
	c.forcedGame.Store(nil)
	if err != nil {
		return err
	}
	if err := c.Recovered(ctx, c.limit()); err != nil { // the previous fault may not have waited for recovery
		return err
	}
	return c.asOperator(ctx, func(reach *client.Client) error {
		_, err := reach.Operator(c.operatorToken).SetGame(ctx, &edgereelv1.SetGameRequest{Game: game, Enabled: true, Reason: "simulation"})
		return err
	})
}

// swapBuild activates another build of a game while rounds are open, and then rolls
// the build back. It performs this cycle twice.
func (c *Cluster) swapBuild(ctx context.Context, f Fault) error {
	if err := c.Recovered(ctx, c.limit()); err != nil {
		return err
	}
	return c.asOperator(ctx, func(reach *client.Client) error {
		s := swap.Swap{Studio: reach.Studio(c.operatorToken), Game: swappedGame, Reason: "simulation", Rounds: swapRounds}
		steps := []func(context.Context) error{s.Live, s.Back, s.Approve, s.Live, s.Back}
		if c.pushed {
			steps = slices.Insert(steps, 0, s.Approve) // the previous swap rolled the build back, so it needs a new approval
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

// asOperator creates a temporary client on a separate simulated host and passes it to
// the given function.
func (c *Cluster) asOperator(ctx context.Context, do func(*client.Client) error) error {
	reach, err := c.Client(ctx, "office", c.members[0].Region, client.Config{})
	if err != nil {
		return fmt.Errorf("reach the cluster: %w", err)
	}
	defer func() { _ = reach.Close() }() // all calls have finished
	return do(reach)
}

// seededGate runs release checks with the run's seed instead of a random one, so that
// the run is repeatable.
type seededGate struct {
	push.InProcess
	seed uint64
}

func (g *seededGate) Prove(ctx context.Context, job push.Job, tell func(stage string, done, total uint64)) (*gate.Report, error) {
	job.Seed = g.seed
	return g.InProcess.Prove(ctx, job, tell)
}
