package simnet

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"
)

func TestWire_Bandwidth(t *testing.T) {
	var w wire
	now, path := time.Unix(1, 0), Path{Delay: 40 * time.Millisecond, BandwidthMbit: 8}
	const size = 972 // with its header, a packet takes 1 ms
	for i := range 200 {
		due, arrives := w.carry(path, now, size, 0, 0)
		if arrives != (i <= 100) || arrives && due.Sub(now) != time.Duration(41+i)*time.Millisecond {
			t.Fatalf("packet %d: arrives %v, after %s", i, arrives, due.Sub(now))
		}
	}
	now = now.Add(101 * time.Millisecond)
	if due, _ := w.carry(path, now, size, 0, 0); due.Sub(now) != 41*time.Millisecond {
		t.Errorf("a packet took %s after the queue had drained", due.Sub(now))
	}
}

func TestWire_JitterReordersOnlyWithoutAQueue(t *testing.T) {
	for bandwidthMbit, want := range map[float64]bool{0: true, 50: false} {
		var w wire
		now, path := time.Unix(1, 0), Path{Jitter: 10 * time.Millisecond, BandwidthMbit: bandwidthMbit}
		first, _ := w.carry(path, now, 100, 0, 0.9)
		second, _ := w.carry(path, now, 100, 0, 0.1)
		if second.Before(first) != want || first.Sub(now) < 9*time.Millisecond {
			t.Errorf("%g Mbit/s: the packets took %s and %s", bandwidthMbit, first.Sub(now), second.Sub(now))
		}
	}
}

func TestWire_LossBurst(t *testing.T) {
	var w wire
	rng, path := rand.New(rand.NewPCG(1, 1)), Path{Loss: 0.02, LossBurst: 20 * time.Millisecond}
	lost := 0
	for ms := range int64(1_000_000) {
		if _, arrives := w.carry(path, time.UnixMilli(ms), 100, rng.Float64(), 0); !arrives {
			lost++
		} else if lost%20 != 0 {
			t.Fatalf("a burst ended after %d ms", lost%20)
		}
	}
	if lost < 18_000 || lost > 22_000 {
		t.Errorf("%d of a million packets were lost, want about 2%%", lost)
	}
}

func TestNetwork_SentBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, a, b := pair(t, Path{Loss: 0.5})
		send(t, a, b, 100)
		if got, there, back := receive(t, b), n.SentBytes("a", "b"), n.SentBytes("b", "a"); got == 100 || there != 2900 || back != 0 {
			t.Errorf("%d packets arrived; %d bytes were sent, and %d back", got, there, back)
		}
	})
}
