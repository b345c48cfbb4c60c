package opened

import (
	"slices"
	"testing"
)

func TestSet_Order(t *testing.T) {
	var s Set[*int]
	var want []*int
	for i := range 100 {
		one := new(int)
		*one = i
		s.Add(one)
		if i%3 == 0 {
			s.Remove(one)
			continue
		}
		want = append(want, one)
	}
	s.Add(want[5])
	s.Remove(new(int))
	if got := s.All(); !slices.Equal(got, want) || s.Len() != len(want) {
		t.Errorf("%d open, not in the order they were opened", s.Len())
	}
}
