package registry

import (
	"sync"

	"github.com/edgereel/edgereel/consensus/plain"
)

// Machine holds the current state and notifies listeners of changes. The Raft group
// updates it on a voter, and the polling goroutine on other nodes. mu guards all
// fields and is never held while a listener waits.
type Machine struct {
	mu    sync.Mutex
	state *State
	// changed is closed with the next change.
	changed chan struct{}
}

var _ plain.Machine = (*Machine)(nil)

// NewMachine returns a Machine with an empty registry.
func NewMachine() *Machine { return &Machine{state: NewState(), changed: make(chan struct{})} }

// State returns the current state.
func (m *Machine) State() *State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state
}

// Changed returns the current state and a channel that is closed when the state
// changes.
func (m *Machine) Changed() (*State, <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state, m.changed
}

func (m *Machine) set(next *State) { m.update(func(*State) *State { return next }) }

// update replaces the state. It wakes no listener if only the pots have changed.
func (m *Machine) update(change func(current *State) *State) {
	m.mu.Lock()
	defer m.mu.Unlock()
	before := m.state
	if m.state = change(before); m.state.seq == before.seq {
		return
	}
	close(m.changed)
	m.changed = make(chan struct{})
}

// Apply applies a committed operation and returns its encoded [Result].
func (m *Machine) Apply(command []byte) ([]byte, error) {
	op, err := DecodeOp(command)
	if err != nil {
		return nil, err
	}
	next, res := m.State().Apply(op)
	m.set(next)
	return res.Encode()
}

// Snapshot encodes the state.
func (m *Machine) Snapshot() ([]byte, error) { return m.State().Snapshot() }

// Restore replaces the state.
func (m *Machine) Restore(snapshot []byte) error {
	next, err := Restore(snapshot)
	if err != nil {
		return err
	}
	m.set(next)
	return nil
}

// Freeze returns a function that encodes the present state, whatever is applied in the meantime.
func (m *Machine) Freeze() func() ([]byte, error) { return m.State().Snapshot }

// learn installs a state from another node if it is newer than the current one.
func (m *Machine) learn(learned *State) {
	next := new(*learned)
	m.update(func(current *State) *State {
		if next.seq <= current.seq {
			return current
		}
		next.pots = current.pots
		return next
	})
}
