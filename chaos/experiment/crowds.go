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

// game is what the players bet on.
func (r *run) game() string { return cmp.Or(r.cfg.Scenario.Load.Game, r.cfg.Game) }

// guests lets more people play until it is healed.
func (r *run) guests(ctx context.Context, count int, game string, play playing) effect {
	return effect{heal: untilHealed(ctx, func(ctx context.Context) error { return r.crowd(ctx, count, game, play) })}
}

// makeOverload lets more people play.
func makeOverload(in *spawned, ctx context.Context, i scenario.Injection, _ []string) (effect, error) {
	count, err := strconv.Atoi(i.With["players"])
	if err != nil {
		return effect{}, err
	}
	return in.run.guests(ctx, count, in.run.game(), usual), nil
}

// makeDouble lets people play who send everything twice.
func makeDouble(in *spawned, ctx context.Context, i scenario.Injection, _ []string) (effect, error) {
	count, err := strconv.Atoi(i.With["players"])
	if err != nil {
		return effect{}, err
	}
	return in.run.guests(ctx, count, in.run.game(), load.Double), nil
}

// badGamePlayers are enough to meet a big win soon.
const badGamePlayers = 4

// errNoIncident means that a game that fails did not.
var errNoIncident = errors.New("no round met the fault of the module")

// makeBadGame lets people play a game that fails on a big win. They may be
// refused afterwards: a module that failed is taken out of play.
func makeBadGame(in *spawned, ctx context.Context, i scenario.Injection, _ []string) (effect, error) {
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
