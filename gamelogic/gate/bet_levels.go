package gate

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/gamelogic/internal/strategy"
)

const (
	domainLevels = "edgereel/gate-levels/1"
	checkLevels  = "bet-levels"
	// highestLevel is the highest usual bet level, in minor units.
	highestLevel = 100_000_000
	// levelParts is the number of parts in which the bet levels are replayed.
	levelParts = 8
)

// levels is the result of replaying a mode's steps at other stakes.
type levels struct {
	strategy.Replayed
	Steps, Few int    // see strategy.Graph
	Complete   bool   // likewise
	Fault      string // likewise
}

// usualStakes returns the bet levels above the smallest stake, in ascending order. They are its first
// hundred multiples, its multiples by 1, 2 or 5 times a power of ten, and the round amounts.
func (c *checker) usualStakes(s *modeState) (list []int64) {
	least, most := s.report.StakeMinor, c.mostMultiples(s.mode)
	add := func(multiple int64) {
		if multiple > 1 && multiple <= most && (multiple <= 100 || multiple <= highestLevel/least) {
			list = append(list, multiple*least)
		}
	}
	for power := int64(1); power <= highestLevel; power *= 10 {
		for k := int64(1); k < 1000; k++ {
			if k <= 100 && power == 1 || k == 1 || k == 2 || k == 5 {
				add(k * power)
			}
			if (k < 100 || k%25 == 0) && k*power%least == 0 {
				add(k * power / least)
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// survey sizes the replays in proportion to the least that the mode's simulation plays.
func (c *checker) survey(s *modeState) strategy.Survey {
	openings := min(c.unseen(s), c.cfg.MaxRounds)
	if s.exact != nil {
		openings = min(openings, max(c.cfg.Rounds, s.exact.Leaves))
	} else if !c.offersChoice() { // the simulation itself replays the wins of the only strategy
		openings = min(openings, c.cfg.Rounds)
	}
	work := c.withinFuel(max(c.cfg.Rounds, openings))
	seed := streamSeed(c.cfg.Seed, fmt.Sprintf("%s %x %d", domainLevels, c.digest, s.mode.ID))
	return strategy.Survey{
		Mode: s.mode.Name, StakeMinor: s.report.StakeMinor, Seed: binary.BigEndian.Uint64(seed[:]), Openings: c.withinFuel(openings),
		Steps: int(min(max(work/8, 4096), 500_000)), Few: int(min(max(work/1024, 64), 8192)),
	}
}

// replaysLevels reports whether the module can tell stakes apart.
func (c *checker) replaysLevels() bool { return c.m != nil && c.variesStakes() }

// levelSteps predicts the number of steps that betLevels still plays for a mode with that many leaves.
func (c *checker) levelSteps(s *modeState, leaves uint64) uint64 {
	if !c.replaysLevels() || s.Levels != nil {
		return 0
	}
	v := c.survey(s)
	return min(v.Openings, leaves) + 3*min(uint64(v.Steps), leaves) + uint64(len(c.usualStakes(s)))*min(uint64(v.Few), leaves)
}

// betLevels checks that every kind of move pays in proportion at the usual bet levels. Enumerations and
// bounds cover only a few stakes, and the simulation only the declared moves.
func (c *checker) betLevels(ctx context.Context, s *modeState, limit time.Duration) error {
	if !c.replaysLevels() || c.failed() > 0 {
		return nil
	}
	name := s.mode.Name
	if s.Levels == nil {
		var result *levels
		var failed error
		var done atomic.Uint64
		tell := func() { c.progress(StageExact, done.Load(), strategy.ScoutParts+levelParts) }
		err := c.within(ctx, limit, tell, func(ctx context.Context) {
			failed = c.recording(ctx, func(ctx context.Context) (err error) {
				result, err = c.replayLevels(ctx, s, &done)
				return err
			})
		})
		if errors.Is(err, errBudget) {
			c.r.BudgetSpent = true
			c.add(StageSimulate, checkLevels, name, Unproved, nil, "the moves of mode %q were not compared at other stakes: raise the budget, or declare unit_stake in the manifest", name)
			return nil
		}
		if err = cmp.Or(err, failed); err != nil {
			return err
		}
		s.Levels = result
		c.publishIfDue()
	}
	c.reportLevels(s)
	return nil
}

func (c *checker) replayLevels(ctx context.Context, s *modeState, done *atomic.Uint64) (*levels, error) {
	survey := c.survey(s)
	scouted, errs := make([]strategy.Scouted, strategy.ScoutParts), make([]error, strategy.ScoutParts)
	c.each(len(scouted), func(i int) {
		scouted[i], errs[i] = survey.Scout(ctx, c.m, uint64(i))
		done.Add(1)
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	g, err := survey.Explore(ctx, c.m, scouted)
	if err != nil {
		return nil, err
	}
	usual, main := c.usualStakes(s), c.exactStakes(s)[1:]
	parts := make([]strategy.Replayed, levelParts+len(main))
	errs = make([]error, len(parts))
	c.each(len(parts), func(i int) {
		if i >= levelParts {
			parts[i], errs[i] = g.Replay(ctx, c.m, main[i-levelParts:][:1], false)
			return
		}
		parts[i], errs[i] = g.Replay(ctx, c.m, usual[len(usual)*i/levelParts:len(usual)*(i+1)/levelParts], true)
		done.Add(1)
	})
	result := &levels{Steps: g.Steps, Few: g.Few, Complete: g.Complete}
	for _, part := range parts {
		result.Step, result.Advice = cmp.Or(result.Step, part.Step), cmp.Or(result.Advice, part.Advice)
	}
	if g.Fault != nil {
		result.Fault = g.Fault.Error()
	}
	return result, cmp.Or(errs...)
}

func (c *checker) reportLevels(s *modeState) {
	x, name, usual := s.Levels, s.mode.Name, c.usualStakes(s)
	switch _, worst, optimal := (strategyJob{c, s}).claims(); {
	case x.Step != "":
		c.add(StageSimulate, checkLevels, name, Fail, nil, "a move of mode %q depends on the stake, which a unit_stake in the manifest would rule out: %s", name, x.Step)
	case x.Advice != "" && optimal-worst > c.margin:
		c.add(StageSimulate, checkLevels, name, Unproved, nil, "the RTP of mode %q may differ between stakes, because its declared strategy does: %s", name, x.Advice)
	default:
		c.add(StageSimulate, checkLevels, name, Pass, nil,
			"%d steps of mode %q, with any moves, pay in exact proportion at %s, and %d of them at %d usual bet levels up to %d; other stakes were tried only at random",
			x.Steps, name, stakeList(c.exactStakes(s)), x.Few, len(usual), slices.Max(append(usual, s.report.StakeMinor)))
	}
	// The survey follows states however unlikely they are, so this may never happen to a player.
	if x.Fault != "" {
		c.add(StageSimulate, "rare-step", name, Warn, nil, "a step of mode %q fails, so it was not compared at other stakes: %s", name, x.Fault)
	}
}

// stakeList names stakes in a sentence.
func stakeList(stakes []int64) string {
	last := len(stakes) - 1
	if last == 0 {
		return fmt.Sprintf("a stake of %d", stakes[0])
	}
	first := strings.ReplaceAll(strings.Trim(fmt.Sprint(stakes[:last]), "[]"), " ", ", ")
	return fmt.Sprintf("the stakes %s and %d", first, stakes[last])
}

// otherStakesSampled limits a statement about all strategies to the stakes at which it was shown.
func otherStakesSampled(stakes string) string {
	return fmt.Sprintf("; that covers %s, and only a sample of steps was compared at others", stakes)
}
