package experiment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/games/trials"
)

// game returns the game that the test players play.
func (r *run) game() string { return cmp.Or(r.cfg.Scenario.Load.Game, r.cfg.Game) }

// guestCount returns the number of players that a fault adds.
func guestCount(i scenario.Injection) int {
	switch i.Fault.Name {
	case "overload", "double_submit":
		count, _ := strconv.Atoi(i.With["players"]) // invalid values were rejected earlier
		return count
	case "module_trap", "module_runaway":
		return badGamePlayers
	}
	return 0
}

// openGuests opens the wallets of the players that faults will add. Under load, that
// could take longer than the fault itself, so it is done before anyone plays.
func (r *run) openGuests(ctx context.Context) error {
	var all []load.Seat
	for id, i := range r.cfg.Scenario.Plan() {
		count := guestCount(i)
		if count == 0 {
			continue
		}
		r.cfg.Progress(fmt.Sprintf("opening %d wallets for %s at %s", count, i.Fault.Name, i.At))
		seats, err := r.openWallets(ctx, fmt.Sprintf("fault-%d", id+1), count, openAtOnce, nil)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return fmt.Errorf("open the wallets for %s: %w", i.Fault.Name, err)
		}
		all = append(all, seats...)
	}
	r.guestSeats = all
	return nil
}

// guests starts the players that a fault adds. They play until the returned effect's
// heal function is called.
func (r *run) guests(ctx context.Context, i scenario.Injection, game string, play workloadFunc) effect {
	count := guestCount(i)
	r.mu.Lock()
	seats := r.guestSeats[:count]
	r.guestSeats = r.guestSeats[count:]
	r.mu.Unlock()
	cfg := r.workload(r.groups.Add(1), seats, game)
	// These players may be told to leave in the middle of another fault's outage.
	var overhang time.Duration
	for _, other := range r.cfg.Scenario.Plan() {
		if end := i.At + i.For; other.At <= end+overhang {
			overhang = max(overhang, other.At+other.For-end)
		}
	}
	cfg.Outlast += overhang
	return effect{heal: untilHealed(ctx, func(ctx context.Context) error { return play(ctx, cfg) })}
}

// injectOverload adds test players.
func injectOverload(in *spawned, ctx context.Context, i scenario.Injection, _ []string) (effect, error) {
	return in.run.guests(ctx, i, in.run.game(), usual), nil
}

// injectDouble adds test players who send every step twice.
func injectDouble(in *spawned, ctx context.Context, i scenario.Injection, _ []string) (effect, error) {
	return in.run.guests(ctx, i, in.run.game(), load.Double), nil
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
	return in.run.guests(ctx, i, game, func(ctx context.Context, cfg load.Config) error {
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
