package gate

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/edgereel/edgereel/gamelogic/proof"
)

var errBudget = errors.New("gate: the budget is spent")

const (
	// watchEvery is how often running work is compared with the budget.
	watchEvery = 200 * time.Millisecond
	// publishEvery is the CPU time between checkpoints, and between estimates.
	publishEvery = 10 * time.Second
	// pilotTime is the CPU time that is enough to measure the speed of a mode.
	pilotTime = 200 * time.Millisecond
	// pilotBlock is the index of the block that measures it. No run gets that far.
	pilotBlock = 1 << 30
)

// speed is the CPU time that a number of rounds took.
type speed struct {
	Rounds uint64
	Took   time.Duration
}

func (s *speed) add(rounds uint64, took time.Duration) {
	s.Rounds, s.Took = s.Rounds+rounds, s.Took+took
}

// cost returns the CPU time of a round in seconds.
func (s *speed) cost() float64 { return s.Took.Seconds() / float64(max(1, s.Rounds)) }

func (c *checker) startClock() {
	if c.cfg.CPUTime == nil {
		begun := time.Now()
		c.cfg.CPUTime = func() time.Duration { return time.Since(begun) * time.Duration(c.cfg.Workers) }
	}
	c.clockZero = c.cfg.CPUTime()
}

// spent returns the CPU time of the check, including that before a resume.
func (c *checker) spent() time.Duration { return c.cfg.CPUTime() - c.clockZero }

// within runs work, and cancels it once the check has used limit (0 means no limit). It
// calls tick regularly meanwhile. After an error, the result of work must be discarded.
func (c *checker) within(ctx context.Context, limit time.Duration, tick func(), work func(context.Context)) error {
	if limit > 0 && c.spent() >= limit {
		return errBudget
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	done := make(chan struct{})
	go func() {
		defer close(done)
		work(ctx)
	}()
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	for {
		select {
		case <-done:
			return context.Cause(ctx)
		case <-ticker.C:
			tick()
			if limit > 0 && c.spent() >= limit {
				cancel(errBudget)
			}
		}
	}
}

// forecast measures the speed and size of every mode, and gives the first estimate. It
// ignores faults of the module, which the stages that follow report.
func (c *checker) forecast(ctx context.Context) error {
	if c.cfg.Estimate == nil && c.cfg.Budget == 0 {
		return nil
	}
	for _, s := range c.modes {
		c.progress(StageExact, 0, 0)
		c.pilot(ctx, s)
		if len(s.Enumerations) == 0 && c.m != nil {
			surveying, stop := context.WithCancel(ctx)
			cfg := c.exactConfig(s, s.report.StakeMinor)
			cfg.Survey = func(size proof.Size) {
				s.leaves = size.Leaves
				stop()
			}
			_, _ = proof.Exact(surveying, c.game, cfg) // always canceled
			stop()
		}
	}
	if ctx.Err() == nil && c.cfg.Estimate != nil {
		c.cfg.Estimate(c.estimate())
	}
	return context.Cause(ctx)
}

// pilot plays a short sample of a mode. Its size depends on the clock, so it enters a
// report only if the budget allowed nothing else.
func (c *checker) pilot(ctx context.Context, s *modeState) {
	for n := uint64(16); n <= min(max(16, c.cfg.Rounds/8), proof.BlockRounds) && s.pilotSpeed.Took < pilotTime; n *= 4 {
		t, before := newTally(c.cfg.Seed, pilotBlock*proof.BlockRounds+n), c.spent()
		if t.add(c.playBlock(ctx, s, t.current(), pilotBlock)) != nil {
			return
		}
		s.pilot, s.pilotSpeed = t, speed{n, c.spent() - before}
	}
}

func (c *checker) estimate() Estimate {
	seconds := 0.0
	if c.simulating {
		for _, j := range c.jobs() {
			seconds += float64(j.left()) * j.cost()
		}
	} else {
		for _, s := range c.modes {
			seconds += c.forecastSeconds(s)
		}
	}
	left := time.Duration(min(seconds, 1e9) * float64(time.Second))
	e := Estimate{Spent: c.spent()}
	e.Needed = e.Spent + left
	if e.OverBudget = c.cfg.Budget > 0 && e.Needed > c.cfg.Budget; e.OverBudget {
		left = max(0, c.cfg.Budget-e.Spent)
	}
	e.Remaining = left / time.Duration(c.cfg.Workers)
	return e
}

// forecastSeconds predicts the CPU time that a mode still needs, from its pilot.
func (c *checker) forecastSeconds(s *modeState) float64 {
	if s.pilot == nil {
		return 0
	}
	if j := (modeJob{c, s}); s.Simulation.Tally != nil { // resumed
		return float64(j.left()) * j.cost()
	}
	leaves, countable := s.leaves, s.leaves <= c.maxLeaves()
	if len(s.Enumerations) > 0 {
		leaves, countable = s.Enumerations[0].Result.Leaves, s.Enumerations[0].Result.Countable
	}
	perStep := s.pilotSpeed.Took.Seconds() / float64(s.pilot.steps())
	if !countable {
		return float64(c.predictedRounds(s, s.pilot))*s.pilotSpeed.cost() + float64(c.levelSteps(s, math.MaxUint64))*perStep
	}
	steps := float64(leaves)*float64(len(c.exactStakes(s))-len(s.Enumerations)) + float64(c.levelSteps(s, leaves))
	return float64(c.cfg.Rounds)*s.pilotSpeed.cost() + steps*perStep
}

// predictedRounds predicts how many rounds a mode that cannot be enumerated needs. A
// short sample understates the standard deviation, so it believes the sheet at first.
func (c *checker) predictedRounds(s *modeState, t *tally) uint64 {
	n := c.needed(s, t)
	if p := c.sheetMode(s); p != nil && t.Total.Rounds < c.unseen(s) {
		if sd, ok := decimal(p.SD); ok {
			n = max(n, c.roundsFor(float(sd)))
		}
	}
	return max(c.cfg.Rounds, min(n, c.cfg.MaxRounds))
}

// publishIfDue gives a new estimate and a checkpoint.
func (c *checker) publishIfDue() {
	if c.spent()-c.published < publishEvery {
		return
	}
	if c.cfg.Estimate != nil {
		c.cfg.Estimate(c.estimate())
	}
	c.checkpoint()
	c.published = c.spent()
}

// remedy says why a simulation ended early and what to do about it.
func (c *checker) remedy() string {
	switch {
	case c.failing():
		return "the simulation ended early because another check failed"
	case c.r.BudgetSpent:
		return "the budget ran out, so raise it and check again"
	}
	return "allow more rounds"
}
