package gate

import (
	"context"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"

	"github.com/edgereel/edgereel/gamelogic"
)

// stakeRounds is the number of rounds per mode that are replayed at a different stake.
const stakeRounds = 1000

// stakes plays rounds with the same draws at different stakes, and checks that wins
// are exactly proportional to the stake.
func (c *checker) stakes(ctx context.Context) error {
	if !c.variesStakes() {
		c.add(StageDeterminism, "stakes", "", Pass, nil, "the game always plays at its unit stake of %d, so the stake cannot change its odds", c.game.Manifest().UnitStake)
		return nil
	}
	if len(c.corpus) == 0 {
		c.skip(StageDeterminism, "stakes", "no step could be played")
		return nil
	}
	for _, mode := range c.game.Manifest().Modes {
		if _, err := mode.CostMinor(c.game.Manifest().StakeMultipleMinor); err != nil {
			continue // already reported as manifest-cost
		}
		n, problem, err := c.scaled(ctx, mode)
		if err != nil {
			return err
		}
		if problem != "" {
			c.add(StageDeterminism, "stakes", mode.Name, Fail, nil, "a round of mode %q does not pay in proportion to its stake: %s", mode.Name, problem)
		} else {
			c.add(StageDeterminism, "stakes", mode.Name, Pass, nil, "%d rounds of mode %q with the same draws pay in exact proportion at the smallest stake and at one drawn for each", n, mode.Name)
		}
	}
	return nil
}

// variesStakes reports whether the game must be played at different stakes.
func (c *checker) variesStakes() bool { return c.game.Manifest().UnitStake == 0 && !c.measuring }

// mostMultiples returns the largest stake, as a multiple of the smallest.
func (c *checker) mostMultiples(mode gamelogic.Mode) int64 {
	return max(1, math.MaxInt64/max(100*mode.MaxWinX, mode.CostX100)/c.game.Manifest().StakeMultipleMinor)
}

// likelyStake returns a random valid stake. It mixes small stakes, the round amounts
// that players tend to choose, and arbitrary amounts up to the maximum.
func (c *checker) likelyStake(random *rand.Rand, mode gamelogic.Mode) int64 {
	unit := c.game.Manifest().StakeMultipleMinor
	most := c.mostMultiples(mode)
	switch random.IntN(4) {
	case 0:
		return unit * (1 + random.Int64N(min(most, 100)))
	case 1, 2:
		// Pick a round amount, k × 10^n, where k is below 100 or a multiple of 25.
		stake := 1 + random.Int64N(99)
		if random.IntN(3) == 0 {
			stake = 25 * (1 + random.Int64N(39))
		}
		for range random.IntN(6) {
			stake *= 10
		}
		if stake%unit == 0 && stake/unit <= most {
			return stake
		}
		return unit * min(most, stake)
	}
	// Sample log-uniformly, so that every order of magnitude is equally likely.
	return unit * min(most, max(1, int64(math.Exp(random.Float64()*math.Log(float64(most))))))
}

// scaled plays rounds at the minimum stake and replays each at a random stake. It
// returns the number of rounds and a description of the first problem, if any.
func (c *checker) scaled(ctx context.Context, mode gamelogic.Mode) (n int, problem string, err error) {
	random := c.random(forStakes)
	stream := gamelogic.NewStream(streamSeed(c.cfg.Seed, domainCorpus), c.digest, 1<<32)
	for steps := 0; n < stakeRounds && steps < c.effort().corpus; n++ {
		round, err := c.oneRound(ctx, stream, mode, random, c.effort().corpus-steps)
		steps += len(round)
		if err != nil || len(round) == 0 {
			return n, "", err // canceled, or oneRound reported a module fault
		}
		stakeMinor := c.likelyStake(random, mode)
		large := c.opening(mode)
		large.StakeMinor = stakeMinor
		for _, s := range round {
			large.Action, large.Choice = s.step.Action, s.step.Choice
			large.Draws = gamelogic.NewScriptedDraws(s.values)
			out, err := c.game.Play(ctx, large)
			large.Draws = nil
			if err := interrupted(ctx, err); err != nil {
				return n, "", err
			}
			if err != nil {
				return n, fmt.Sprintf("%s: %v", describe(large, s.values), err), nil
			}
			want := big.NewRat(stakeMinor, s.step.StakeMinor)
			want.Mul(want, new(big.Rat).SetInt64(s.out.WinMinor))
			if want.Cmp(new(big.Rat).SetInt64(out.WinMinor)) != 0 || s.out.Closed != out.Closed {
				return n, fmt.Sprintf("%s pays %d, which scales to %s at a stake of %d, but that stake pays %d", s.where(), s.out.WinMinor, want.FloatString(2), stakeMinor, out.WinMinor), nil
			}
			large.State, large.WonMinor = out.State, large.WonMinor+out.WinMinor
		}
	}
	return n, "", nil
}
