package peers

import "testing"

func TestNearestTo(t *testing.T) {
	for name, tc := range map[string]struct {
		own, other int64
		want       string
	}{
		"a clearly nearer voter":      {25_000, 15_000, "other"},
		"a slightly nearer voter":     {25_000, 21_000, ""},
		"a farther voter":             {15_000, 25_000, ""},
		"a voter that has not told":   {25_000, 0, ""},
		"no measurement of this node": {0, 15_000, ""},
	} {
		reports := map[string]timingReport{"self": {RTTMicros: map[string]int64{"home": tc.own}}, "other": {RTTMicros: map[string]int64{"home": tc.other}}}
		if got := nearestTo("home", "self", []string{"home", "other", "self"}, reports); got != tc.want {
			t.Errorf("with %s, the nearest is %q, want %q", name, got, tc.want)
		}
	}
}
