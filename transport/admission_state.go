package transport

import (
	"net/netip"
	"slices"
	"sync"
	"time"
)

// voterProcesses is what a node knows of one voter's processes. It is kept only in memory.
type voterProcesses struct {
	mu      sync.Mutex
	current processState
	conns   []*Conn
	// displaced lists earlier processes that may still be running. They may return until a later
	// process gets a Raft connection. From then on they are superseded, because they do not know
	// what it has promised.
	displaced  []string
	superseded map[string]bool
}

// processState describes the admitted process of a voter. One that does not name itself has the empty ID.
type processState struct {
	known      bool
	id         string
	generation uint64
	// source is the address from which it last dialed this node.
	source netip.AddrPort
	rtt    time.Duration
	// exited is true if a connection has ended with evidence of an exit, and open is true if
	// any has not ended. connected counts only the connections that this node dialed, because
	// they time out sooner.
	exited, open, connected bool
}

func (p processState) sameAs(o processState) bool { return p.known == o.known && p.id == o.id }

func (p processState) connectedInsteadOf(process string) bool { return p.connected && p.id != process }

func (v *voterProcesses) snapshot() processState {
	v.mu.Lock()
	defer v.mu.Unlock()
	p := v.current
	for _, c := range v.conns {
		err := c.Err()
		// The dialer times out first, so after a short outage a running process resets the
		// connections that it dialed.
		p.exited = p.exited || showsShutdown(err) || c.dialed() && showsExit(err)
		p.open = p.open || err == nil
		p.connected = p.connected || err == nil && c.dialed()
	}
	p.connected = p.connected && !p.exited
	return p
}

func (v *voterProcesses) isSuperseded(process string) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.superseded[process]
}

// add records an admitted connection, and disconnects the process that it displaces. It does
// nothing and returns false if previous is no longer the current process.
func (v *voterProcesses) add(c *Conn, process string, previous processState) bool {
	var outdated []*Conn
	defer func() {
		for _, old := range outdated {
			old.Close(codeNotAdmitted, "another process of the node has connected")
		}
	}()
	from, rtt := c.remote(), c.RTT()
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.current.sameAs(previous) {
		return false
	}
	if !previous.known || previous.id != process {
		// After a restart in place, the old connections end with resets, which speed up the election.
		if previous.source != from {
			outdated, v.displaced = v.conns, append(v.displaced, previous.id)
		}
		v.displaced = slices.DeleteFunc(v.displaced, func(id string) bool { return id == process || id == "" })
		v.current, v.conns = processState{known: true, id: process}, nil
	}
	v.conns = append(slices.DeleteFunc(v.conns, func(old *Conn) bool { return old.Err() != nil }), c)
	v.current.generation, v.current.rtt = GenerationOf(c.peerCerts[0]), rtt
	if !c.dialed() {
		v.current.source = from
	}
	if c.alpn == ALPNRaft {
		for _, id := range v.displaced {
			v.superseded[id] = true
		}
		v.displaced = nil
	}
	return true
}
