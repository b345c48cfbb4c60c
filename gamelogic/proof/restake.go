package proof

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
)

const (
	// restaked is about how many rounds of a simulation are played again at another
	// stake where few are simulated, and restakeMost from how many costs on a win
	// always is.
	restaked    = 10_000
	restakeMost = 100
)

// restake plays rounds again at another stake with the draws they had: the more a round
// wins, the more probably. So what a module takes away at some stakes is found by what it
// is worth, however rarely it comes. By the same rule it plays the rounds of a player that
// guesses again on the path of money. One goroutine.
type restake struct {
	seed, block uint64
	stakes      func(*rand.Rand) int64 // nil: all rounds have one stake
	money       *hostPlayer            // nil: the simulation's player does not guess
	// certainMinor is the win from which on a round is always played again, at the
	// stake that all rounds are counted at.
	certainMinor float64

	source rand.PCG // of random, with a seed of its own for each round
	random *rand.Rand
	script *gamelogic.Script
	steps  []restep // of the round at work
	values []uint32 // of all its draws
	bounds []uint32 // likewise
	step   gamelogic.Step
	out    gamelogic.Outcome
}

// restep is one step of a round.
type restep struct {
	action   string
	choice   uint32
	draws    int // how many of the values
	wonMinor int64
	offered  []string
}

// newRestake gives nil where there is nothing to play again, and for a game of the host's own.
func newRestake(ctx context.Context, r *run, block int, guesses bool) *restake {
	if _, ok := r.g.(*gamelogic.Module); !ok || r.cfg.Stakes == nil && !guesses {
		return nil
	}
	costs := min(max(float64(r.cfg.Rounds)/restaked, 1), restakeMost)
	x := &restake{
		seed: r.cfg.Seed, block: uint64(block), stakes: r.cfg.Stakes, certainMinor: costs * float64(r.costMinor), script: gamelogic.NewScript(),
	}
	if guesses {
		x.money = &hostPlayer{ctx, r.g}
	}
	x.random = rand.New(&x.source) //nolint:gosec // it chooses what to try, not what is paid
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

// again plays the round that ended, the one of this number in its block. wonMinor is its
// win at the stake that all rounds are counted at.
func (x *restake) again(p player, opening *gamelogic.Step, number uint64, stakeMinor, wonMinor int64) error {
	if x == nil || wonMinor == 0 {
		return nil
	}
	x.source.Seed(x.seed, ^(x.block*BlockRounds + number))
	if x.random.Float64()*x.certainMinor >= float64(wonMinor) {
		return nil
	}
	if err := x.asPlayer(opening, stakeMinor); err != nil {
		return err
	}
	if x.stakes == nil {
		return nil
	}
	if otherMinor := x.stakes(x.random); otherMinor != stakeMinor {
		return x.replay(p, opening, stakeMinor, otherMinor)
	}
	return nil
}

// asPlayer plays the round that ended on the path of money. A module can write to memory and
// clear it between two looks, and pay by what it read in between: only a whole round shows that.
func (x *restake) asPlayer(opening *gamelogic.Step, stakeMinor int64) error {
	if x.money == nil {
		return nil
	}
	switch err := x.replay(x.money, opening, stakeMinor, stakeMinor); {
	case err == nil:
		return nil
	case x.money.ctx.Err() != nil:
		return context.Cause(x.money.ctx)
	case errors.Is(err, gamelogic.ErrClosed):
		return gamelogic.ErrClosed
	}
	return fmt.Errorf("%w: a round of %d steps that wins in the simulation comes out differently for a player", ErrHiddenState, len(x.steps))
}

// replay plays the round that ended at otherMinor, and wants it to pay in proportion.
func (x *restake) replay(p player, opening *gamelogic.Step, stakeMinor, otherMinor int64) error {
	st, out, values, bounds := &x.step, &x.out, x.values, x.bounds
	*st = *opening
	st.StakeMinor = otherMinor
	for i, s := range x.steps {
		st.Action, st.Choice, st.Draws = s.action, s.choice, x.script.Step(values[:s.draws])
		values = values[s.draws:]
		if err := p.PlayInto(st, out); err != nil {
			return fmt.Errorf("%w: step %d of a round pays %d for a stake of %d, and with the same draws for one of %d: %w", ErrStake, i+1, s.wonMinor, stakeMinor, st.StakeMinor, err)
		}
		if !sameShare(s.wonMinor, stakeMinor, out.WinMinor, st.StakeMinor) {
			return fmt.Errorf("%w: step %d of a round pays %d for a stake of %d, and with the same draws %d for one of %d", ErrStake, i+1, s.wonMinor, stakeMinor, out.WinMinor, st.StakeMinor)
		}
		if last := i+1 == len(x.steps); out.Closed != last {
			return fmt.Errorf("%w: a round of %d steps for a stake of %d has another number with the same draws for one of %d", ErrStake, len(x.steps), stakeMinor, st.StakeMinor)
		}
		// The same win is worth as much only where it is as likely, and can be asked for.
		for k, d := range st.Draws.Log() {
			if d.Bound != bounds[k] {
				return fmt.Errorf("%w: step %d of a round draws among %d values for a stake of %d, and among %d for one of %d", ErrStake, i+1, bounds[k], stakeMinor, d.Bound, st.StakeMinor)
			}
		}
		bounds = bounds[s.draws:]
		if !slices.Equal(s.offered, out.NextActions) {
			return fmt.Errorf("%w: step %d of a round offers %q for a stake of %d, and with the same draws %q for one of %d", ErrStake, i+1, s.offered, stakeMinor, out.NextActions, st.StakeMinor)
		}
		st.WonMinor += out.WinMinor
		st.State = out.State
	}
	return nil
}

// sameShare tells whether two wins are as large as their stakes.
func sameShare(won, stake, otherWon, otherStake int64) bool {
	hi, lo := bits.Mul64(uint64(won), uint64(otherStake))
	otherHi, otherLo := bits.Mul64(uint64(otherWon), uint64(stake))
	return hi == otherHi && lo == otherLo
}
