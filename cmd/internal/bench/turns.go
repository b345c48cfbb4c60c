package bench

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/edgereel/edgereel/internal/stats"
)

// batchTime is about how long a workload runs before the benchmark switches to the
// next workload.
const batchTime = 4 * time.Millisecond

// side is one of the workloads that the benchmark compares. Its run function performs
// the measured operation n times.
type side struct {
	name string
	run  func(n int) error
	// before and after, if not nil, run around each batch and are not timed.
	before, after func() error
	// fixed is a fixed batch size. If it is 0, the size is calibrated to fill
	// batchTime.
	fixed int

	batch int
	times []float64 // nanoseconds per operation, one value per batch
}

// clock returns a running total of time, such as the CPU time of the process.
type clock func() time.Duration

// spend runs a batch of n operations and returns the time per operation.
func (s *side) spend(now clock, n int) (nanoseconds float64, err error) {
	if s.before != nil {
		if err := s.before(); err != nil {
			return 0, fmt.Errorf("prepare %s: %w", s.name, err)
		}
	}
	runtime.GC() // do not charge this workload for another's garbage
	began := now()
	err = s.run(n)
	spent := now() - began
	if s.after != nil {
		err = errors.Join(err, s.after())
	}
	if err != nil {
		return 0, fmt.Errorf("measure %s: %w", s.name, err)
	}
	return float64(spent) / float64(n), nil
}

// calibrate doubles the batch size until a batch takes at least batchTime.
func (s *side) calibrate(now clock) error {
	for s.batch = max(1, s.fixed); ; s.batch *= 2 {
		one, err := s.spend(now, s.batch)
		if err != nil {
			return err
		}
		if s.fixed > 0 || one*float64(s.batch) >= float64(batchTime) {
			return nil
		}
	}
}

// takeTurns runs the workloads round-robin, one batch at a time, until the deadline.
// Each workload runs at least three batches, so that its median is meaningful.
func takeTurns(ctx context.Context, sides []*side, now clock, until time.Time) (turns int, err error) {
	for _, s := range sides {
		if err := s.calibrate(now); err != nil {
			return 0, err
		}
	}
	for turns = 0; turns < 3 || time.Now().Before(until); turns++ {
		for i := range sides {
			s := sides[(i+turns)%len(sides)] // start each turn with a different workload
			if err := ctx.Err(); err != nil {
				return turns, err
			}
			one, err := s.spend(now, s.batch)
			if err != nil {
				return turns, err
			}
			s.times = append(s.times, one)
		}
	}
	return turns, nil
}

// over returns how many times slower this workload is than the baseline workload. The
// result is the median of s.times[i] / base.times[i].
func (s *side) over(base *side) float64 {
	ratios := make([]float64, min(len(s.times), len(base.times)))
	for i := range ratios {
		ratios[i] = s.times[i] / base.times[i]
	}
	return stats.Median(ratios)
}
