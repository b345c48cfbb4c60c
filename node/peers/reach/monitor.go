package reach

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// quietIntervals is the number of intervals without a packet from a peer after
	// which the Monitor probes that peer.
	quietIntervals = 2
	// failuresToConfirm is how many times in a row a peer must fail to connect back
	// before the Monitor reports it. A single failure is not enough, because its cause
	// may be a stale connection from before a restart, or a partition that has only
	// just healed.
	failuresToConfirm = 2
)

// Monitor finds out which peers cannot reach this node at its advertised address. When a
// peer's packets stop arriving there, it asks that peer to call back. Only the response "I
// tried and failed" counts: a peer that is dead, slow or cut off proves nothing. A healthy
// cluster sends no probes. All fields are required.
type Monitor struct {
	Calls Calls
	// Peers lists the nodes to watch.
	Peers func() []string
	// InboundPackets returns a counter of the packets from peer that arrived at this
	// node's advertised address. It returns 0 if there is no connection.
	InboundPackets func(peer string) uint64
	// Interval is the peers' keep-alive period.
	Interval time.Duration
	// Report receives the peers that cannot reach this node, at least once per interval.
	Report func(ctx context.Context, blocked []string)
}

type peerState struct {
	packets         uint64
	quiet, failures int
	probing         bool
}

type probeResult struct {
	peer *peerState
	err  error
}

// Run watches until ctx ends, and waits for its probes.
func (m Monitor) Run(ctx context.Context) {
	var probes sync.WaitGroup
	defer probes.Wait()
	tick := time.NewTicker(m.Interval)
	defer tick.Stop()
	peers, results := map[string]*peerState{}, make(chan probeResult)
	for {
		ticked := false
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			ticked = true
			m.sample(peers)
		case r := <-results:
			r.peer.record(r.err)
		}
		var blocked []string
		for _, name := range slices.Sorted(maps.Keys(peers)) {
			p := peers[name]
			confirmed := p.failures >= failuresToConfirm
			if confirmed {
				blocked = append(blocked, name)
			}
			if !p.probing && p.quiet >= quietIntervals && (ticked || !confirmed) {
				p.probing = true
				probes.Go(func() { m.probe(ctx, name, p, results) })
			}
		}
		m.Report(ctx, blocked)
	}
}

// sample updates the set of peers and how long each has been quiet.
func (m Monitor) sample(peers map[string]*peerState) {
	names := m.Peers()
	maps.DeleteFunc(peers, func(name string, _ *peerState) bool { return !slices.Contains(names, name) })
	for _, name := range names {
		if peers[name] == nil {
			peers[name] = &peerState{}
		}
		p, packets := peers[name], m.InboundPackets(name)
		p.quiet++
		if packets != 0 && packets != p.packets {
			p.quiet, p.failures = 0, 0
		}
		p.packets = packets
	}
}

func (m Monitor) probe(ctx context.Context, name string, p *peerState, results chan<- probeResult) {
	call, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	_, err := ask(call, m.Calls, name, Method, time.Now)
	select {
	case results <- probeResult{p, err}:
	case <-ctx.Done():
	}
}

// record updates the peer's state with the result of a probe. The probe counts as a
// failure only if the peer responded that it could not connect back.
func (p *peerState) record(err error) {
	p.probing = false
	if refusal(err) == codeNoWayBack {
		p.failures++
		return
	}
	p.quiet, p.failures = 0, 0
}
