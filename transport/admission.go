package transport

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"
)

// A copy of a voter's disk has the voter's certificate. Each node therefore talks to only one
// process of a voter at a time, and judges a new process before any handler sees it (PROTOCOL 22).

var (
	// ErrRunsElsewhere means that another process with this node's identity is running.
	ErrRunsElsewhere = errors.New("this node is already running elsewhere")
	// ErrSuperseded means that another process has used this node's vote since this one started.
	ErrSuperseded = errors.New("another process has run as this node in the meantime")

	errStillConnected = errors.New("the node's previous process is still connected")
)

// AdmissionConfig configures [Mesh.AdmitOneProcess]. All fields except OnWait are required.
type AdmissionConfig struct {
	// Process is a random ID of this process, of up to 63 lower-case letters and digits.
	Process string
	// Verified is closed once this process may vote. Its Raft connections wait for that.
	Verified <-chan struct{}
	// IsVoter selects the nodes that may have only one process. It must not block.
	IsVoter func(node string) bool
	// OnCopy is called when a second process of a running node is refused.
	OnCopy func(node, addr string)
	// OnRefused is called with ErrRunsElsewhere or ErrSuperseded if this process must exit.
	OnRefused func(error)
	// OnWait is called with a reason if a voter's process is not admitted by a peer and will try
	// again, and with nil after any other verdict. Both of them report this. On the peer, addr is
	// where the process called from, and on the process itself it is empty. It must not block.
	OnWait func(voter, peer, addr string, reason error)
}

// AdmitOneProcess makes the mesh's endpoint refuse a second process of a voter, for all mesh
// protocols and in both directions. Call it before the endpoint dials or runs.
func (m *Mesh) AdmitOneProcess(cfg AdmissionConfig) {
	if cfg.OnWait == nil {
		cfg.OnWait = func(string, string, string, error) {}
	}
	m.cfg.Endpoint.admission.Store(&admission{cfg: cfg, mesh: m, voters: map[string]*voterProcesses{}})
}

// admission judges the processes of voters. A nil *admission admits all. mu guards the map.
type admission struct {
	cfg  AdmissionConfig
	mesh *Mesh
	// accepted is set once a peer has accepted a connection from this process.
	accepted atomic.Bool

	mu     sync.Mutex
	voters map[string]*voterProcesses
}

func (a *admission) voter(node string) *voterProcesses {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.voters[node] == nil {
		a.voters[node] = &voterProcesses{superseded: map[string]bool{}}
	}
	return a.voters[node]
}

// self returns what this process tells its peers about itself.
func (a *admission) self() processInfo {
	if a == nil {
		return processInfo{}
	}
	select {
	case <-a.cfg.Verified:
		return processInfo{id: a.cfg.Process, starting: !a.accepted.Load()}
	default:
		return processInfo{id: a.cfg.Process, starting: true}
	}
}

// awaitVerified holds back a Raft connection until this process may vote. A peer thus knows that
// a process with which it had no such connection has promised it nothing.
func (a *admission) awaitVerified(ctx context.Context, alpn string) error {
	if a == nil || alpn != ALPNRaft {
		return nil
	}
	select {
	case <-a.cfg.Verified:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for the check of this node's data: %w", ctx.Err())
	}
}

// admit closes a new mesh connection and returns the reason, unless the peer's process may use it.
func (a *admission) admit(ctx context.Context, c *Conn, process string) error {
	if a == nil {
		return nil
	}
	if c.dialed() {
		a.accepted.Store(true)
		a.reportOwnWait(c.peer.Node, nil)
	}
	if c.peer.Role != RoleNode || !a.cfg.IsVoter(c.peer.Node) {
		return nil
	}
	v := a.voter(c.peer.Node)
	for {
		previous := v.snapshot()
		err := a.judge(ctx, c, process, previous)
		if err == nil && v.add(c, process, previous) {
			a.reportWait(c, nil)
			return nil
		}
		if err == nil || !v.snapshot().sameAs(previous) {
			continue // another connection was judged in the meantime
		}
		code, waitsFor := uint64(codeNotAdmitted), err
		switch {
		case errors.Is(err, ErrRunsElsewhere):
			code, waitsFor = codeRunsElsewhere, nil
			a.cfg.OnCopy(c.peer.Node, c.RemoteAddr().String())
		case errors.Is(err, ErrSuperseded):
			code, waitsFor = codeSuperseded, nil
		}
		a.reportWait(c, waitsFor)
		c.Close(code, err.Error())
		return fmt.Errorf("refused a process of node %s: %w", c.peer.Node, err)
	}
}

