package bench

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"
)

// batchTime is about how long a workload runs before the benchmark switches to the
// next workload.
const batchTime = 4 * time.Millisecond

// side is one workload. run performs its operation n times.
type side struct {
	name string
	run  func(n int) error
	// before and after, if not nil, run around each batch and are not timed.
	before, after func() error
	// fixed is a fixed batch size. If it is 0, the size is calibrated to fill
	// batchTime.
	fixed int

	batch int
	times []float64 // nanoseconds per operation in each turn
}

// clock returns the cumulative time used.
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

// takeTurns runs one batch of every workload per turn until the deadline. It runs at
// least three turns, so that a median is meaningful.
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

func median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	v := slices.Sorted(slices.Values(values))
	return (v[(len(v)-1)/2] + v[len(v)/2]) / 2
}

// over returns how many times slower s is than base. It compares batches from the same
// pass over the workloads and takes the median ratio.
func (s *side) over(base *side) float64 {
	ratios := make([]float64, min(len(s.times), len(base.times)))
	for i := range ratios {
		ratios[i] = s.times[i] / base.times[i]
	}
	return median(ratios)
}
