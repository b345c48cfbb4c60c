package paths

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"
)

func record(t *testing.T, s *Sample, steps []Step) {
	t.Helper()
	branch := s.Branch()
	r := NewRecorder(With(t.Context(), branch))
	for _, r.Step = range steps {
		r.Record(Result{})
	}
	r.Close()
	s.Merge(branch)
}

func saved(t *testing.T, s *Sample) []byte {
	t.Helper()
	s.Trim()
	raw, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

func TestSample_DependsOnlyOnTheSetOfSteps(t *testing.T) {
	for _, paths := range []int64{5, 500, 100_000} {
		random := rand.New(rand.NewPCG(1, uint64(paths)))
		steps := make([]Step, 20_000)
		for i := range steps {
			fuel := random.Int64N(paths)
			steps[i] = Step{Fuel: fuel, State: make([]byte, 200*random.IntN(2)), Values: []uint32{uint32(fuel), random.Uint32N(5000)}}
		}
		whole, pieces := NewSample(7), NewSample(7)
		record(t, whole, steps)
		steps = append(steps, steps[:5000]...)
		random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
		for piece := range slices.Chunk(steps, 9000) {
			record(t, pieces, piece)
			var loaded Sample
			if err := json.Unmarshal(saved(t, pieces), &loaded); err != nil {
				t.Fatal(err)
			}
			pieces = NewSample(7)
			pieces.Merge(&loaded)
		}
		if raw := saved(t, whole); !bytes.Equal(raw, saved(t, pieces)) || len(raw) > 2*maxBytes {
			t.Errorf("%d paths: the samples differ, or %d bytes are too many", paths, len(raw))
		}
		x := whole.Select(1<<40, func(*Step) int64 { return 1 })
		if many := paths == 100_000; x.MorePaths != many || x.Covered != x.Paths || !many && x.Paths != int(2*paths) {
			t.Errorf("%d paths: %d of %d are covered, and there are more: %t", paths, x.Covered, x.Paths, x.MorePaths)
		}
	}
}

func TestSample_SelectsAStepThatCostsMoreThanTheBudget(t *testing.T) {
	s, steps := NewSample(7), []Step{{Fuel: 7_000_000, Values: []uint32{0, 1}}}
	for value := range uint32(1000) {
		steps = append(steps, Step{Fuel: 100, Values: []uint32{value}})
	}
	record(t, s, steps)
	if x := s.Select(2_000_000, func(s *Step) int64 { return s.Fuel }); x.Paths != 2 || x.Covered != 2 {
		t.Errorf("%d of %d paths are covered", x.Covered, x.Paths)
	}
}
