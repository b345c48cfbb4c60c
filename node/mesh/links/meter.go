// Package links observes a node's traffic to the other nodes: each link's round trip and packet
// loss, an MTU that is too small, the snapshots that are being sent, and replication that keeps failing.
package links

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/transport"
)

const (
	// A link's figures cover the last keptPeriods periods.
	period      = 10 * time.Second
	keptPeriods = 12
	// burstPeriods is how many periods an outage of 30 s can touch, or a catch-up that fills the link
	// for that long.
	burstPeriods = 4
	// A link is lossy if its other periods lose at least lossyRatio of their packets, and at least
	// lossyPackets. Ordinary long-distance links lose 0.1%.
	lossyRatio   = 0.002
	lossyPackets = 6
)

// Meter keeps the recent traffic of each link. It is safe for concurrent use.
type Meter struct {
	take func() map[string]transport.PeerTraffic

	mu sync.Mutex
	// periods ends with the current one.
	periods []traffic
}

// traffic holds the sums of one period by peer.
type traffic struct {
	began time.Time
	peers map[string]transport.PeerTraffic
}

// NewMeter returns a meter that reads from take, which is an endpoint's TakePeerTraffic.
func NewMeter(take func() map[string]transport.PeerTraffic) *Meter {
	m := &Meter{take: take}
	m.beginPeriod()
	return m
}

// Run discards old traffic until ctx is done, and publishes the links after each period.
func (m *Meter) Run(ctx context.Context, publish func([]*edgereelv1.MeshLink)) {
	tick := time.NewTicker(period)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			publish(m.Links())
			m.beginPeriod()
		}
	}
}

func (m *Meter) beginPeriod() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.periods = append(m.periods[max(len(m.periods)+1-keptPeriods, 0):], traffic{time.Now(), map[string]transport.PeerTraffic{}})
}

// Links describes the links to the connected nodes, in the order of their names.
func (m *Meter) Links() (links []*edgereelv1.MeshLink) {
	m.mu.Lock()
	defer m.mu.Unlock()
	taken, current := m.take(), m.periods[len(m.periods)-1].peers
	for _, peer := range slices.Sorted(maps.Keys(taken)) {
		current[peer] = sum(current[peer], taken[peer])
		if link := m.describe(peer); link.GetRoundTripUs() > 0 {
			links = append(links, link)
		}
	}
	return links
}

func (m *Meter) describe(peer string) *edgereelv1.MeshLink {
	periods := make([]transport.PeerTraffic, len(m.periods))
	for i, p := range m.periods {
		periods[i] = p.peers[peer]
	}
	previous := max(len(periods)-2, 0)
	all, recent := sum(periods...), sum(periods[previous:]...)
	slices.SortFunc(periods, func(a, b transport.PeerTraffic) int { return cmp.Compare(a.LostPackets, b.LostPackets) })
	steady := sum(periods[:max(len(periods)-burstPeriods, 0)]...)
	return &edgereelv1.MeshLink{
		Peer: peer, RoundTripUs: uint32(all.RTT.Microseconds()), SentPackets: all.SentPackets, LostPackets: uint64(max(all.LostPackets, 0)),
		SentBytesPerSecond: uint64(float64(recent.SentBytes) / max(time.Since(m.periods[previous].began).Seconds(), 1)),
		Lossy:              float64(steady.LostPackets) >= max(lossyPackets, lossyRatio*float64(steady.SentPackets)),
	}
}

// sum adds up the traffic of consecutive periods, and keeps the latest round trip.
func sum(periods ...transport.PeerTraffic) (total transport.PeerTraffic) {
	for _, p := range periods {
		total.RTT = cmp.Or(p.RTT, total.RTT)
		total.SentBytes += p.SentBytes
		total.SentPackets += p.SentPackets
		total.LostPackets += p.LostPackets
	}
	return total
}
