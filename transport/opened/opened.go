// Package opened keeps what is open, so that its owner can close all of it.
//
// It promises the order of opening: a node that closes takes the same course each
// time, which a map of pointers would not give.
package opened

import (
	"cmp"
	"maps"
	"slices"
)

// Set holds what is open. The zero Set is empty. Its owner guards it.
type Set[T comparable] struct {
	next    uint64
	numbers map[T]uint64
}

// Add books one; twice is once.
func (s *Set[T]) Add(one T) {
	if s.numbers == nil {
		s.numbers = map[T]uint64{}
	}
	if _, there := s.numbers[one]; !there {
		s.next++
		s.numbers[one] = s.next
	}
}

// Remove forgets one, also one that is not there.
func (s *Set[T]) Remove(one T) { delete(s.numbers, one) }

// Len is how many are open.
func (s *Set[T]) Len() int { return len(s.numbers) }

// All lists them in the order they were added.
func (s *Set[T]) All() []T {
	return slices.SortedFunc(maps.Keys(s.numbers), func(a, b T) int { return cmp.Compare(s.numbers[a], s.numbers[b]) })
}
