package trace_test

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/chaos/sim/trace"
)

// TestTrace: anything that differs gives another hash, the same gives the same.
func TestTrace(t *testing.T) {
	at := time.Unix(1, 2)
	courses := map[string]func(*trace.Trace){
		"nothing": func(*trace.Trace) {},
		"one":     func(tr *trace.Trace) { tr.Message(at, "a", "b", []byte("xy")) },
		"parts":   func(tr *trace.Trace) { tr.Message(at, "a", "b", []byte("x"), []byte("y")) },
		"names":   func(tr *trace.Trace) { tr.Message(at, "ab", "", []byte("xy")) },
		"later":   func(tr *trace.Trace) { tr.Message(at.Add(1), "a", "b", []byte("xy")) },
		"chain":   func(tr *trace.Trace) { tr.Head("a", 1, 7, [32]byte{1}) },
		"other":   func(tr *trace.Trace) { tr.Head("a", 1, 7, [32]byte{2}) },
	}
	seen := map[string]string{}
	for name, course := range courses {
		one, two := trace.New(), trace.New()
		course(one)
		course(two)
		if one.String() != two.String() {
			t.Errorf("%s: the same course gave two hashes", name)
		}
		if before, ok := seen[one.String()]; ok {
			t.Errorf("%s has the hash of %s", name, before)
		}
		seen[one.String()] = name
	}
}
