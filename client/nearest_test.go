package client

import (
	"slices"
	"testing"
	"time"
)

func TestRanking_Hysteresis(t *testing.T) {
	const ms = time.Millisecond
	tests := map[string]struct {
		rounds [][]time.Duration
		want   int
	}{
		"nearest first":              {[][]time.Duration{{30 * ms, 5 * ms}}, 1},
		"not near enough: ratio":     {[][]time.Duration{{60 * ms, 99 * ms}, {60 * ms, 45 * ms}, {60 * ms, 45 * ms}}, 0},
		"not near enough: 10 ms":     {[][]time.Duration{{9 * ms, 20 * ms}, {9 * ms, ms}, {9 * ms, ms}}, 0},
		"once is not enough":         {[][]time.Duration{{60 * ms, 99 * ms}, {60 * ms, 5 * ms}}, 0},
		"twice in a row":             {[][]time.Duration{{60 * ms, 99 * ms}, {60 * ms, 5 * ms}, {60 * ms, 5 * ms}}, 1},
		"twice, not in a row":        {[][]time.Duration{{60 * ms, 99 * ms}, {60 * ms, 5 * ms}, {60 * ms, 50 * ms}, {60 * ms, 5 * ms}}, 0},
		"two challengers do not add": {[][]time.Duration{{60 * ms, 99 * ms, 99 * ms}, {60 * ms, 5 * ms, 9 * ms}, {60 * ms, 9 * ms, 5 * ms}}, 0},
		"silent node is left":        {[][]time.Duration{{5 * ms, 60 * ms}, {0, 60 * ms}}, 1},
		"nobody answers":             {[][]time.Duration{{5 * ms, 60 * ms}, {0, 0}}, 0},
		"nobody ever answered":       {[][]time.Duration{{0, 0}}, -1},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			r := newRanking(len(test.rounds[0]))
			for _, rtt := range test.rounds {
				r.measured(rtt)
			}
			if r.preferred != test.want {
				t.Errorf("preferred %d, want %d", r.preferred, test.want)
			}
		})
	}
}

func TestRanking_Order(t *testing.T) {
	const ms = time.Millisecond
	now := time.Unix(1000, 0)
	r := newRanking(5)
	r.measured([]time.Duration{60 * ms, 5 * ms, 0, 40 * ms, 7 * ms})
	r.health[1].avoidUntil = now.Add(time.Second)
	if got := r.order(now); !slices.Equal(got, []int{4, 3, 0, 2, 1}) {
		t.Errorf("order %v: suspects come last, silent nodes before them", got)
	}
	if got := r.order(now.Add(time.Second)); got[0] != 1 {
		t.Errorf("order %v: a suspicion ends", got)
	}
	r.health[2].avoidUntil = now.Add(time.Second)
	if got := r.order(now); !slices.Equal(got, []int{4, 3, 0, 1, 2}) {
		t.Errorf("order %v: of the suspects, one that answers probes comes before one that does not", got)
	}
}

// TestRanking_Due: while a node is silent the others are left alone, until
// everybody is due again or somebody seems nearer.
func TestRanking_Due(t *testing.T) {
	const every, near, far = time.Minute, 10 * time.Millisecond, 50 * time.Millisecond
	now := time.Unix(1000, 0)
	r := newRanking(3)
	expect := func(what string, want ...int) {
		t.Helper()
		if got, _ := r.due(now, every); !slices.Equal(got, want) {
			t.Errorf("%s: due are %v, want %v", what, got, want)
		}
	}
	expect("at first", 0, 1, 2)
	r.measured([]time.Duration{near, far, far})
	expect("after a ranking")
	r.health[1].doubted = true
	expect("one is suspect", 1)
	r.measured([]time.Duration{near, 0, far})
	r.health[1].doubted = false
	now = now.Add(2 * time.Second)
	expect("it is still silent", 1)
	now = now.Add(every)
	expect("all are due", 0, 1, 2)
	r.measured([]time.Duration{far, near, far})
	expect("one seems nearer", 0, 1)
}

// TestRanking_WhoIsBlamed: a node is left once another one knew what it did not; where
// all fail, or a node answers after all, the trouble is not the node's.
func TestRanking_WhoIsBlamed(t *testing.T) {
	const pause = 2 * time.Second
	now := time.Unix(1000, 0)
	for name, test := range map[string]struct {
		by      int
		late    bool
		left    []int
		avoided []bool
	}{
		"it answered":            {0, false, nil, []bool{false, false, false}},
		"another one knew":       {1, false, []int{0}, []bool{true, false, false}},
		"two are cut off":        {2, false, []int{0, 1}, []bool{true, true, false}},
		"all failed before":      {1, false, []int{0, 1, 2}, []bool{false, false, false}},
		"it answered late, once": {0, true, []int{0}, []bool{false, false, false}},
		"nobody was quicker":     {0, true, []int{0, 1}, []bool{false, false, false}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRanking(3)
			r.decided(test.by, test.late, test.left, now, pause)
			for i, want := range test.avoided {
				if r.avoided(i, now) != want {
					t.Errorf("node %d is avoided: %t", i, !want)
				}
			}
		})
	}
	r := newRanking(2)
	r.decided(0, true, []int{0}, now, pause)
	r.decided(0, true, []int{0}, now, pause)
	if !r.avoided(0, now) {
		t.Error("a node that always answers late is not left")
	}
}

// TestRanking_OneCallTriesANodeAgain: while it does, nobody else goes there.
func TestRanking_OneCallTriesANodeAgain(t *testing.T) {
	const pause = 2 * time.Second
	now := time.Unix(1000, 0)
	r := newRanking(2)
	r.measured([]time.Duration{5 * time.Millisecond, 50 * time.Millisecond})
	choices := func(want ...int) {
		t.Helper()
		for i, node := range want {
			if got := r.choose(-1, now, pause); got != node {
				t.Errorf("call %d goes to %d, want %d", i, got, node)
			}
		}
	}
	choices(0, 0)
	for range 100 { // all under way when the node was cut off
		r.decided(1, false, []int{0}, now, pause)
	}
	choices(1, 1)
	now = now.Add(pause)
	choices(0, 1, 1)
	r.decided(1, false, []int{0}, now, pause)
	now = now.Add(pause)
	choices(1)
	now = now.Add(pause)
	choices(0, 1)
	r.decided(0, false, nil, now, pause)
	choices(0, 0)
}
