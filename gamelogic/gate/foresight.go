package gate

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
)

const (
	// These limits apply to foresight, which checks that a strategy uses no hidden
	// information. It examines up to foreseenSteps player decisions per mode. For each
	// decision, it tries up to min(earlier draws, foreseenDraws) × foreseenTries
	// changes to the round's draws.
	foreseenSteps = 100
	foreseenDraws = 16
	foreseenTries = 4
	// foreseenPlays limits the steps replayed per decision, because rounds can be
	// long.
	foreseenPlays = 256
)

// decides reports whether the player has more than one option.
func (c *checker) decides(offered []string) bool {
	return len(offered) > 1 || len(offered) == 1 && c.choices(offered[0]) > 1
}

// foresight checks that the declared strategy uses no hidden information. It changes
// one earlier draw of an open round at a time. If the player would see no difference,
// the strategy must make the same decision; otherwise no real player could achieve the
// declared RTP.
func (c *checker) foresight(ctx context.Context, random *rand.Rand, round []*sample, action string, choice uint32) (problem string, err error) {
	var drawing []int // indexes of the steps that made draws
	draws := 0
	for i, s := range round {
		if len(s.log) > 0 {
			drawing, draws = append(drawing, i), draws+len(s.log)
		}
	}
	last := round[len(round)-1]
	for try, plays := 0, 0; try < min(draws, foreseenDraws)*foreseenTries && plays < foreseenPlays; try++ {
		from := drawing[len(drawing)-1] // most games draw hidden prizes just before the pick
		if try%2 == 1 {
			from = drawing[random.IntN(len(drawing))]
		}
		s := round[from]
		at := random.IntN(len(s.log))
		values := slices.Clone(s.values)
		values[at] = random.Uint32N(s.log[at].Bound)
		state, played, err := c.lookalike(ctx, round[from:], values)
		if err != nil {
			return "", err
		}
		if plays += played; state == nil {
			continue
		}
		st := gamelogic.Step{Mode: last.step.Mode, StakeMinor: last.step.StakeMinor, State: state, WonMinor: last.step.WonMinor + last.out.WinMinor}
		other, otherChoice, err := c.m.Advise(ctx, st, last.out.NextActions)
		if err := interrupted(ctx, err); err != nil {
			return "", err
		}
		if err == nil && (other != action || otherChoice != choice) {
			return fmt.Sprintf("after step %d of two rounds that look the same to a player (step %d: %s, with draw %d changed to %d), it picks %q, choice %d, in one and %q, choice %d, in the other",
				len(round), from+1, s.where(), at+1, values[at], action, choice, other, otherChoice), nil
		}
	}
	return "", nil
}

// lookalike replays the given steps, using different draws for the first step. If that
// changes the round's state but nothing that the player sees, it returns the final
// state. Otherwise it returns a nil state.
func (c *checker) lookalike(ctx context.Context, steps []*sample, values []uint32) (state []byte, played int, err error) {
	for i, s := range steps {
		st := s.step
		if i > 0 {
			st.State, values = state, s.values
		}
		// The step may now draw more often, so pad with zeros, which are valid for
		// every bound.
		st.Draws = gamelogic.NewScriptedDraws(append(slices.Clone(values), make([]uint32, c.game.Manifest().MaxDraws-len(values))...))
		out, err := c.game.Play(ctx, st)
		if err != nil || out.Closed || bytes.Equal(out.State, s.out.State) || out.WinMinor != s.out.WinMinor ||
			!bytes.Equal(out.Presentation, s.out.Presentation) || !slices.Equal(out.NextActions, s.out.NextActions) {
			return nil, i + 1, interrupted(ctx, err)
		}
		state = out.State
	}
	return state, len(steps), nil
}
