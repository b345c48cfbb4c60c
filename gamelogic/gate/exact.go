package gate

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/gamelogic/proof"
)

// enumeration is the result of enumerating a mode at one stake.
type enumeration struct {
	Result     proof.ExactResult
	Fault      string
	OverBudget bool
}

// exact enumerates all draws of each mode that is small enough.
func (c *checker) exact(ctx context.Context) error {
	c.listModes()
	c.resume()
	if err := c.forecast(ctx); err != nil {
		return err
	}
	limit := c.cfg.Budget
	if c.estimate().OverBudget {
		limit -= limit / 2 // an unfinished enumeration shows nothing, so leave time to simulate
	}
	for _, s := range c.modes {
		if err := c.exactMode(ctx, s, limit); err != nil {
			return err
		}
		c.expectation(s, s.report)
	}
	for _, s := range c.modes {
		if err := c.otherStakes(ctx, s, limit); err != nil {
			return err
		}
	}
	for _, s := range c.modes {
		if err := c.betLevels(ctx, s, limit); err != nil {
			return err
		}
	}
	return nil
}

func (c *checker) exactConfig(s *modeState, stakeMinor int64) proof.ExactConfig {
	cfg := proof.ExactConfig{Mode: s.mode.Name, StakeMinor: stakeMinor, MaxLeaves: c.maxLeaves(), Workers: c.cfg.Workers}
	if stakeMinor != s.report.StakeMinor {
		cfg.MaxTerms = 1 // the distribution is needed only once
	}
	return cfg
}

// breakdownLeaves limits an exact breakdown to what takes about a second. A larger mode gets a simulated one.
func (c *checker) breakdownLeaves() uint64 {
	if c.m == nil {
		return 20_000 // books
	}
	return 10_000_000
}

// enumerate returns the enumeration at the stake with the given index in exactStakes.
func (c *checker) enumerate(ctx context.Context, s *modeState, index int, limit time.Duration) (*enumeration, error) {
	if index < len(s.Enumerations) {
		return s.Enumerations[index], nil
	}
	var done, known atomic.Uint64
	cfg := c.exactConfig(s, c.exactStakes(s)[index])
	if index == 0 {
		cfg.BreakdownLeaves = c.breakdownLeaves()
	}
	cfg.Progress = func(d, k uint64) {
		known.Store(k)
		done.Store(d)
	}
	tell := func() { c.progress(StageExact, done.Load(), known.Load()) }
	e := &enumeration{}
	err := c.within(ctx, limit, tell, func(ctx context.Context) {
		err := c.recording(ctx, func(ctx context.Context) (err error) {
			e.Result, err = proof.Exact(ctx, c.game, cfg)
			return err
		})
		if err != nil {
			e.Result.Countable = false
			if !errors.Is(err, proof.ErrTooLarge) {
				e.Fault = err.Error()
			}
		}
	})
	if errors.Is(err, errBudget) {
		e = &enumeration{OverBudget: true}
	} else if err != nil {
		return nil, err
	}
	tell()
	s.Enumerations = append(s.Enumerations, e)
	c.publishIfDue()
	return e, nil
}

func (c *checker) exactMode(ctx context.Context, s *modeState, limit time.Duration) error {
	e, err := c.enumerate(ctx, s, 0, limit)
	if err != nil {
		return err
	}
	switch name, r, res := s.mode.Name, s.report, &e.Result; {
	case e.Fault != "":
		c.add(StageExact, "exact", name, Fail, nil, "mode %q cannot be enumerated: %s", name, e.Fault)
	case e.OverBudget:
		r.Exact, c.r.BudgetSpent = &Exact{WhyNotCountable: "the budget is too small"}, true
		c.add(StageExact, "exact", name, Skip, nil, "mode %q could not be enumerated within the budget; its statistics are simulated", name)
	case !res.Countable:
		r.Exact = &Exact{States: res.States, Leaves: res.Leaves, WhyNotCountable: "it is too large"}
		c.add(StageExact, "exact", name, Skip, []Figure{{"states", fmt.Sprint(res.States)}, {"leaves", fmt.Sprint(res.Leaves)}},
			"mode %q has at least %d states and %d leaves, and exceeds the enumeration limit of %d leaves or the one on states; its statistics are simulated", name, res.States, res.Leaves, c.maxLeaves())
	default:
		s.exact, r.Breakdown = res, res.Breakdown
		r.Exact = exactFigures(res, r.CostMinor, r.StakeMinor)
		r.Exact.DeclaredByGame = c.m != nil && c.m.Advises()
		c.add(StageExact, "exact", name, Pass, []Figure{{"rtp", res.RTP.String()}}, "all %d leaves of %d states of mode %q were walked", res.Leaves, res.States, name)
		c.againstExact(s, r) // now, so that a wrong figure cuts the remaining work short
	}
	return nil
}

// exactStakes returns the stakes at which a mode is enumerated or solved: the smallest and, if the
// module can see the stake, a random one of a usual size and the largest.
func (c *checker) exactStakes(s *modeState) []int64 {
	least := s.report.StakeMinor
	if c.m == nil || !c.variesStakes() {
		return []int64{least}
	}
	random, drawn := c.random(forExact), least
	for range 100 {
		if drawn = c.likelyStake(random, s.mode); drawn > least && drawn/least <= 100_000 {
			break
		}
	}
	return slices.Compact([]int64{least, drawn, least * c.mostMultiples(s.mode)})
}

