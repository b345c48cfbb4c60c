package shardsim

import (
	"fmt"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// Timing of the probes, which are clients that each call one fixed node to detect
// stale responses.
const (
	// probeDuration is how long probes run after a fault begins or leadership moves.
	probeDuration = 600 * time.Millisecond
	// probeInterval is the time between two requests of a probe.
	probeInterval = 60 * time.Millisecond
)

// probe is a client that detects stale responses by always calling one fixed node. For
// a short time after each fault, it reads or writes a wallet that all probes share. If
// a deposed leader still responds, its response omits deposits that the new leader has
// acknowledged, and the history check fails. A probe sends a request only if its node
// claims to be the leader or served the previous request.
type probe struct {
	*client
	seat   seat
	node   int
	writes bool
	paid   int
}

func (t *probe) run() {
	answered := false
	for {
		select {
		case <-t.w.c.probeSignal():
		case <-t.w.stop:
			return
		}
		for began := time.Now(); time.Since(began) < probeDuration && pause(probeInterval, t.w.stop); {
			l := t.w.c.incarnationOf(t.w.c.members[t.node])
			if l != nil && (answered || l.group(t.seat.shard).Leader() == l.member.name) {
				answered = t.look()
			}
		}
	}
}

// look sends one request to the probe's node, without retries.
func (t *probe) look() (answered bool) {
	q := request{kind: history.KindRead, task: consensus.Propose(t.seat.id, &wallet.Read{Wallet: t.seat.id})}
	if t.writes {
		t.paid++
		q = t.cash(t.seat, history.KindDeposit, fmt.Sprintf("w%d-%d", t.node, t.paid), 1)
	}
	t.target = t.node
	return t.decide(t.seat, q, 0).Effect == history.Applied
}

// probeSignal returns a channel that is closed at the next fault or leader change.
func (c *Cluster) probeSignal() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stirred
}

// wakeProbes tells the probe clients to start checking their nodes for stale
// responses.
func (c *Cluster) wakeProbes() {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.stirred)
	c.stirred = make(chan struct{})
}