// judge returns nil if the process behind c may take the place of the previous one.
func (a *admission) judge(ctx context.Context, c *Conn, process string, previous processState) error {
	node, from := c.peer.Node, c.remote()
	switch {
	case a.voter(node).isSuperseded(process):
		return ErrSuperseded
	case !previous.known && c.dialed(), previous.known && previous.id == process:
		return nil
	case previous.source == from: // it has restarted on the same socket address
		return nil
	case previous.known && GenerationOf(c.peerCerts[0]) > previous.generation: // it was invited again
		return nil
	}
	_, addrs, _ := a.mesh.resolve(ctx, node) // a node that has just joined has no address yet
	// A copy may run at one of the later addresses, which can be outdated.
	isAdvertised := slices.Index(addrs, from) == 0
	if !previous.open && (previous.exited || isAdvertised) {
		return nil
	}
	patience := 2 * c.endpoint.cfg.HandshakeTimeout
	if previous.known && !previous.connected { // it is probably dead, so do not hold up a restart
		patience = min(patience, 100*time.Millisecond+3*previous.rtt)
	}
	addrs = slices.DeleteFunc(slices.Compact(append(addrs, previous.source)), func(addr netip.AddrPort) bool { return !addr.IsValid() || addr == from })
	if err := a.search(ctx, patience, node, process, addrs); err != nil {
		return err
	}
	if a.voter(node).snapshot().connectedInsteadOf(process) {
		return errStillConnected
	}
	// A crash looks the same as a process that has fallen silent, and the new one may be needed for a quorum.
	return nil
}

// search asks which process of a node responds at each address. It returns an error as soon as
// one other than the given process does.
func (a *admission) search(ctx context.Context, patience time.Duration, node, process string, addrs []netip.AddrPort) error {
	var probes sync.WaitGroup
	defer probes.Wait()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	responses := make(chan *processInfo, len(addrs))
	for _, addr := range addrs {
		probes.Go(func() { responses <- a.mesh.cfg.Endpoint.processAt(ctx, addr, node) })
	}
	for range addrs {
		switch other := <-responses; {
		case other == nil || other.id == process || a.voter(node).isSuperseded(other.id):
		case other.starting: // it may yet be rejected, so the caller must not exit
			return errors.New("another process of the node is starting")
		default:
			return ErrRunsElsewhere
		}
	}
	return nil
}

// refusedBy handles the error with which a peer has closed a dial. A process that has been
// admitted ignores the claim that it is the copy, because that peer may just have met the copy first.
func (a *admission) refusedBy(node string, cause error) {
	closed, ok := errors.AsType[*quic.ApplicationError](cause)
	switch {
	case a == nil || !ok || !closed.Remote || !a.cfg.IsVoter(node):
	case closed.ErrorCode == codeRunsElsewhere && a.self().starting:
		a.cfg.OnRefused(fmt.Errorf("%w, according to %s", ErrRunsElsewhere, node))
	case closed.ErrorCode == codeSuperseded:
		a.cfg.OnRefused(fmt.Errorf("%w, according to %s", ErrSuperseded, node))
	case closed.ErrorCode == codeRunsElsewhere, closed.ErrorCode == codeNotAdmitted:
		a.reportOwnWait(node, errors.New(closed.ErrorMessage))
	}
}

// reportWait leaves out the connections that this node dialed, because it may never dial that
// address again. A process that waits keeps calling.
func (a *admission) reportWait(c *Conn, reason error) {
	if !c.dialed() {
		a.cfg.OnWait(c.peer.Node, c.endpoint.Identity().Node, c.RemoteAddr().String(), reason)
	}
}

func (a *admission) reportOwnWait(peer string, reason error) {
	a.cfg.OnWait(a.mesh.cfg.Endpoint.Identity().Node, peer, "", reason)
}
