package proof

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

// recorder is a player that keeps the script of its latest round. A simulation records nothing,
// and plays a block again with a recorder if one of its rounds turns out to matter.
type recorder struct {
	player
	round roundscript.Round
}

func (r *recorder) PlayInto(st *gamelogic.Step, out *gamelogic.Outcome) error {
	if len(st.State) == 0 {
		r.round = roundscript.Round{Mode: st.Mode, StakeMinor: st.StakeMinor, Steps: r.round.Steps[:0]}
	}
	err := r.player.PlayInto(st, out)
	r.round.Steps = append(r.round.Steps, scriptStep(st))
	return err
}

func scriptStep(st *gamelogic.Step) roundscript.Step {
	return roundscript.Step{Action: st.Action, Choice: st.Choice, Values: st.Draws.Values()}
}

// record plays a block again, up to a round that is wanted or fails, and returns that round.
func (r *run) record(ctx context.Context, index int, wanted func(number uint64, played Round) bool) (roundscript.Round, error) {
	sim, err := newPlayer(ctx, r.g)
	if err != nil {
		return roundscript.Round{}, err
	}
	defer sim.Close()
	p := &recorder{player: sim}
	s := r.newBlockRunner(p, index)
	for number := range r.size(index) {
		if ctx.Err() != nil {
			return roundscript.Round{}, context.Cause(ctx)
		}
		if played, _ := s.rounds(1); len(played) == 0 || wanted(number, played[0]) {
			return p.round, nil
		}
	}
	return roundscript.Round{}, fmt.Errorf("proof: block %d does not contain the round that was asked for", index)
}

// withRound attaches the whole round to the error that it caused.
func (r *run) withRound(ctx context.Context, index int, failed uint64, fault error) error {
	if round, err := r.record(ctx, index, func(number uint64, _ Round) bool { return number == failed }); err == nil {
		return roundscript.Attach(fault, round)
	}
	return fault
}

// WinningRound locates a round of a simulation: the first one in its block that pays WinMinor.
type WinningRound struct {
	Block    int
	WinMinor int64
}

// Script returns the round's moves and draws, in the form that `edgereel studio try --repeat`
// takes. cfg must be that of the simulation.
func (w WinningRound) Script(ctx context.Context, g gamelogic.Game, cfg SimulateConfig) (string, error) {
	r := &run{cfg: cfg, g: g, seed: simulationSeed(cfg.Seed)}
	round, err := r.record(ctx, w.Block, func(_ uint64, played Round) bool { return played.WinMinor == w.WinMinor })
	if err != nil {
		return "", err
	}
	return round.String(), nil
}
