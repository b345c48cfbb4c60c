package transport

import (
	"context"
	"sync"
	"time"

	"github.com/quic-go/quic-go"
)

// PeerTraffic is what an endpoint has sent to another node in some period, over all mesh
// connections that either of them has dialed.
type PeerTraffic struct {
	// RTT is the current round-trip time, or 0 unless an open connection has measured it.
	RTT                    time.Duration
	SentBytes, SentPackets uint64
	// LostPackets is a lower bound. A packet counts only when the peer acknowledges a later one,
	// so a dead peer causes no losses. Bare acknowledgements and packets that
	// were resent after a timeout never count. The number is negative if packets that counted
	// in an earlier period have arrived after all.
	LostPackets int64
}

// TakePeerTraffic returns the traffic since the previous call, by node. It includes the
// connections that have closed meanwhile. An endpoint supports only one reader.
func (e *Endpoint) TakePeerTraffic() map[string]PeerTraffic { return e.traffic.take() }

// trafficMeter adds up the statistics of connections. It does no work for each packet.
type trafficMeter struct {
	mu sync.Mutex
	// counted holds the statistics of each open connection when they were last read.
	counted map[*Conn]quic.ConnectionStats
	untaken map[string]PeerTraffic
}

// track counts a connection to a node from now on. That leaves out its handshake, which may have
// begun before the peer was running.
func (m *trafficMeter) track(c *Conn) {
	if c.peer.Role != RoleNode {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.counted == nil {
		m.counted, m.untaken = map[*Conn]quic.ConnectionStats{}, map[string]PeerTraffic{}
	}
	m.counted[c] = c.quic.ConnectionStats()
	context.AfterFunc(c.quic.Context(), func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.read(c)
		delete(m.counted, c)
	})
}

// read adds a connection's new traffic to its peer's. The caller must hold the mutex.
func (m *trafficMeter) read(c *Conn) (sentPackets uint64) {
	before, now, sum := m.counted[c], c.quic.ConnectionStats(), m.untaken[c.peer.Node]
	sum.SentBytes += now.BytesSent - before.BytesSent
	sum.SentPackets += now.PacketsSent - before.PacketsSent
	sum.LostPackets += int64(now.PacketsLost) - int64(before.PacketsLost)
	m.counted[c], m.untaken[c.peer.Node] = now, sum
	return now.PacketsSent - before.PacketsSent
}

func (m *trafficMeter) take() map[string]PeerTraffic {
	m.mu.Lock()
	defer m.mu.Unlock()
	// A peer's busiest connection has the newest measurement of the round trip.
	mostPackets := map[string]uint64{}
	for c := range m.counted {
		if sent, peer := m.read(c), c.peer.Node; sent >= mostPackets[peer] && c.hasRTT() {
			sum := m.untaken[peer]
			sum.RTT = c.RTT()
			mostPackets[peer], m.untaken[peer] = sent, sum
		}
	}
	taken := m.untaken
	m.untaken = map[string]PeerTraffic{}
	return taken
}
