package gate

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// job is a simulation that advances in small units.
type job interface {
	// steps returns the number of steps played, which measures work in the same way on
	// every machine.
	steps() uint64
	// waits reports whether another job must finish first.
	waits() bool
	// left predicts the number of rounds that remain.
	left() uint64
	// cost returns the measured CPU time of a round, in seconds.
	cost() float64
	// advance adds one unit of work. It returns errBudget or the context's error.
	advance(ctx context.Context) error
}

// jobs returns the simulations that are not finished.
func (c *checker) jobs() []job {
	var list []job
	failing := c.failing()
	for _, s := range c.modes {
		if !s.Simulation.Done && (!failing || s.Simulation.Tally.Total.Rounds < diagnosticRounds) {
			list = append(list, modeJob{c, s})
		}
		if s.Comparison != nil && !s.Comparison.Done && !failing {
			list = append(list, strategyJob{c, s})
		}
	}
	return list
}

// failing reports whether the game is already known to fail.
func (c *checker) failing() bool {
	return c.failed() > 0 || slices.ContainsFunc(c.modes, func(s *modeState) bool {
		return s.Simulation.Wrong || s.Comparison != nil && s.Comparison.Wrong
	})
}

// schedule runs the simulations until all are finished or the budget is spent. It always
// advances the one that has had the least work. A fault in any mode therefore shows
// early, cheap modes finish even if the budget runs out, and the others share the rest.
// The order depends on neither the clock nor the number of workers.
func (c *checker) schedule(ctx context.Context) error {
	for list := c.jobs(); len(list) > 0; list = c.jobs() {
		c.simulationProgress()
		list = slices.DeleteFunc(list, job.waits)
		err := slices.MinFunc(list, func(a, b job) int { return cmp.Compare(a.steps(), b.steps()) }).advance(ctx)
		if errors.Is(err, errBudget) {
			c.r.BudgetSpent = true
			for _, s := range c.modes {
				for len(s.played) > 0 {
					modeJob{c, s}.addBlock()
				}
			}
			return nil
		}
		if err != nil {
			return err
		}
		c.publishIfDue()
	}
	c.simulationProgress()
	return nil
}

func (c *checker) simulationProgress() {
	var done, left uint64
	for _, s := range c.modes {
		done += s.Simulation.Tally.Total.Rounds
		if s.Comparison != nil {
			done += s.Comparison.Rounds + s.Comparison.Openings
		}
	}
	for _, j := range c.jobs() {
		left = min(left+j.left(), 1<<62)
	}
	c.progress(StageSimulate, done, done+left)
}

// parallel calls work for every index below n on the workers, within the budget, and
// returns the CPU time that this took.
func (c *checker) parallel(ctx context.Context, n int, work func(ctx context.Context, index int)) (time.Duration, error) {
	before := c.spent()
	err := c.within(ctx, c.cfg.Budget, c.simulationProgress, func(ctx context.Context) {
		c.each(n, func(i int) { work(ctx, i) })
	})
	return c.spent() - before, err
}

// parallelRecorded is like parallel for work that is recorded; see recording. faults is where the
// work leaves the module's errors.
func (c *checker) parallelRecorded(ctx context.Context, faults []error, work func(ctx context.Context, index int)) (took time.Duration, err error) {
	_ = c.recording(ctx, func(ctx context.Context) error { // the caller has both errors
		took, err = c.parallel(ctx, len(faults), work)
		return cmp.Or(err, cmp.Or(faults...))
	})
	return took, err
}

// each calls work for every index below n on the workers.
func (c *checker) each(n int, work func(index int)) {
	var next atomic.Int64
	var workers sync.WaitGroup
	for range min(n, c.cfg.Workers) {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				work(i)
			}
		})
	}
	workers.Wait()
}
