// Package opened tracks open resources so that their owner can close them all.
//
// Unlike a map, it lists them in the order in which they were added, which keeps a
// node's shutdown deterministic.
package opened

import (
	"cmp"
	"maps"
	"slices"
)

// Set is an insertion-ordered set. The zero Set is empty. It is not safe for
// concurrent use.
type Set[T comparable] struct {
	next    uint64
	numbers map[T]uint64
}

// Add adds an element unless it is already present.
func (s *Set[T]) Add(one T) {
	if s.numbers == nil {
		s.numbers = map[T]uint64{}
	}
	if _, there := s.numbers[one]; !there {
		s.next++
		s.numbers[one] = s.next
	}
}

// Remove removes an element if it is present.
func (s *Set[T]) Remove(one T) { delete(s.numbers, one) }

// Len returns the number of elements.
func (s *Set[T]) Len() int { return len(s.numbers) }

// All returns the elements in the order in which they were added.
func (s *Set[T]) All() []T {
	return slices.SortedFunc(maps.Keys(s.numbers), func(a, b T) int { return cmp.Compare(s.numbers[a], s.numbers[b]) })
}
