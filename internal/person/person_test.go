package person_test

import (
	"testing"

	"github.com/edgereel/edgereel/internal/person"
)

func TestSame(t *testing.T) {
	people := [][]string{
		{"ann lee", " Ann\tLee ", "ANNLEE", "\u0430nn l\u0435e", "a\u200bnn lee", "\uff41nn lee"},
		{"Ren\u00e9", "RENE\u0301"},
		{"Иван", "ИВАН"},
		{"anna lee"},
		{"", " ", "\u2800", "\u3164"},
	}
	for i, spellings := range people {
		for _, name := range spellings {
			for j, other := range people {
				if got := person.Same(name, other[0]); got != (i == j) {
					t.Errorf("Same(%q, %q) = %t", name, other[0], got)
				}
			}
			if got := person.Blank(name); got != (spellings[0] == "") {
				t.Errorf("Blank(%q) = %t", name, got)
			}
		}
	}
}
