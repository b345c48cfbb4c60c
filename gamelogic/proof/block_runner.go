package proof

import (
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"

	"github.com/edgereel/edgereel/gamelogic"
)

const (
	// leakCheckRounds is the number of initial rounds that a leakChecker replays.
	leakCheckRounds = 1 << 14
	// batchRounds is the number of rounds between checks for cancellation.
	batchRounds = 1024
)

// blockRunner plays the rounds of one block. It reuses its buffers so that steps do
// not allocate.
type blockRunner struct {
	g           gamelogic.Game
	player      player
	stakes      func() int64 // if nil, every round uses opening.StakeMinor
	leakChecker *leakChecker // nil disables the check
	restake     *restake     // nil disables replays
	hidden      error        // first error from leakChecker or restake
	done        uint64       // rounds finished before the current batch
	stream      *gamelogic.Stream
	spread      *spread    // nil unless sampling is stratified
	reader      *winReader // nil without a breakdown
	parts       *partTally
	opening     gamelogic.Step
	step        gamelogic.Step
	out         gamelogic.Outcome
	list        [batchRounds]Round
	fuel        int64 // most fuel used by a step in the current batch
}

func (r *run) newBlockRunner(sim player, index int) *blockRunner {
	s := &blockRunner{
		g: r.g, player: sim, stream: gamelogic.NewStream(r.seed, r.g.Digest(), uint64(index)),
		opening: gamelogic.Step{Mode: r.cfg.Mode, Action: r.g.Manifest().Actions[0].Name, StakeMinor: r.cfg.StakeMinor},
	}
	if r.cfg.Strata {
		s.spread = &spread{}
	}
	if r.cfg.Stakes != nil {
		random := rand.New(rand.NewPCG(r.cfg.Seed, uint64(index))) //nolint:gosec // it picks test inputs and never affects a payout
		s.stakes = func() int64 { return r.cfg.Stakes(random) }
	}
	return s
}

// rounds plays a batch of n rounds. On error it also returns the rounds that completed.
func (s *blockRunner) rounds(n uint64) ([]Round, error) {
	list := s.list[:n]
	clear(list)
	s.fuel = 0
	for i := range n {
		stakeMinor := s.opening.StakeMinor
		if s.stakes != nil {
			stakeMinor = s.stakes()
		}
		if err := s.round(s.done+i, stakeMinor, &list[i]); err != nil {
			return list[:i], err
		}
	}
	return list, nil
}

func (s *blockRunner) round(number uint64, stakeMinor int64, played *Round) (err error) {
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
			return fmt.Errorf("step %d: %w", steps, err)
		}
		if s.leakChecker != nil && s.hidden == nil {
			s.hidden = s.leakChecker.again(*st, out)
		}
		s.fuel, played.DrawsMax = max(s.fuel, out.Fuel), max(played.DrawsMax, uint32(out.DrawCount))
		s.restake.took(st, out)
		if s.reader != nil {
			s.reader.step(s.parts, st, out)
		}
		st.WonMinor += out.WinMinor
		if steps == 1 {
			if played.FirstMinor, err = s.asAtOpening(out.WinMinor, stakeMinor); err != nil {
				return err
			}
		}
		if out.Closed {
			played.Steps = steps
			if played.WinMinor, err = s.asAtOpening(st.WonMinor, stakeMinor); err == nil && s.hidden == nil && s.restake != nil {
				s.hidden = s.restake.again(s.player, &s.opening, number, stakeMinor, played.WinMinor)
			}
			return err
		}
		played.Choices = played.Choices || s.decides(out.NextActions)
		st.State = out.State
		if st.Action, st.Choice, err = s.player.Advise(*st, out.NextActions); err != nil {
			return fmt.Errorf("ask for the strategy after step %d: %w", steps, err)
		}
	}
	return ErrEndless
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
	if wonMinor == 0 || stakeMinor == s.opening.StakeMinor {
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
