package consensus

import (
	"testing"
	"testing/synctest"
	"time"
)

// paceAfter returns the pace of a shard whose commits took fastest at first, and then usual. It
// has ops operations in flight.
func paceAfter(fastest, usual time.Duration, ops, entries int) *pace {
	c := pace{load: &Load{}}
	c.learn(fastest)
	for range entries {
		c.learned = time.Now().Add(-10 * time.Millisecond)
		c.learn(usual)
	}
	c.sent(ops)
	return &c
}

func TestPace_SlotsOnlyUnderLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ms = time.Millisecond
		for name, test := range map[string]struct {
			pace *pace
			slot time.Duration
		}{
			"a new leader":               {&pace{load: &Load{}}, 0},
			"two clients on a slow disk": {paceAfter(ms, 30*ms, 1, 40), 0},
			"a lone spin far away":       {paceAfter(80*ms, 80*ms, 0, 40), 0},
			"a few spins far away":       {paceAfter(80*ms, 80*ms, 1, 40), 2 * ms},
			"many spins far away":        {paceAfter(80*ms, 80*ms, 500, 40), 16 * ms},
			"many spins nearby":          {paceAfter(2*ms, 2*ms, 500, 40), 0},
			"a quorum that moved away":   {paceAfter(ms, 100*ms, busyOps, 2000), 8 * ms},
			"congestion":                 {paceAfter(ms, 15*ms, 50, 40), 16 * ms},
			"congestion far away":        {paceAfter(80*ms, 110*ms, 50, 40), 16 * ms},
			"severe congestion":          {paceAfter(ms, time.Second, 50, 40), maxSlot},
		} {
			if got := test.pace.slot(); got != test.slot || got == 0 && test.pace.delay(0) != 0 {
				t.Errorf("%s: the slot is %s, want %s; the delay is %s", name, got, test.slot, test.pace.delay(0))
			}
		}
	})
}

func TestPace_CongestedShardsSendTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ms = time.Millisecond
		first, second := paceAfter(ms, 15*ms, 50, 40), paceAfter(ms, 8*ms, 50, 40)
		due := time.Now().Add(first.delay(0))
		settle(10 * ms)
		if other := time.Now().Add(second.delay(0)); !other.Equal(due) {
			t.Errorf("the shards send at %s and %s", due, other)
		}
		settle(7 * ms)
		if first.delay(0) != 0 || second.delay(1) != 0 {
			t.Error("a proposer that wakes late waits for another slot")
		}
	})
}

func TestPace_FollowsTheLoadOfTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ms = time.Millisecond
		shard := paceAfter(ms, 15*ms, 0, 40)
		for range busyOps {
			shard.load.sent(1) // in other shards
		}
		shard.load.resolved(busyOps)
		if got := shard.slot(); got != 16*ms {
			t.Errorf("between two slots of a busy node, the slot is %s", got)
		}
		distant := paceAfter(80*ms, 90*ms, 0, 40)
		if distant.load = shard.load; distant.slot() != 0 {
			t.Errorf("jitter counts as congestion: the slot is %s", distant.slot())
		}
		settle(busyFor)
		if got := shard.delay(0); got != 0 {
			t.Errorf("a lone spin after the load waits for %s", got)
		}
	})
}
