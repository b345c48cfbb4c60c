package strictraft

import (
	"context"
	"sync"
	"time"
)

// gatePatience is how long a replica waits for those whose groups have no quorum. It covers
// two rounds of polling, and grows with them on a long route.
const gatePatience = 2 * time.Second

// Gate makes one decision for all replicas in a data directory (PROTOCOL 22). An outdated
// directory is still current in its idle groups. If it voted there before a busy group
// rejected it, the peers would then reject the up-to-date directory too.
//
// A nil *Gate lets each replica decide alone.
type Gate struct {
	sealed, opened chan struct{}
	// firstPass is closed when one replica has heard its majority, so the others probably can.
	firstPass chan struct{}

	mu        sync.Mutex
	undecided map[*Guard]bool
	refused   bool
}

// NewGate returns a closed gate.
func NewGate() *Gate {
	return &Gate{sealed: make(chan struct{}), opened: make(chan struct{}), firstPass: make(chan struct{}), undecided: map[*Guard]bool{}}
}

// Seal declares that the replicas with which the node starts are open. None participates earlier.
func (t *Gate) Seal() { t.update(func() { closeOnce(t.sealed) }) }

// Opened returns a channel that is closed once the replicas may participate.
func (t *Gate) Opened() <-chan struct{} { return t.opened }

func (t *Gate) enter(g *Guard) { t.update(func() { t.undecided[g] = true }) }
func (t *Gate) refuse()        { t.update(func() { t.refused = true }) }

// pass waits until the gate opens for a replica that has lost nothing. It returns false if
// ctx ends first.
func (t *Gate) pass(ctx context.Context, g *Guard) bool {
	if t == nil {
		return true
	}
	t.update(func() {
		delete(t.undecided, g)
		closeOnce(t.firstPass)
	})
	var patience <-chan time.Time
	for sealed := t.sealed; ; {
		select {
		case <-sealed:
			sealed, patience = nil, time.After(gatePatience+2*(g.askTimeout()-minAskTimeout))
		case <-patience:
			t.update(func() { clear(t.undecided) })
		case <-t.opened:
			return true
		case <-ctx.Done():
			return false
		}
	}
}

// update applies a change, and opens the gate if nothing holds it any longer.
func (t *Gate) update(change func()) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	change()
	select {
	case <-t.sealed:
		if len(t.undecided) == 0 && !t.refused {
			closeOnce(t.opened)
		}
	default:
	}
}

func closeOnce(c chan struct{}) {
	select {
	case <-c:
	default:
		close(c)
	}
}