// otherStakes checks that a mode has the same exact figures at other stakes. Sampling
// would miss a rare prize that is capped or overflows.
func (c *checker) otherStakes(ctx context.Context, s *modeState, limit time.Duration) error {
	stakes, name := c.exactStakes(s), s.mode.Name
	if s.exact == nil || len(stakes) == 1 {
		return nil
	}
	if s.coverStakes(stakes[:1]); c.failed() > 0 {
		return nil
	}
	for i := 1; i < len(stakes); i++ {
		e, err := c.enumerate(ctx, s, i, limit)
		switch {
		case err != nil:
			return err
		case e.Fault != "":
			c.add(StageExact, "exact-stakes", name, Fail, nil, "mode %q cannot be enumerated at a stake of %d: %s", name, stakes[i], e.Fault)
		case e.OverBudget:
			c.r.BudgetSpent = true
			c.add(StageExact, "exact-stakes", name, Unproved, nil, "mode %q was not enumerated at a stake of %d: raise the budget, or declare unit_stake in the manifest", name, stakes[i])
		case !e.Result.Countable:
			c.add(StageExact, "exact-stakes", name, Unproved, nil, "mode %q can be enumerated at a stake of %d, but is too large at %d: declare unit_stake in the manifest", name, stakes[0], stakes[i])
		default:
			what, a, b := difference(s.exact, &e.Result)
			if what == "" {
				s.coverStakes(stakes[:i+1])
				continue
			}
			c.add(StageExact, "exact-stakes", name, Fail, nil, "the %s of mode %q is %s at a stake of %d, but %s at a stake of %d", what, name, a, stakes[0], b, stakes[i])
		}
		return nil
	}
	c.add(StageExact, "exact-stakes", name, Pass, nil, "mode %q has the same exact figures at the stakes %d", name, stakes)
	return nil
}

// coverStakes records the stakes for which the exact range over strategies holds.
func (s *modeState) coverStakes(stakes []int64) {
	if s.exact.RTPOptimal != nil {
		s.report.Exact.AtStakes = stakeList(stakes)
	}
}

// difference returns the first figure in which two results differ and its values, or "".
func difference(x, y *proof.ExactResult) (what, a, b string) {
	text := func(r *big.Rat) string {
		if r == nil {
			return "undefined"
		}
		return show(r)
	}
	for _, f := range []struct {
		what string
		a, b *big.Rat
	}{
		{"RTP", x.RTP, y.RTP},
		{"hit frequency", x.HitFrequency, y.HitFrequency},
		{"variance", x.Variance, y.Variance},
		{"largest win", x.MaxWinAnyX, y.MaxWinAnyX},
		{"optimal RTP", x.RTPOptimal, y.RTPOptimal},
		{"worst RTP", x.RTPWorst, y.RTPWorst},
	} {
		if (f.a == nil) != (f.b == nil) || f.a != nil && f.a.Cmp(f.b) != 0 {
			return f.what, text(f.a), text(f.b)
		}
	}
	return "", "", ""
}

// maxWalkFuel limits the total fuel of an enumeration to about 15 minutes of CPU time.
// Limiting the number of draw sequences is not enough, because a module that uses all
// its fuel in every step would still take hours.
const maxWalkFuel = 1_000_000_000_000

func (c *checker) maxLeaves() uint64 { return c.withinFuel(c.cfg.MaxLeaves) }

// withinFuel reduces a number of steps if necessary, to stay within maxWalkFuel.
// Fuel is deterministic, so the result is the same on every machine.
func (c *checker) withinFuel(steps uint64) uint64 {
	if mean := c.meanFuel(); mean > 0 {
		return min(steps, maxWalkFuel/mean)
	}
	return steps
}

// meanFuel returns the fuel of an average step, or 0 if none was played.
func (c *checker) meanFuel() uint64 {
	var spent uint64
	for _, s := range c.corpus {
		spent += uint64(s.out.Fuel)
	}
	return spent / max(1, uint64(len(c.corpus)))
}

func exactFigures(res *proof.ExactResult, costMinor, stakeMinor int64) *Exact {
	x := &Exact{
		Countable: true, States: res.States, Leaves: res.Leaves, RTP: float(res.RTP), RTPNum: res.RTP.Num().String(), RTPDen: res.RTP.Denom().String(),
		HitFrequency: float(res.HitFrequency), SD: math.Sqrt(float(res.Variance)), DistinctWins: len(res.Wins), NoDistribution: res.WhyNoWins,
	}
	if res.MaxWinX != nil {
		x.MaxWinX = float(inStakes(res.MaxWinX, costMinor, stakeMinor))
	}
	if res.RTPOptimal != nil {
		x.RTPOptimal, x.RTPWorst = res.RTPOptimal.String(), res.RTPWorst.String()
		x.OnlyBounds = !res.Solved()
	}
	return x
}

// inStakes converts a multiple of the round's cost to a multiple of the stake.
func inStakes(perCost *big.Rat, costMinor, stakeMinor int64) *big.Rat {
	return new(big.Rat).Mul(perCost, big.NewRat(costMinor, stakeMinor))
}
