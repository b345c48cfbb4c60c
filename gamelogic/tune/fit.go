package tune

import (
	"bufio"
	"context"
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"slices"

	"golang.org/x/sync/errgroup"
)

const (
	// replicates is the least number of independent samples behind an interval.
	replicates = 20
	// coarse is the precision at which the weights are searched for, before they are refined.
	coarse    = 0.02
	maxStages = 60
)

var errUnsettled = errors.New("the weights did not settle: the targets may depend on them too weakly, " +
	"so allow other weights to change, or remove a target")

// fit moves the shares of some variants towards their goals. It measures in stages of growing size,
// and takes a step of Newton's method after each.
type fit struct {
	samplers chan *bufio.ReadWriter // those that are idle
	random   *rand.Rand
	progress func(Progress)
	margin   float64
	modes    []*mode
	tables   tables
	goals    [][]goal    // for each variant
	shares   [][]float64 // for each variant, as they were measured
	changes  [][]float64 // for each variant, the step that follows the latest stage
	stage    int
	ranging  bool // the two variants are the ends of a range
}

// run returns once the goals are met within the margin, or one cannot be.
func (f *fit) run(ctx context.Context) error {
	wanted := map[*mode]int{}
	for range maxStages {
		if err := f.measure(ctx, wanted); err != nil {
			return err
		}
		o := f.step()
		widest, enough := o.widest(), f.margin
		f.progress(Progress{Stage: f.stage, Half: widest})
		last := o.linear && o.settled
		if o.missed {
			enough, last = o.certain, o.settled
		}
		if last && widest <= enough {
			return nil
		}
		clear(wanted)
		if last && widest <= 1.6*enough {
			for m, half := range o.half {
				if half > enough {
					wanted[m] = int(math.Ceil(float64(len(m.replicates))*math.Pow(half/enough, 2))) + 1
				}
			}
			continue
		}
		// It is cheaper to fall short in the last stage, and add replicates, than to overshoot.
		next := 1.15 * enough
		if !o.settled || widest > 2*coarse {
			next = max(min(coarse, widest/1.2), enough)
		} else if widest > 5*enough {
			next = max(widest/4, 4*enough)
		}
		for m, half := range o.half {
			// Even draws make a replicate's variance fall faster than its size grows.
			growth := float64(len(m.replicates)) / replicates * math.Pow(half/next, 2)
			m.size *= math.Exp2(min(5, max(0, math.Round(0.85*math.Log2(growth)))))
		}
		if widest <= 2*coarse {
			f.move()
		}
		f.forget()
	}
	return errUnsettled
}

func (f *fit) move() {
	for v, change := range f.changes {
		for k, x := range change {
			f.shares[v][k] += x
		}
	}
}

// forget drops the replicates, because the shares or the sizes have changed.
func (f *fit) forget() {
	for _, m := range f.modes {
		m.planner.plan()
		m.replicates = nil
	}
}

// measure brings each mode to its wanted number of replicates, and at least to the usual one.
func (f *fit) measure(ctx context.Context, wanted map[*mode]int) error {
	f.stage++
	var requests []request
	for i := range max(replicates, slices.Max(append(slices.Collect(maps.Values(wanted)), 0))) {
		for _, m := range f.modes {
			if i >= len(m.replicates) && i < max(replicates, wanted[m]) {
				requests = append(requests, request{mode: m, seed: f.random.Uint64(), names: f.tables.names(), shares: f.shares})
			}
		}
	}
	responses, err := f.ask(ctx, requests)
	if err != nil {
		return err
	}
	known := len(f.tables)
	for i, r := range responses {
		m := requests[i].mode
		m.replicates = append(m.replicates, r.replicate)
		m.planner.add(r)
		if err := f.tables.learn(r.unknownTables); err != nil {
			return err
		}
	}
	if len(f.tables) > known { // the replicates have no slopes for a new table
		for v, shares := range f.shares {
			f.shares[v] = append(shares, f.tables.source()[len(shares):]...)
		}
		f.forget()
		return f.measure(ctx, nil)
	}
	return nil
}

// ask spreads requests over the samplers.
func (f *fit) ask(ctx context.Context, requests []request) ([]response, error) {
	responses, done := make([]response, len(requests)), make(chan error, len(requests))
	group, ctx := errgroup.WithContext(ctx)
	for i, r := range requests {
		group.Go(func() (err error) {
			sampler := <-f.samplers
			if err = context.Cause(ctx); err == nil {
				responses[i], err = sample(sampler, r)
			}
			f.samplers <- sampler
			done <- err
			return err
		})
	}
	for i := 0; i < len(requests) && <-done == nil; i++ {
		f.progress(Progress{Stage: f.stage, Done: i + 1, Total: len(requests)})
	}
	return responses, group.Wait()
}
