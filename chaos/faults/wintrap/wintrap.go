// Package wintrap stops jackpot wins at a chosen step, so that a fault can hit exactly there.
package wintrap

import (
	"slices"
	"sync"
)

// Fault is the trap's name in the nodes' fault API. Its parameter is "step", and the list of
// active faults adds "shards", a JSON array of those that it holds.
const Fault = "hold_wins"

// The steps of a win, as node.Options.OnJackpotStep names them.
const (
	Polled   = "polled"   // the registry's leader has read the contributions, but not committed them
	Drawn    = "drawn"    // the shard's leader has drawn a hit, but not committed it
	Claimed  = "claimed"  // the claim is committed
	Awarding = "awarding" // the registry's leader has received the claim
	Recorded = "recorded" // the award is committed, but the shard does not know it
	Awarded  = "awarded"  // the shard's leader has the award, but has not paid it
	Paid     = "paid"     // the payment is committed, but the player does not know it
)

// Steps returns the steps in order.
func Steps() []string { return []string{Polled, Drawn, Claimed, Awarding, Recorded, Awarded, Paid} }

// Needed returns how many shards can be held at a step at once. A poll counts as shard 0.
func Needed(step string, shards int) int {
	if step == Polled {
		return 1
	}
	return shards
}

// Trap holds the goroutines that reach one step. The zero value holds nothing. It is safe for
// concurrent use.
type Trap struct {
	mu       sync.Mutex
	step     string
	released chan struct{}
	held     []uint32
}

// Set holds wins at a step until release is called, which must precede the next Set.
func (t *Trap) Set(step string) (release func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.step, t.released = step, make(chan struct{})
	return sync.OnceFunc(func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		close(t.released)
		t.step, t.held = "", nil
	})
}

// Reach blocks while the trap is set for the step, or until the node is dead. Like a stalled
// thread, it ignores the call's deadline, so retries can overtake the call.
func (t *Trap) Reach(step string, shard uint32, dead <-chan struct{}) {
	t.mu.Lock()
	set, released := t.step == step, t.released
	if set && !slices.Contains(t.held, shard) {
		t.held = append(t.held, shard)
	}
	t.mu.Unlock()
	if set {
		select {
		case <-released:
		case <-dead:
		}
	}
}

// Held returns the shards that have a win in the trap.
func (t *Trap) Held() []uint32 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.held)
}
