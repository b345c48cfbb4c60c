package transport

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

func TestPacketSize_SnapshotSurvivesASmallerMTU(t *testing.T) {
	onRaftLink(t, 1, simnet.Path{Delay: 20 * time.Millisecond}, func(t *testing.T, l *raftLink) {
		leader := l.group(1)
		l.net.SetMTU(1280)
		l.must(sendSnapshot(leader, 0, 1<<20))
		conn, err := l.a.Conn(t.Context(), "b", ALPNRaft)
		l.must(err)
		l.must(conn.SendDatagram(make([]byte, MaxDatagramBytes)))
	})
}

func TestPacketSize_Probe(t *testing.T) {
	for name, c := range map[string]struct {
		path     simnet.Path
		mtuBytes int
		drops    bool
	}{
		"smallest MTU":           {simnet.Path{Delay: 300 * time.Millisecond}, 1280, false},
		"one byte less":          {simnet.Path{Delay: 300 * time.Millisecond}, 1279, true},
		"heavy loss of any size": {simnet.Path{Loss: 0.3}, 0, false},
		"cut":                    {simnet.Path{Cut: true}, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			onRaftLink(t, 1, c.path, func(t *testing.T, l *raftLink) {
				l.net.SetMTU(c.mtuBytes)
				for range 50 {
					if got := l.a.DropsFullPackets(t.Context(), "b"); got != c.drops {
						t.Fatalf("got %t", got)
					}
				}
			})
		})
	}
}
