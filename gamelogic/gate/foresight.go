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
	// foreseenSteps that leave a decision are looked at in each mode, foreseenDraws of
	// the round before each drawn anew.
	foreseenSteps = 100
	foreseenDraws = 16
	foreseenTries = 4
	// foreseenPlays for one decision end its tries: rounds may be long.
	foreseenPlays = 256
)

// decides tells whether offered actions leave a player more than one thing to do.
func (c *checker) decides(offered []string) bool {
	return len(offered) > 1 || len(offered) == 1 && c.choices(offered[0]) > 1
}

// foresight draws single values of an open round anew. Where that shows a player nothing,
// the declared strategy may not tell it: nobody could play what the return is declared for.
func (c *checker) foresight(ctx context.Context, random *rand.Rand, round []*sample, action string, choice uint32) (problem string, err error) {
	var drawing []int // steps of the round
	draws := 0
	for i, s := range round {
		if len(s.log) > 0 {
			drawing, draws = append(drawing, i), draws+len(s.log)
		}
	}
	last := round[len(round)-1]
	for try, plays := 0, 0; try < min(draws, foreseenDraws)*foreseenTries && plays < foreseenPlays; try++ {
		from := drawing[len(drawing)-1] // where most games fill their doors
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
		if err := blame(ctx, err); err != nil {
			return "", err
		}
		if err == nil && (other != action || otherChoice != choice) {
			return fmt.Sprintf("after step %d of two rounds that look the same to a player (step %d: %s, and draw %d as %d) it takes %q, choice %d, and %q, choice %d",
				len(round), from+1, s.where(), at+1, values[at], action, choice, other, otherChoice), nil
		}
	}
	return "", nil
}

// lookalike plays steps of a round again, the first with other values. It gives the state
// behind them where that is another one and a player has seen no difference, else nil.
func (c *checker) lookalike(ctx context.Context, steps []*sample, values []uint32) (state []byte, played int, err error) {
	for i, s := range steps {
		st := s.step
		if i > 0 {
			st.State, values = state, s.values
		}
		// What is behind the values of a path is 0, which is below every bound.
		st.Draws = gamelogic.NewScriptedDraws(append(slices.Clone(values), make([]uint32, c.game.Manifest().MaxDraws-len(values))...))
		out, err := c.game.Play(ctx, st)
		if err != nil || out.Closed || bytes.Equal(out.State, s.out.State) || out.WinMinor != s.out.WinMinor ||
			!bytes.Equal(out.Presentation, s.out.Presentation) || !slices.Equal(out.NextActions, s.out.NextActions) {
			return nil, i + 1, blame(ctx, err)
		}
		state = out.State
	}
	return state, len(steps), nil
}
