package transport

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// MeshConfig describes a node's connections to its peers.
type MeshConfig struct {
	// Endpoint carries the connections. The caller closes it after closing the Mesh.
	Endpoint *Endpoint
	// Resolve returns the mesh address (host:port) of a node. It is called on every
	// dial and must not block.
	Resolve func(node string) (addr string, err error)
	// OnDown, if not nil, is called when an established connection to a node ends. It
	// runs on a goroutine of the mesh and must return quickly.
	OnDown func(node, alpn string, cause error)
	// OnGone, if not nil, is called when there is new evidence that a node's process
	// has exited (see Gone). It must not block.
	OnGone func(node string)
	// UseReturnPath enables a fallback for failed dials: the mesh dials the source
	// address of a connection that the peer opened to this node. This reaches a peer
	// whose load balancer has failed.
	UseReturnPath bool
}

// Mesh keeps one connection per peer, protocol and lane. They are dialed on demand
// and dropped when they fail, and concurrent callers share one dial. The peer's
// certificate must name the requested node. The mutex guards the fields below it.
type Mesh struct {
	cfg   MeshConfig
	cache *connCache
	gone  *exitEvidence

	mu         sync.Mutex
	groups     map[uint32]*raftLayer
	pools      map[string]*lanePool
	raftServed bool
}

// NewMesh makes a mesh without connections.
func NewMesh(cfg MeshConfig) (*Mesh, error) {
	if cfg.Endpoint == nil || cfg.Resolve == nil {
		return nil, errors.New("open mesh: Endpoint and Resolve are required")
	}
	m := &Mesh{cfg: cfg, gone: newExitEvidence(cfg.OnGone), groups: map[uint32]*raftLayer{}, pools: map[string]*lanePool{}}
	m.cache = newConnCache(m.dial, func(node, alpn string, cause error) {
		m.gone.ended(node, cause)
		if cfg.OnDown != nil {
			cfg.OnDown(node, alpn, cause)
		}
	})
	refused := m.gone.refused
	cfg.Endpoint.onRefused.Store(&refused)
	return m, nil
}

// Conn returns the connection to a node for a protocol, dialing it if necessary.
// Canceling ctx ends the wait but not the dial, which other callers may share.
func (m *Mesh) Conn(ctx context.Context, node, alpn string) (*Conn, error) {
	return m.cache.get(ctx, connKey{peer: node, alpn: alpn})
}

// RTT returns the smallest round-trip time among the open connections to a node. It
// uses the smallest because a rarely used connection may still report an inflated
// value from a slow handshake. ok is false if no open connection has measured one.
func (m *Mesh) RTT(node string) (rtt time.Duration, ok bool) {
	for _, alpn := range MeshALPNs() {
		if conn := m.cache.live(connKey{peer: node, alpn: alpn}); conn != nil && conn.hasRTT() {
			if d := conn.RTT(); !ok || d < rtt {
				rtt, ok = d, true
			}
		}
	}
	return rtt, ok
}

// CallRTT returns the round-trip time that calls to a node take. RTT can be too low after a route
// has become longer, because a connection that sends nothing measures nothing.
func (m *Mesh) CallRTT(node string) (rtt time.Duration, ok bool) {
	rtt, ok = m.RTT(node)
	for _, alpn := range []string{ALPNRPC, ALPNTrunk} {
		if conn := m.cache.live(connKey{peer: node, alpn: alpn}); conn != nil && conn.hasRTT() {
			rtt = max(rtt, conn.RTT())
		}
	}
	return rtt, ok
}

// Close ends the connections this mesh dialed and every open Raft layer.
func (m *Mesh) Close() error {
	m.mu.Lock()
	layers := slices.Collect(maps.Values(m.groups))
	m.mu.Unlock()
	for _, layer := range layers {
		_ = layer.Close()
	}
	m.cache.close()
	return nil
}

