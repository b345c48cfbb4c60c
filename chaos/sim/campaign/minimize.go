package campaign

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/chaos/sim/plan"
)

// ErrHolds means that the simulation violated no invariant, so there is nothing to
// minimize.
var ErrHolds = errors.New("no violation was found")

// Minimize finds a small subset of a simulation's faults that still reproduces one of
// its violations.
//
// Goroutine scheduling varies between runs, so each subset is run several times, as
// set by the tries argument. A subset counts as failing if at least one of its runs
// fails. The optional callback receives the size and outcome of each subset.
func Minimize(ctx context.Context, cfg Config, p Piece, tries int, tried func(faults int, breaks bool)) (*plan.File, error) {
	p.Dir, cfg.Done, cfg.Fault = "", nil, nil
	run := func(p Piece) (*Result, error) {
		cfg.Pieces = slices.Repeat([]Piece{p}, max(tries, 1))
		total, err := Run(ctx, cfg)
		if err != nil {
			return nil, err
		}
		for _, r := range total.Pieces {
			if len(r.Violations) > 0 {
				return r, nil
			}
		}
		return nil, nil
	}
	first, err := run(p)
	if err != nil {
		return nil, err
	}
	if first == nil {
		return nil, fmt.Errorf("%w in %d tries of %s", ErrHolds, max(tries, 1), p.Again())
	}
	wanted := violationKeys(first)
	smallest := shrink(first.Made, func(faults []plan.Fault) bool {
		if err != nil {
			return false
		}
		p.Faults = faults
		var r *Result
		r, err = run(p)
		breaks := r != nil && overlap(wanted, violationKeys(r))
		if tried != nil {
			tried(len(faults), breaks)
		}
		return breaks
	})
	if err != nil {
		return nil, err
	}
	return &plan.File{Version: plan.Version, Stack: p.Stack, Seed: p.Seed, Virtual: p.Virtual.String(), Faults: smallest}, nil
}

// shrink uses delta debugging to find a small subset of the list that still satisfies
// the predicate. It tries removing smaller and smaller chunks, and keeps a removal if
// the predicate still holds. The predicate must hold for the whole list.
func shrink[T any](list []T, fails func([]T) bool) []T {
	for parts := 2; len(list) > 1; {
		size := (len(list) + parts - 1) / parts
		next := func() []T {
			for from := 0; from < len(list); from += size {
				to := min(from+size, len(list))
				if part := list[from:to]; fails(part) {
					parts = 2
					return part
				}
				if parts == 2 {
					continue // removing one half leaves the other half, which this loop tests anyway
				}
				if rest := slices.Concat(list[:from], list[to:]); fails(rest) {
					parts = max(parts-1, 2)
					return rest
				}
			}
			return nil
		}()
		switch {
		case next != nil:
			list = next
		case size == 1:
			return list
		default:
			parts = min(2*parts, len(list))
		}
	}
	return list
}

// violationKeys returns r's violations without the details that vary between runs.
func violationKeys(r *Result) []string {
	var all []string
	for _, v := range r.Violations {
		words := slices.DeleteFunc(strings.Fields(v), func(word string) bool { return strings.ContainsAny(word, "0123456789") })
		all = append(all, strings.Join(words[:min(len(words), 5)], " "))
	}
	return all
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
}
