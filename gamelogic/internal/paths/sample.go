// Package paths keeps a sample of the steps that a module has played, with steps from every path
// through its code. A rare bonus is then represented as well as an ordinary spin.
//
// A path is a mode, an action, an amount of fuel and a number of draws. A game can have so many
// paths that each gets only one step, so steps are also grouped by kind, which ignores fuel.
//
// Each group keeps the steps with the lowest hashes. A Sample therefore depends only on the set of
// steps, and not on their order, on repetitions, or on how the work was divided.
package paths

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"sync"
)

const (
	stepsPerPath = 32
	stepsPerKind = 96
	// If space or time is short, a kind gets kindWeight steps for each one that a path gets.
	kindWeight = 8
	// maxBytes limits the estimated size of a Sample.
	maxBytes = 1 << 20
)

// group identifies a path or a kind. Its high bits are a hash, the next one is set for a kind, and
// the low bits are the estimated size of one of its steps.
type group uint64

const kindBit group = 1 << 16

func newGroup(hash uint64, sizeBytes int) group {
	return group(hash)&^(2*kindBit-1) | min(group(sizeBytes), kindBit-1)
}

func (g group) sizeBytes() int { return int(g % kindBit) }

// place returns the place of the group's step with the given index.
func (g group) place(index int) place {
	if g&kindBit != 0 {
		return place{index + 1, g}
	}
	return place{(index + 1) * kindWeight, g}
}

// place is a step's position in the order in which groups take turns.
type place struct {
	Turn  int
	Group group
}

func (p place) compare(q place) int {
	if p.Turn != q.Turn {
		return p.Turn - q.Turn
	}
	return cmp.Compare(p.Group, q.Group)
}

// Sample holds the selected steps. It can be saved as JSON after Trim.
type Sample struct {
	Seed uint64
	// Groups holds the encoded steps in ascending order. Each starts with its hash.
	Groups map[group][][]byte
	// End is the first place for which there is no room. It never moves back up.
	End   place
	Bytes int

	parent  *Sample    // see Branch
	merging sync.Mutex // serializes Merge
}

// NewSample returns an empty Sample whose selection depends on the seed.
func NewSample(seed uint64) *Sample {
	return &Sample{Seed: seed, Groups: map[group][][]byte{}, End: place{Turn: stepsPerPath*kindWeight + 1}}
}

// Branch returns an empty Sample that is meant to be merged into s, or else discarded. It ignores
// steps that s has no use for, so s must not change while the branch records.
func (s *Sample) Branch() *Sample {
	return &Sample{Seed: s.Seed, Groups: map[group][][]byte{}, End: s.End, parent: s}
}

func (s *Sample) hasRoom(g group, index int) bool {
	return index < stepsPerKind && g.place(index).compare(s.End) < 0
}

// limit returns the hash that a step must be below to enter the group.
func (s *Sample) limit(g group) uint64 {
	steps, limit := s.Groups[g], uint64(0)
	if s.hasRoom(g, len(steps)) {
		limit = math.MaxUint64
	} else if len(steps) > 0 {
		limit = binary.BigEndian.Uint64(steps[len(steps)-1])
	}
	if s.parent != nil {
		return min(limit, s.parent.limit(g))
	}
	return limit
}

func (s *Sample) add(g group, step []byte) {
	steps := s.Groups[g]
	at, known := slices.BinarySearchFunc(steps, step, bytes.Compare)
	if known || !s.hasRoom(g, at) {
		return
	}
	if s.hasRoom(g, len(steps)) {
		steps, s.Bytes = append(steps, nil), s.Bytes+g.sizeBytes()
	}
	copy(steps[at+1:], steps[at:])
	steps[at], s.Groups[g] = step, steps
	if s.Bytes > maxBytes+maxBytes/2 {
		s.Trim()
	}
}

// Merge moves the steps of t, which must not be used again, into s. Several goroutines may merge into one Sample.
func (s *Sample) Merge(t *Sample) {
	s.merging.Lock()
	defer s.merging.Unlock()
	if t.End.compare(s.End) < 0 {
		s.End = t.End
	}
	if len(s.Groups) == 0 && t.Groups != nil {
		s.Groups, s.Bytes = t.Groups, t.Bytes
		return
	}
	for g, steps := range t.Groups {
		for _, step := range steps {
			s.add(g, step)
		}
	}
}

// placed is a step with its place.
type placed struct {
	place
	step []byte
}

func (s *Sample) inOrder() []placed {
	list := make([]placed, 0, 2*len(s.Groups))
	for g, steps := range s.Groups {
		for i, step := range steps {
			list = append(list, placed{g.place(i), step})
		}
	}
	slices.SortFunc(list, func(a, b placed) int { return a.compare(b.place) })
	return list
}

// Trim drops the steps for which there is no room.
func (s *Sample) Trim() { s.trim() }

// trim returns the remaining steps in order.
func (s *Sample) trim() []placed {
	list, kept := s.inOrder(), 0
	for s.Bytes = 0; kept < len(list) && list[kept].compare(s.End) < 0; kept++ {
		p := list[kept]
		if s.Bytes+p.Group.sizeBytes() > maxBytes {
			s.End = p.place
			break
		}
		s.Bytes += p.Group.sizeBytes()
	}
	for _, p := range list[kept:] { // each is among the last of its group
		if steps := s.Groups[p.Group]; len(steps) == 1 {
			delete(s.Groups, p.Group)
		} else {
			steps[len(steps)-1], s.Groups[p.Group] = nil, steps[:len(steps)-1]
		}
	}
	return list[:kept]
}

// Selection is the result of Select.
type Selection struct {
	Steps []Step
	// Paths is the number of paths in the sample, and Covered the number that have a step in Steps.
	Paths, Covered int
	// MorePaths is set if the sample had no room for some paths.
	MorePaths bool
}

// Select takes distinct steps from all groups in turn, as far as their total cost is within the budget.
// It adds the cost of the dearest step to the budget, or a long and rare bonus would never fit.
func (s *Sample) Select(budget int64, cost func(*Step) int64) Selection {
	list := s.trim()
	x := Selection{MorePaths: s.End.Turn <= kindWeight}
	taken, covered := map[string]bool{}, map[group]bool{}
	steps, dearest := make([]Step, len(list)), int64(0)
	for i, p := range list {
		steps[i] = decode(p.step)
		dearest = max(dearest, cost(&steps[i]))
	}
	budget += dearest
	for i, p := range list {
		step := steps[i]
		path := step.path(step.shape())
		if _, known := covered[path]; !known {
			covered[path] = false
			x.Paths++
		}
		if taken[string(p.step)] || cost(&step) > budget {
			continue
		}
		x.Steps, budget, taken[string(p.step)] = append(x.Steps, step), budget-cost(&step), true
		if !covered[path] {
			covered[path] = true
			x.Covered++
		}
	}
	return x
}
