package shardsim

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestNetwork_Continents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newNetwork(rand.New(rand.NewPCG(1, 1)), Link{Delay: 5 * time.Millisecond})
		w.spread([]*member{{name: "a"}, {name: "b"}, {name: "c"}, {name: "d"}})
		takes := func(from, to string, size, wantMS int64) {
			t.Helper()
			if delay, arrives, _ := w.trip(1, from, to, &raft.InstallSnapshotRequest{Size: size}); !arrives || delay.Milliseconds() != wantMS {
				t.Errorf("%d bytes from %s to %s: arrive %v after %s, want %d ms", size, from, to, arrives, delay, wantMS)
			}
		}
		takes("a", "d", 0, 5)
		w.setLink("b", "c", Link{Delay: 50 * time.Millisecond})
		takes("b", "c", 0, 150)
		w.heal()
		takes("b", "c", 0, 105)
		takes("a", "b", 25e6, 40+4000+80) // some of so many packets are sent again
	})
}
