package registry

import (
	"fmt"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
)

func TestDrawAlgorithm_FollowsTheClustersHistory(t *testing.T) {
	for name, c := range map[string]struct {
		rules []int
		want  gamelogic.Algorithm
	}{
		"new":                     {[]int{6}, 2},
		"new, with a late voter":  {[]int{1, 6}, 2},
		"v0.2.0":                  {[]int{2, 3, 6}, 1},
		"v0.4.0, not activated":   {[]int{4}, 1},
		"v0.4.0":                  {[]int{1, 4, 6, 6}, 1},
		"v0.4.0 by way of v0.5.0": {[]int{4, 5, 6}, 2},
	} {
		s := NewState()
		apply := func(op Op) {
			op.ID, op.Person = fmt.Sprint(s.seq), "ann"
			next, res := s.Apply(&op)
			snapshot, err := next.Snapshot()
			if err == nil {
				s, err = Restore(snapshot)
			}
			if err != nil || res.Refusal != nil {
				t.Fatal(name, err, res.Refusal)
			}
		}
		for _, rules := range c.rules {
			apply(Op{Version: rules, Found: &Found{}})
		}
		if got := s.DrawAlgorithm(); got != c.want {
			t.Errorf("%s: algorithm %d, want %d", name, got, c.want)
		}
		apply(Op{Version: drawRules, SwitchDraws: &SwitchDraws{}})
		if apply(Op{Version: drawRules, Found: &Found{}}); s.DrawAlgorithm() != 2 {
			t.Errorf("%s: the switch did not last", name)
		}
	}
}