func (m *Mesh) dial(ctx context.Context, key connKey) (*Conn, error) {
	var conn *Conn
	addr, at, err := m.resolve(ctx, key.peer)
	if err == nil {
		conn, err = m.cfg.Endpoint.dialAt(ctx, addr, at, key.alpn, WantNode(key.peer))
	}
	if err == nil {
		m.gone.name(key.peer, conn.remote())
	} else if m.cfg.UseReturnPath {
		return m.dialReturnPath(ctx, key, at, err)
	}
	return conn, err
}

// resolve returns a node's advertised host:port, and the addresses to which it leads.
func (m *Mesh) resolve(ctx context.Context, node string) (addr string, at []netip.AddrPort, err error) {
	if addr, err = m.cfg.Resolve(node); err == nil {
		at, err = m.cfg.Endpoint.dialer.resolve(ctx, addr)
	}
	if err != nil {
		return "", nil, fmt.Errorf("resolve node %s: %w", node, err)
	}
	// Record which node has this address before dialing, so that an ICMP "port
	// unreachable" caused by the dial can be attributed to the node.
	m.gone.name(node, at...)
	return addr, at, nil
}

type connKey struct {
	peer, alpn string
	lane       int
}

// connCache keeps one live connection per key and lets concurrent callers share
// one dial. The mutex guards slots and closed; it is never held while dialing.
type connCache struct {
	dial   func(context.Context, connKey) (*Conn, error)
	onDown func(peer, alpn string, cause error)

	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup // counts the goroutines running fill; do not add to it after close

	mu     sync.Mutex
	slots  map[connKey]*connSlot
	closed bool
}

// connSlot holds the result of one dial. conn and err do not change after ready is
// closed.
type connSlot struct {
	ready chan struct{}
	conn  *Conn
	err   error
}

func newConnCache(dial func(context.Context, connKey) (*Conn, error), onDown func(string, string, error)) *connCache {
	c := &connCache{dial: dial, onDown: onDown, slots: map[connKey]*connSlot{}}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

func (c *connCache) get(ctx context.Context, key connKey) (*Conn, error) {
	slot, err := c.slot(key)
	if err != nil {
		return nil, err
	}
	select {
	case <-slot.ready:
		return slot.conn, slot.err
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for connection to %s: %w", key.peer, ctx.Err())
	}
}

// live returns the open connection for key, or nil.
func (c *connCache) live(key connKey) *Conn {
	c.mu.Lock()
	slot := c.slots[key]
	c.mu.Unlock()
	if slot == nil || !slot.usable() {
		return nil
	}
	select {
	case <-slot.ready:
		return slot.conn
	default:
		return nil
	}
}

func (c *connCache) slot(key connKey) (*connSlot, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, fmt.Errorf("connect to %s: %w", key.peer, ErrClosed)
	}
	if slot := c.slots[key]; slot != nil && slot.usable() {
		return slot, nil
	}
	slot := &connSlot{ready: make(chan struct{})}
	c.slots[key] = slot
	c.work.Go(func() { c.fill(key, slot) })
	return slot, nil
}

// usable reports whether the dial is in progress or the connection is open.
func (s *connSlot) usable() bool {
	select {
	case <-s.ready:
	default:
		return true
	}
	if s.err != nil {
		return false
	}
	select {
	case <-s.conn.Done():
		return false
	default:
		return true
	}
}

// fill dials, waits for the connection to end, and then removes it from the cache.
func (c *connCache) fill(key connKey, slot *connSlot) {
	slot.conn, slot.err = c.dial(c.ctx, key)
	close(slot.ready)
	if slot.err == nil {
		if key.lane != 0 {
			slot.conn.closeWhenUnused(c.ctx)
		}
		select {
		case <-slot.conn.Done():
			if c.onDown != nil && key.lane == 0 {
				c.onDown(key.peer, key.alpn, slot.conn.Err())
			}
		case <-c.ctx.Done():
			slot.conn.Close(codeClosing, "node is closing")
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.slots[key] == slot {
		delete(c.slots, key)
	}
}

func (c *connCache) close() {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.cancel()
	c.work.Wait()
}
