package proof

import (
	"context"
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"

	"github.com/edgereel/edgereel/gamelogic"
)

const (
	// doubtedRounds of a simulation are played by a doubter too.
	doubtedRounds = 1 << 14
	// longStretch is how many rounds are played between two looks at the context.
	longStretch = 1024
	// guessedStretch is about how many rounds a player that guesses plays between
	// two looks at its memory.
	guessedStretch = 32
	// largeWin is from how many costs on a win of a player that guesses is played
	// again on the path of money.
	largeWin = 10
)

// seat is where one block is played. What every step needs is in one place, so
// that a step costs no allocation.
type seat struct {
	g       gamelogic.Game
	player  player
	guesses bool         // the player's steps count only when it has settled
	costX   float64      // of a round, in stakes
	stakes  func() int64 // nil: all are that of opening
	drawn   []int64      // stakes of the stretch
	doubter *doubter     // nil: nobody doubts
	restake *restake     // nil: no round is played again
	hidden  error        // the first thing that one of both found
	done    uint64       // rounds of the block before the stretch
	stream  *gamelogic.Stream
	spread  *spread // nil: every round draws by itself
	opening gamelogic.Step
	step    gamelogic.Step
	out     gamelogic.Outcome
	list    []Round
	fuel    int64 // the most a step of the stretch spent
}

// stretch plays some rounds, at most so many, and gives those before an error
// too. Where the player guesses nobody can foresee how many they are.
func (s *seat) stretch(ctx context.Context, most uint64) ([]Round, error) {
	n := min(most, longStretch)
	if s.guesses {
		n = min(most, 1+rand.Uint64N(2*guessedStretch)) //nolint:gosec // it decides when to look, never what is paid
	}
	if s.stakes != nil {
		s.drawn = s.drawn[:0]
		for range n {
			s.drawn = append(s.drawn, s.stakes())
		}
	}
	if !s.guesses {
		return s.rounds(ctx, n)
	}
	for {
		before, point, hidden := s.stream.Clone(), spread{}, s.hidden
		if s.spread != nil {
			point = *s.spread
		}
		list, err := s.rounds(ctx, n)
		if s.player.Settled() {
			return list, err
		}
		// These steps met a memory that was put back in part, as no player's is.
		s.stream, s.hidden = before, hidden
		if s.spread != nil {
			*s.spread = point
		}
	}
}

func (s *seat) rounds(ctx context.Context, n uint64) ([]Round, error) {
	s.list, s.fuel = s.list[:0], 0
	for i := range n {
		stakeMinor := s.opening.StakeMinor
		if s.stakes != nil {
			stakeMinor = s.drawn[i]
		}
		played, err := s.round(ctx, s.done+i, stakeMinor)
		if err != nil {
			return s.list, err
		}
		s.list = append(s.list, played)
	}
	return s.list, nil
}

func (s *seat) round(ctx context.Context, number uint64, stakeMinor int64) (played Round, err error) {
	st, out := &s.step, &s.out
	s.restake.begin()
	*st = s.opening
	st.StakeMinor = stakeMinor
	if s.spread != nil {
		s.spread.next(s.stream)
	}
	for steps := uint32(1); steps <= gamelogic.MaxRoundSteps; steps++ {
		st.Draws = s.stream.Step()
		if err := s.player.PlayInto(st, out); err != nil {
			return Round{}, fmt.Errorf("step %d: %w", steps, err)
		}
		if s.guesses && float64(out.WinMinor) >= largeWin*s.costX*float64(stakeMinor) {
			if err := playAgain(ctx, s.g, *st, out); err != nil {
				return Round{}, fmt.Errorf("step %d: %w", steps, err)
			}
		}
		if s.doubter != nil && s.hidden == nil {
			s.hidden = s.doubter.again(*st, out)
		}
		s.fuel, played.DrawsMax = max(s.fuel, out.Fuel), max(played.DrawsMax, uint32(out.DrawCount))
		s.restake.took(st, out)
		st.WonMinor += out.WinMinor
		if steps == 1 {
			if played.FirstMinor, err = s.asAtOpening(out.WinMinor, stakeMinor); err != nil {
				return Round{}, err
			}
		}
		if out.Closed {
			played.Steps = steps
			if played.WinMinor, err = s.asAtOpening(st.WonMinor, stakeMinor); err == nil && s.hidden == nil {
				s.hidden = s.restake.again(s.player, &s.opening, number, stakeMinor, played.WinMinor)
			}
			return played, err
		}
		played.Choices = played.Choices || s.decides(out.NextActions)
		st.State = out.State
		if st.Action, st.Choice, err = s.player.Advise(*st, out.NextActions); err != nil {
			return Round{}, fmt.Errorf("ask for the strategy after step %d: %w", steps, err)
		}
	}
	return Round{}, ErrEndless
}

// decides tells whether offered actions leave a player more than one thing to do.
func (s *seat) decides(offered []string) bool {
	if len(offered) != 1 {
		return true
	}
	a, _ := s.g.Manifest().Action(offered[0])
	return a.Choices > 1
}

// asAtOpening is what a win comes to at the stake that all rounds are counted at.
func (s *seat) asAtOpening(wonMinor, stakeMinor int64) (int64, error) {
	if stakeMinor == s.opening.StakeMinor {
		return wonMinor, nil
	}
	hi, lo := bits.Mul64(uint64(wonMinor), uint64(s.opening.StakeMinor))
	if hi >= uint64(stakeMinor) {
		return 0, errSum
	}
	won, rest := bits.Div64(hi, lo, uint64(stakeMinor))
	if rest != 0 || won > math.MaxInt64 {
		return 0, fmt.Errorf("%w: %d for a stake of %d is no whole amount for one of %d", ErrStake, wonMinor, stakeMinor, s.opening.StakeMinor)
	}
	return int64(won), nil
}

// playAgain plays a step on the path of money with the draws it had. The answer
// must be the same to the byte.
func playAgain(ctx context.Context, g gamelogic.Game, st gamelogic.Step, want *gamelogic.Outcome) error {
	log := st.Draws.Log()
	values := make([]uint32, len(log))
	for i, d := range log {
		values[i] = d.Value
	}
	st.Draws = gamelogic.NewScriptedDraws(values)
	got, err := g.Play(ctx, st)
	if err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return fmt.Errorf("%w: a player's instance answers: %w", ErrHiddenState, err)
	}
	if !alike(&got, want) || got.Fuel != want.Fuel {
		return fmt.Errorf("%w: a player gets %d for %d fuel, the simulation %d for %d", ErrHiddenState, got.WinMinor, got.Fuel, want.WinMinor, want.Fuel)
	}
	return nil
}
