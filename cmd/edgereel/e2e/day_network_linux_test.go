package e2e

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// dayContinents maps the day's regions to those of the profile. The edge is beside us-east.
var dayContinents = map[string]int{"eu": 0, "us": 1, "ap": 2, "sa": 1}

// dayNetwork puts the links of the profile continents between the nodes that it knows. Players,
// commands and servers are close to every node. mu guards all fields.
type dayNetwork struct {
	mu sync.Mutex
	// continentOf is keyed by a node's listen address, from which the node also sends.
	continentOf map[string]int
	queues      [3][3]simnet.Queue
	carried     int
}

func (n *dayNetwork) add(node, listenAddress string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.continentOf == nil {
		n.continentOf = map[string]int{}
	}
	n.continentOf[listenAddress] = dayContinents[regionOf(node)]
}

// link returns a function that passes packets to deliver as the link between two addresses would.
func (n *dayNetwork) link(ctx context.Context, workers *sync.WaitGroup, from, to string, deliver func([]byte)) func([]byte) {
	n.mu.Lock()
	a, isNode := n.continentOf[from]
	b, toNode := n.continentOf[to]
	n.mu.Unlock()
	if !isNode || !toNode || a == b {
		return deliver
	}
	type flight struct {
		due    time.Time
		packet []byte
	}
	flights := make(chan flight, 4096)
	workers.Go(func() {
		for {
			select {
			case f := <-flights:
				if wait.For(ctx, time.Until(f.due)) {
					deliver(f.packet)
				}
			case <-ctx.Done():
				return
			}
		}
	})
	return func(packet []byte) {
		if due, arrives := n.cross(a, b, len(packet)); arrives {
			select {
			case flights <- flight{due, slices.Clone(packet)}:
			case <-ctx.Done():
			}
		}
	}
}

func (n *dayNetwork) cross(a, b, size int) (due time.Time, arrives bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	path, queue, now := continents.Path(a, b), &n.queues[a][b], time.Now()
	if rand.Float64() < path.Loss || queue.Full(now) {
		return due, false
	}
	n.carried++
	return queue.Add(now, size, path.BandwidthMbit, path.Delay+rand.N(path.Jitter)), true
}

func (n *dayNetwork) used() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.carried > 0
}
