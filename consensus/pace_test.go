package consensus

import (
	"testing"
	"testing/synctest"
	"time"
)

// paceAfter returns the pace of a shard whose commits took fastest at first, and then usual.
func paceAfter(fastest, usual time.Duration, ops, entries int) *pace {
	var c pace
	c.learn(fastest, ops)
	for range entries {
		c.learn(usual, ops)
	}
	return &c
}

func TestPace_SlotsOnlyUnderCongestion(t *testing.T) {
	const ms = time.Millisecond
	for name, test := range map[string]struct {
		pace *pace
		slot time.Duration
	}{
		"a new leader":              {&pace{}, 0},
		"one client on a slow disk": {paceAfter(ms, 30*ms, 1, 40), 0},
		"a distant quorum":          {paceAfter(100*ms, 100*ms, 50, 40), 0},
		"a quorum that moved away":  {paceAfter(ms, 100*ms, 50, 2000), 0},
		"congestion":                {paceAfter(ms, 15*ms, 50, 40), 8 * ms},
		"severe congestion":         {paceAfter(ms, time.Second, 50, 40), maxSlot},
	} {
		if got := test.pace.slot(); got != test.slot || got == 0 && test.pace.delay(0) != 0 {
			t.Errorf("%s: the slot is %s, want %s; the delay is %s", name, got, test.slot, test.pace.delay(0))
		}
	}
}

func TestPace_CongestedShardsSendTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ms = time.Millisecond
		first, second := paceAfter(ms, 15*ms, 50, 40), paceAfter(ms, 8*ms, 50, 40)
		due := time.Now().Add(first.delay(0))
		settle(5 * ms)
		if other := time.Now().Add(second.delay(0)); !other.Equal(due) {
			t.Errorf("the shards send at %s and %s", due, other)
		}
		settle(4 * ms)
		if first.delay(0) != 0 || second.delay(1) != 0 {
			t.Error("a proposer that wakes late waits for another slot")
		}
	})
}
