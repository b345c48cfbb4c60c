package experiment

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"sync/atomic"

	"github.com/edgereel/edgereel/chaos/history"
	"github.com/edgereel/edgereel/chaos/load"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/games/trials"
)

// game returns the game that the test players play.
func (r *run) game() string { return cmp.Or(r.cfg.Scenario.Load.Game, r.cfg.Game) }

// guests adds the given number of test players. They play until the returned effect's
// heal function is called.
func (r *run) guests(ctx context.Context, count int, game string, play workloadFunc) effect {
	return effect{heal: untilHealed(ctx, func(ctx context.Context) error { return r.addPlayers(ctx, count, game, play) })}
}

// injectOverload adds test players.
func injectOverload(in *spawned, ctx context.Context, i scenario.Injection, _ []string) (effect, error) {
	count, err := strconv.Atoi(i.With["players"])
	if err != nil {
		return effect{}, err
	}
	return in.run.guests(ctx, count, in.run.game(), usual), nil
}

// injectDouble adds test players who send every step twice.
func injectDouble(in *spawned, ctx context.Context, i scenario.Injection, _ []string) (effect, error) {
	count, err := strconv.Atoi(i.With["players"])
	if err != nil {
		return effect{}, err
	}
	return in.run.guests(ctx, count, in.run.game(), load.Double), nil
}

// badGamePlayers is the number of players of the deliberately faulty game. The game
// fails only on a big win, so several players are needed to trigger the failure
// quickly.
const badGamePlayers = 4

// errNoIncident means that the faulty game never failed, so the fault had no effect.
var errNoIncident = errors.New("no round triggered the module's failure")

// injectBadGame adds players of a game that fails on a big win. Their later requests
// may be rejected, because the cluster withdraws a failing module.
func injectBadGame(in *spawned, ctx context.Context, i scenario.Injection, _ []string) (effect, error) {
	game := trials.Traps
	if i.Fault.Name == "module_runaway" {
		game = trials.Runaway
	}
	var incidents atomic.Int64
	return in.run.guests(ctx, badGamePlayers, game, func(ctx context.Context, cfg load.Config) error {
		record := cfg.Record
		cfg.Record = func(r history.Record) {
			if r.Incident != "" {
				incidents.Add(1)
			}
			record(r)
		}
		err := usual(ctx, cfg)
		switch {
		case incidents.Load() == 0:
			return errors.Join(errNoIncident, err)
		case client.EffectOf(err) == client.NotApplied:
			return nil
		}
		return err
	}), nil
}
