package transport

import (
	"errors"
	"net/netip"
	"sync"
	"time"

	"github.com/quic-go/quic-go"
)

// exitEvidence records signs that a node's process has exited: an ICMP "port
// unreachable" from its address, a connection that it closed while shutting down, or a
// QUIC stateless reset.
//
// None of these is proof. ICMP can be forged, and the process may have restarted
// already, so callers must probe the node again before they act. The mutex guards the
// maps.
type exitEvidence struct {
	tell func(node string)

	mu    sync.Mutex
	names map[netip.AddrPort]string // the node last dialed at each address
	at    map[string]time.Time
}

func newExitEvidence(tell func(node string)) *exitEvidence {
	return &exitEvidence{tell: tell, names: map[netip.AddrPort]string{}, at: map[string]time.Time{}}
}

// Gone returns the time of the latest evidence that a node's process has exited, or
// the zero time if there has been none.
func (m *Mesh) Gone(node string) time.Time {
	m.gone.mu.Lock()
	defer m.gone.mu.Unlock()
	return m.gone.at[node]
}

// since reports whether evidence about node was recorded after t.
func (g *exitEvidence) since(node string, t time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.at[node].After(t)
}

// name records a node's address, unless there are several. A live node may not listen on all of them.
func (g *exitEvidence) name(node string, at ...netip.AddrPort) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(at) == 1 {
		g.names[unmap(at[0])] = node
	}
}

// refused is called by the socket when addr reports "port unreachable".
func (g *exitEvidence) refused(addr netip.AddrPort) {
	g.mu.Lock()
	node, known := g.names[unmap(addr)]
	g.mu.Unlock()
	if known {
		g.note(node)
	}
}

// ended is called when a connection to a node ends. It records evidence that the node
// has exited if the cause was a QUIC stateless reset or the node's shutdown.
func (g *exitEvidence) ended(node string, cause error) {
	if showsExit(cause) {
		g.note(node)
	}
}

func showsExit(cause error) bool {
	var reset *quic.StatelessResetError
	return errors.As(cause, &reset) || showsShutdown(cause)
}

func showsShutdown(cause error) bool {
	closed, ok := errors.AsType[*quic.ApplicationError](cause)
	return ok && closed.Remote && closed.ErrorCode == codeClosing
}

func (g *exitEvidence) note(node string) {
	g.mu.Lock()
	g.at[node] = time.Now()
	g.mu.Unlock()
	if g.tell != nil {
		g.tell(node)
	}
}
