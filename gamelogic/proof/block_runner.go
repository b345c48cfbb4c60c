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
	// leakCheckRounds is the number of initial rounds that a leakChecker replays.
	leakCheckRounds = 1 << 14
	// longStretch is the number of rounds between checks for cancellation.
	longStretch = 1024
	// guessedStretch is the average number of rounds between scans of the whole memory
	// for data left by earlier steps. The scans are needed when the simulator resets
	// just part of the memory between steps (Simulator.Guess).
	guessedStretch = 32
	// A step that wins at least largeWin times the round's cost is confirmed by
	// replaying it as production would. This applies only if the simulator resets just
	// part of the memory between steps (Simulator.Guess).
	largeWin = 10
)

// blockRunner plays the rounds of one block. It reuses its buffers so that steps do
// not allocate.
type blockRunner struct {
	g           gamelogic.Game
	player      player
	guesses     bool         // memory is only partly reset between steps; see Simulator.Guess
	costX       float64      // cost of a round, in stakes
	stakes      func() int64 // if nil, every round uses opening.StakeMinor
	drawn       []int64      // stakes of the current batch
	leakChecker *leakChecker // nil disables the check
	restake     *restake     // nil disables replays
	hidden      error        // first error from leakChecker or restake
	done        uint64       // rounds finished before the current batch
	stream      *gamelogic.Stream
	spread      *spread // nil unless sampling is stratified
	opening     gamelogic.Step
	step        gamelogic.Step
	out         gamelogic.Outcome
	list        []Round
	fuel        int64 // most fuel used by a step in the current batch
}

// stretch plays a batch of up to the given number of rounds. On error it also returns
// the rounds that completed.
//
// When the simulator resets just part of the memory between steps, each batch ends
// with a scan for leftover data. The batch size is then random, so that a module
// cannot predict the scan.
func (s *blockRunner) stretch(ctx context.Context, most uint64) ([]Round, error) {
	n := min(most, longStretch)
	if s.guesses {
		n = min(most, 1+rand.Uint64N(2*guessedStretch)) //nolint:gosec // it times memory scans and never affects a payout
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
		// These steps may have seen memory that was not fully restored. Rewind and
		// replay them.
		s.stream, s.hidden = before, hidden
		if s.spread != nil {
			*s.spread = point
		}
	}
}

func (s *blockRunner) rounds(ctx context.Context, n uint64) ([]Round, error) {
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

func (s *blockRunner) round(ctx context.Context, number uint64, stakeMinor int64) (played Round, err error) {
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
		if s.leakChecker != nil && s.hidden == nil {
			s.hidden = s.leakChecker.again(*st, out)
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

// decides reports whether the player has more than one option.
func (s *blockRunner) decides(offered []string) bool {
	if len(offered) != 1 {
		return true
	}
	a, _ := s.g.Manifest().Action(offered[0])
	return a.Choices > 1
}

// asAtOpening converts a win at stakeMinor to the equivalent win at
// SimulateConfig.StakeMinor.
func (s *blockRunner) asAtOpening(wonMinor, stakeMinor int64) (int64, error) {
	if stakeMinor == s.opening.StakeMinor {
		return wonMinor, nil
	}
	hi, lo := bits.Mul64(uint64(wonMinor), uint64(s.opening.StakeMinor))
	if hi >= uint64(stakeMinor) {
		return 0, errSum
	}
	won, rest := bits.Div64(hi, lo, uint64(stakeMinor))
	if rest != 0 || won > math.MaxInt64 {
		return 0, fmt.Errorf("%w: %d for a stake of %d is not a whole amount for a stake of %d", ErrStake, wonMinor, stakeMinor, s.opening.StakeMinor)
	}
	return int64(won), nil
}

// playAgain replays a step through the production path and checks that the outcome is
// identical.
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
		return fmt.Errorf("%w: the step fails in real play: %w", ErrHiddenState, err)
	}
	if !alike(&got, want) || got.Fuel != want.Fuel {
		return fmt.Errorf("%w: a player gets %d for %d fuel, the simulation %d for %d", ErrHiddenState, got.WinMinor, got.Fuel, want.WinMinor, want.Fuel)
	}
	return nil
}
