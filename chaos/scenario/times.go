package scenario

import (
	"fmt"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/internal/yamledit"
)

// Times rewrites a scenario so that its repeating steps together inject the given
// number of faults. It does so by adjusting each step's "until" key. It returns the
// new scenario and its YAML text.
func Times(name string, text []byte, times int) (*Scenario, []byte, error) {
	s, err := Parse(name, text)
	if err != nil {
		return nil, nil, err
	}
	until, err := s.ends(times)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", name, err)
	}
	text, err = yamledit.Rewrite(text, func(root *yaml.Node) {
		for i, step := range yamledit.Value(root, "method").Content {
			if at, repeats := until[i]; repeats {
				yamledit.Set(step, "until", at.String())
			}
		}
		// The length was chosen for the original number of faults.
		yamledit.Delete(root, "length")
	})
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", name, err)
	}
	s, err = Parse(name, text)
	return s, text, err
}

// ends returns the time of the last injection of each repeating step, by step index.
func (s *Scenario) ends(times int) (map[int]time.Duration, error) {
	next := map[int]time.Duration{}
	for i, step := range s.Method {
		if step.Every > 0 {
			next[i] = time.Duration(step.At)
		}
	}
	if len(next) == 0 || times < len(next) || times > maxRepeats {
		return nil, fmt.Errorf("the scenario has %d repeating steps, which cannot run %d times in total", len(next), times)
	}
	until := map[int]time.Duration{}
	for range times {
		first := -1
		for i := range s.Method {
			if at, repeats := next[i]; repeats && (first < 0 || at < next[first]) {
				first = i
			}
		}
		until[first] = next[first]
		next[first] += time.Duration(s.Method[first].Every)
	}
	if len(until) < len(next) {
		return nil, fmt.Errorf("%d times is too few for each of the %d repeating steps to run once", times, len(next))
	}
	return until, nil
}
