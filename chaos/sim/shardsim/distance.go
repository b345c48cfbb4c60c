package shardsim

import (
	"context"
	"math"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// Approximate sizes on the wire.
const (
	packetBytes   = 1200
	envelopeBytes = 64
)

// distance is what one direction between two continents adds to its Link, with or without a fault.
type distance struct {
	rtt   time.Duration
	queue simnet.Queue
}

// spread puts the hosts on the continents, in turn. It must be called before they start.
func (w *network) spread(hosts []*member) {
	w.distances = map[[2]string]*distance{}
	for i, from := range hosts {
		for j, to := range hosts {
			if rtt := continents.RTT(i%len(continents.Regions), j%len(continents.Regions)); rtt > 0 {
				w.distances[[2]string{from.name, to.name}] = &distance{rtt: rtt}
			}
		}
	}
}

// roundTrip waits for a small call to the farthest of the nodes. It returns false if ctx ends first.
func (p peers) roundTrip(ctx context.Context, nodes ...string) bool {
	w := p.l.c.network
	rtt := 2 * w.usual.Delay
	for _, node := range nodes {
		if d := w.distances[[2]string{p.l.member.name, node}]; d != nil {
			rtt = max(rtt, d.rtt)
		}
	}
	return pause(rtt, ctx.Done())
}

// distanceLocked returns how much longer a message takes between continents. Real messages travel
// on reliable streams, so a full queue or a lost packet delays them instead of dropping them.
func (w *network) distanceLocked(from, to string, message any) time.Duration {
	d := w.distances[[2]string{from, to}]
	if d == nil {
		return 0
	}
	size := sizeOf(message)
	delay := time.Until(d.queue.Add(time.Now(), size, continents.BandwidthMbit, max(d.rtt/2-w.usual.Delay, 0)))
	if w.rng.Float64() >= math.Pow(1-continents.Loss, float64(1+size/packetBytes)) {
		delay += d.rtt
	}
	return delay
}

func sizeOf(message any) int {
	size := envelopeBytes
	switch m := message.(type) {
	case *raft.AppendEntriesRequest:
		for _, l := range m.Entries {
			size += len(l.Data) + len(l.Extensions)
		}
	case *raft.InstallSnapshotRequest:
		size += int(m.Size)
	}
	return size
}
