package transport

import (
	"errors"
	"net/netip"
	"sync"
	"time"

	"github.com/quic-go/quic-go"
)

// gone books evidence that the process behind a node's name has ended: a
// packet to its address found no socket there, its QUIC connection was closed
// by it because it stops, or reset by a process that knows nothing of it.
//
// None of that is proof of more than a moment. ICMP can be forged, a process
// can be back already: who acts on it asks the node once more. The mutex guards
// the maps.
type gone struct {
	tell func(node string)

	mu    sync.Mutex
	names map[netip.AddrPort]string // where nodes were dialed last
	at    map[string]time.Time
}

func newGone(tell func(node string)) *gone {
	return &gone{tell: tell, names: map[netip.AddrPort]string{}, at: map[string]time.Time{}}
}

// Gone is when this node last had evidence that the process of another one had
// ended; zero for never.
func (m *Mesh) Gone(node string) time.Time {
	m.gone.mu.Lock()
	defer m.gone.mu.Unlock()
	return m.gone.at[node]
}

// since says whether there was evidence after a time.
func (g *gone) since(node string, t time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.at[node].After(t)
}

// name remembers whose address is dialed.
func (g *gone) name(addr netip.AddrPort, node string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.names[unmap(addr)] = node
}

// refused is told by the socket.
func (g *gone) refused(addr netip.AddrPort) {
	g.mu.Lock()
	node, known := g.names[unmap(addr)]
	g.mu.Unlock()
	if known {
		g.note(node)
	}
}

// ended looks at why a connection is over.
func (g *gone) ended(node string, cause error) {
	var reset *quic.StatelessResetError
	var closed *quic.ApplicationError
	if errors.As(cause, &reset) || errors.As(cause, &closed) && closed.Remote && closed.ErrorCode == codeClosing {
		g.note(node)
	}
}

func (g *gone) note(node string) {
	g.mu.Lock()
	g.at[node] = time.Now()
	g.mu.Unlock()
	if g.tell != nil {
		g.tell(node)
	}
}
