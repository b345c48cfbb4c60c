package proof

import (
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
)

const (
	// restaked is the approximate number of rounds that a short simulation replays at
	// a different stake. A round that wins at least restakeMost times its cost is
	// always replayed.
	restaked    = 10_000
	restakeMost = 100
)

// restake checks that wins are proportional to the stake, by replaying rounds with the
// same draws at a different stake. The more a round wins, the more likely it is to be
// replayed. The check therefore covers rare, large prizes as thoroughly as their share
// of the RTP warrants.
//
// It is not safe for concurrent use.
type restake struct {
	seed, block uint64
	stakes      func(*rand.Rand) int64
	// A round that wins at least certainMinor is always replayed. The win is first
	// scaled to SimulateConfig.StakeMinor.
	certainMinor float64

	source rand.PCG // backs random; reseeded for each round
	random *rand.Rand
	script *gamelogic.Script
	steps  []restep // steps of the current round
	values []uint32 // drawn values of the current round
	bounds []uint32 // bounds of those draws
	step   gamelogic.Step
	out    gamelogic.Outcome
}

// restep is one step of a round.
type restep struct {
	action   string
	choice   uint32
	draws    int // number of draws in this step
	wonMinor int64
	offered  []string
}

// newRestake returns nil if no replays are needed or the game is not a module.
func newRestake(r *run, block int) *restake {
	if _, ok := r.g.(*gamelogic.Module); !ok || r.cfg.Stakes == nil {
		return nil
	}
	costs := min(max(float64(r.cfg.Rounds)/restaked, 1), restakeMost)
	x := &restake{
		seed: r.cfg.Seed, block: uint64(block), stakes: r.cfg.Stakes, certainMinor: costs * float64(r.costMinor), script: gamelogic.NewScript(),
	}
	x.random = rand.New(&x.source) //nolint:gosec // it picks test inputs and never affects a payout
	return x
}

func (x *restake) begin() {
	if x != nil {
		x.steps, x.values, x.bounds = x.steps[:0], x.values[:0], x.bounds[:0]
	}
}

func (x *restake) took(st *gamelogic.Step, out *gamelogic.Outcome) {
	if x == nil {
		return
	}
	log := st.Draws.Log()
	for i := range log {
		x.values, x.bounds = append(x.values, log[i].Value), append(x.bounds, log[i].Bound)
	}
	x.steps = append(x.steps, restep{st.Action, st.Choice, len(log), out.WinMinor, out.NextActions})
}

// again randomly decides whether to replay the round that just ended, and if so checks
// the replay. number is the round's index in its block, and wonMinor is its win scaled
// to SimulateConfig.StakeMinor.
func (x *restake) again(p player, opening *gamelogic.Step, number uint64, stakeMinor, wonMinor int64) error {
	if wonMinor == 0 {
		return nil
	}
	x.source.Seed(x.seed, ^(x.block*BlockRounds + number))
	if x.random.Float64()*x.certainMinor >= float64(wonMinor) {
		return nil
	}
	if otherMinor := x.stakes(x.random); otherMinor != stakeMinor {
		return x.replay(p, opening, stakeMinor, otherMinor)
	}
	return nil
}

// replay replays the last round at the stake otherMinor and checks that it pays
// proportionally.
func (x *restake) replay(p player, opening *gamelogic.Step, stakeMinor, otherMinor int64) error {
	st, out, values, bounds := &x.step, &x.out, x.values, x.bounds
	*st = *opening
	st.StakeMinor = otherMinor
	for i, s := range x.steps {
		st.Action, st.Choice, st.Draws = s.action, s.choice, x.script.Step(values[:s.draws])
		values = values[s.draws:]
		if err := p.PlayInto(st, out); err != nil {
			return fmt.Errorf("%w: step %d of a round pays %d for a stake of %d, but fails with the same draws for a stake of %d: %w", ErrStake, i+1, s.wonMinor, stakeMinor, st.StakeMinor, err)
		}
		if !sameShare(s.wonMinor, stakeMinor, out.WinMinor, st.StakeMinor) {
			return fmt.Errorf("%w: step %d of a round pays %d for a stake of %d, and with the same draws %d for a stake of %d", ErrStake, i+1, s.wonMinor, stakeMinor, out.WinMinor, st.StakeMinor)
		}
		if last := i+1 == len(x.steps); out.Closed != last {
			return fmt.Errorf("%w: a round of %d steps for a stake of %d has a different length with the same draws for a stake of %d", ErrStake, len(x.steps), stakeMinor, st.StakeMinor)
		}
		// Proportional wins are not enough. The odds and the offered actions must
		// match too.
		for k, d := range st.Draws.Log() {
			if d.Bound != bounds[k] {
				return fmt.Errorf("%w: step %d of a round draws among %d values for a stake of %d, and among %d for a stake of %d", ErrStake, i+1, bounds[k], stakeMinor, d.Bound, st.StakeMinor)
			}
		}
		bounds = bounds[s.draws:]
		if !slices.Equal(s.offered, out.NextActions) {
			return fmt.Errorf("%w: step %d of a round offers %q for a stake of %d, and with the same draws %q for a stake of %d", ErrStake, i+1, s.offered, stakeMinor, out.NextActions, st.StakeMinor)
		}
		st.WonMinor += out.WinMinor
		st.State = out.State
	}
	return nil
}

// sameShare reports whether two wins are the same multiple of their stakes.
func sameShare(won, stake, otherWon, otherStake int64) bool {
	hi, lo := bits.Mul64(uint64(won), uint64(otherStake))
	otherHi, otherLo := bits.Mul64(uint64(otherWon), uint64(stake))
	return hi == otherHi && lo == otherLo
}
