package tune

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"math/bits"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

// Difference is the first step that a module plays otherwise than the sampler.
type Difference struct {
	Round           roundscript.Round // as the module has played it, up to that step
	Module, Sampler string            // what each did in that step
}

func (d *Difference) Error() string {
	return fmt.Sprintf("with the same draws in step %d of a round of mode %s, the module %s, but the native build %s",
		len(d.Round.Steps), d.Round.Mode, d.Module, d.Sampler)
}

// Compare plays rounds of each mode with the same draws in a sampler and in the module, and returns
// a *Difference if they disagree. The weights are those of the module, or nil for the source's.
func Compare(ctx context.Context, sampler io.ReadWriter, game gamelogic.Game, weights map[string][]uint32) error {
	var listed tables
	for _, name := range slices.Sorted(maps.Keys(weights)) {
		t := table{name: name, from: listed.size(), to: listed.size() + len(weights[name])}
		for _, weight := range weights[name] {
			t.source = append(t.source, float64(weight))
		}
		listed = append(listed, t)
	}
	buffered := bufio.NewReadWriter(bufio.NewReader(sampler), bufio.NewWriter(sampler))
	for _, declared := range game.Manifest().Modes {
		m := newMode(game.Manifest(), declared)
		steps, err := trace(buffered, request{mode: m, names: listed.names(), shares: [][]float64{listed.source()}})
		if err != nil {
			return err
		}
		for len(steps) > 0 {
			if steps, err = compareRound(ctx, game, m, steps); err != nil {
				return err
			}
		}
	}
	return nil
}

// compareRound plays the first round of a trace in the module, and returns the steps after it.
func compareRound(ctx context.Context, game gamelogic.Game, m *mode, steps []tracedStep) ([]tracedStep, error) {
	manifest := game.Manifest()
	step := gamelogic.Step{Mode: m.Name, Action: manifest.Actions[0].Name, StakeMinor: m.stake}
	round := roundscript.Round{Mode: m.Name, StakeMinor: step.StakeMinor}
	script := gamelogic.NewScript()
	for i, traced := range steps {
		step.Draws = script.StepFunc(plainDraws(traced.seed))
		out, err := game.Play(ctx, step)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		round.Steps = append(round.Steps, roundscript.Step{Action: step.Action, Values: step.Draws.Values()})
		native := traced.outcome(manifest)
		if err != nil {
			return nil, &Difference{round, fmt.Sprintf("fails (%v)", err), describeStep(native)}
		}
		if out.WinMinor != native.WinMinor || !slices.Equal(out.NextActions, native.NextActions) {
			return nil, &Difference{round, describeStep(out), describeStep(native)}
		}
		if out.Closed {
			return steps[i+1:], nil
		}
		step.Action = out.NextActions[0]
		step.State = out.State
		step.WonMinor += out.WinMinor
	}
	return nil, fmt.Errorf("the sampler's last round of mode %s has no end", m.Name)
}

// outcome returns a step's win and its next action.
func (s tracedStep) outcome(m *gamelogic.Manifest) gamelogic.Outcome {
	out := gamelogic.Outcome{WinMinor: s.win}
	if s.next < 0 {
		return out
	}
	name := fmt.Sprintf("the unknown action %d", s.next)
	for _, action := range m.Actions {
		if int64(action.ID) == s.next {
			name = action.Name
		}
	}
	out.NextActions = []string{name}
	return out
}

func describeStep(out gamelogic.Outcome) string {
	if len(out.NextActions) == 0 {
		return fmt.Sprintf("wins %d and ends the round", out.WinMinor)
	}
	return fmt.Sprintf("wins %d and offers %q", out.WinMinor, out.NextActions)
}

// plainDraws returns the draws that the sampler makes from a seed: SplitMix64, as in points.rs.
func plainDraws(seed uint64) func(bound uint32) uint32 {
	return func(bound uint32) uint32 {
		seed += 0x9e3779b97f4a7c15
		x := (seed ^ seed>>30) * 0xbf58476d1ce4e5b9
		x = (x ^ x>>27) * 0x94d049bb133111eb
		value, _ := bits.Mul64(x^x>>31, uint64(bound))
		return uint32(value)
	}
}
