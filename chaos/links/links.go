package links

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"
)

// Players is the name of the link endpoint for all senders that are not nodes.
const Players = "players"

// Rule describes one direction of a link. The zero Rule forwards packets immediately.
type Rule struct {
	Cut    bool
	Delay  time.Duration
	Jitter time.Duration // a random delay in [0, Jitter) is added to Delay, which can reorder packets
	// Loss, Duplicate, Reorder and Corrupt are probabilities in [0, 1]. Reordering
	// adds ReorderBy to a packet's delay. Corruption flips one bit of the packet.
	Loss      float64
	Duplicate float64
	Reorder   float64
	ReorderBy time.Duration
	Corrupt   float64
	// BytesPerSecond limits the rate; 0 means unlimited. Packets that would wait
	// longer than a second are dropped, as if the queue were full.
	BytesPerSecond int
}

// Config configures a Links.
type Config struct {
	// Listen opens a socket on a free port. ListenFront opens the proxy socket that is
	// advertised in place of a node's real address. For a given node, ListenFront must
	// always use the same address, even after Shut or a restart of this program.
	Listen      func() (net.PacketConn, error)
	ListenFront func(node string) (net.PacketConn, error)
	// Rand is the source of all random choices.
	Rand   *rand.Rand
	Logger *slog.Logger
}

const (
	// maxPacket is larger than any QUIC datagram on loopback.
	maxPacket = 65535
	// The proxy opens one socket, called a session, for each pair of sender and node.
	// sessionIdle is how long an unused session stays open. Once maxSessions are open,
	// players get no new ones, so that a flood of senders cannot exhaust the sockets.
	sessionIdle = 2 * time.Minute
	maxSessions = 4096
	// longestQueue is the maximum queueing delay on a rate-limited link.
	longestQueue = time.Second
)

// Links is the proxy between the nodes of one cluster. mu guards the fields after it.
type Links struct {
	cfg   Config
	line  *line
	work  sync.WaitGroup
	close sync.Once

	mu       sync.Mutex
	fronts   map[string]*front
	byReal   map[netip.AddrPort]string // node name by source address
	rules    map[[2]string]Rule
	wires    map[[2]string]*wire
	free     map[[2]string]time.Time // when a rate-limited link becomes idle
	changed  map[[2]string]uint64    // number of packets affected by a rule
	sessions map[sessionKey]*session
	closed   bool
}

// front is the proxy socket that receives packets on behalf of one node and forwards
// them to the node's real address.
//
// The conn field is nil while the socket is closed. The ended channel is closed when
// the socket's reader goroutine exits. Links.mu guards these two fields.
type front struct {
	node  string
	real  netip.AddrPort
	conn  net.PacketConn
	ended chan struct{}
	// While broken is set, all packets through this socket are dropped, in both
	// directions.
	broken atomic.Bool
}

type sessionKey struct {
	node string
	from netip.AddrPort
}

// session is the proxy state for one sender and one node. Its used field is the time
// of the last packet, and is guarded by Links.mu.
type session struct {
	key  sessionKey
	peer string // the source: a node, or Players
	conn net.PacketConn
	used time.Time
}

// New returns a proxy with no nodes. Use Add to add them.
func New(cfg Config) *Links {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	l := &Links{
		cfg: cfg, line: newLine(), fronts: map[string]*front{}, byReal: map[netip.AddrPort]string{}, wires: map[[2]string]*wire{},
		rules: map[[2]string]Rule{}, free: map[[2]string]time.Time{}, changed: map[[2]string]uint64{}, sessions: map[sessionKey]*session{},
	}
	l.work.Go(l.line.run)
	l.work.Go(l.sweep)
	return l
}

// Add opens a proxy socket for a node, given the real address that the node listens on
// and sends from. It returns the proxy address, which peers and players should use
// instead.
func (l *Links) Add(node string, real netip.AddrPort) (netip.AddrPort, error) {
	conn, err := l.cfg.ListenFront(node)
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("open the front of node %s: %w", node, err)
	}
	f := &front{node: node, real: real}
	l.mu.Lock()
	if l.closed || l.fronts[node] != nil {
		l.mu.Unlock()
		return netip.AddrPort{}, errors.Join(fmt.Errorf("node %s has a front already, or the links are closed", node), conn.Close())
	}
	l.fronts[node], l.byReal[real] = f, node
	l.read(f, conn)
	l.mu.Unlock()
	return addrOf(conn.LocalAddr()), nil
}

// read starts the goroutine that reads a node's proxy socket. The caller holds mu.
func (l *Links) read(f *front, conn net.PacketConn) {
	ended := make(chan struct{})
	f.conn, f.ended = conn, ended
	l.work.Go(func() {
		defer close(ended)
		l.readFront(f, conn)
	})
}

// Shut closes the proxy sockets of a node that has exited. Its peers then get "port
// unreachable" from the kernel, as they would without the proxy.
func (l *Links) Shut(node string) error { return l.closeFront(node, true) }

// closeFront closes the proxy socket that receives packets for a node. If outbound is
// true, it also closes the sockets that forward this node's packets to other nodes.
func (l *Links) closeFront(node string, outbound bool) error {
	l.mu.Lock()
	f := l.fronts[node]
	if f == nil || f.conn == nil || l.closed {
		l.mu.Unlock()
		return nil
	}
	conns, ended := []net.PacketConn{f.conn}, f.ended
	f.conn = nil
	for key, s := range l.sessions {
		if outbound && s.peer == node {
			conns = append(conns, s.conn)
			delete(l.sessions, key)
		}
	}
	l.mu.Unlock()
	var err error
	for _, c := range conns {
		err = errors.Join(err, c.Close())
	}
	<-ended // wait for the reader goroutine, so that a reopened socket never has two
	return err
}

// Open reopens a node's proxy socket if it has been closed.
func (l *Links) Open(node string) error {
	l.mu.Lock()
	f := l.fronts[node]
	shut := f != nil && f.conn == nil && !l.closed
	l.mu.Unlock()
	if !shut {
		return nil
	}
	conn, err := l.cfg.ListenFront(node)
	if err != nil {
		return fmt.Errorf("open the front of node %s again: %w", node, err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || f.conn != nil {
		return conn.Close()
	}
	l.read(f, conn)
	return nil
}

// Set sets the rule for packets from one endpoint (a node or Players) to another.
func (l *Links) Set(from, to string, rule Rule) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if rule == (Rule{}) {
		delete(l.rules, [2]string{from, to})
		return
	}
	l.rules[[2]string{from, to}] = rule
}

// Changed returns how many packets from one endpoint to another have been delayed,
// dropped, duplicated or corrupted by a Rule.
func (l *Links) Changed(from, to string) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.changed[[2]string{from, to}]
}

// Close stops the proxy and drops the packets in transit.
func (l *Links) Close() error {
	var err error
	l.close.Do(func() {
		l.mu.Lock()
		l.closed = true
		conns := make([]net.PacketConn, 0, len(l.fronts)+len(l.sessions))
		for _, f := range l.fronts {
			if f.conn != nil {
				conns = append(conns, f.conn)
			}
		}
		for _, s := range l.sessions {
			conns = append(conns, s.conn)
		}
		l.mu.Unlock()
		l.line.stop()
		for _, c := range conns {
			err = errors.Join(err, c.Close())
		}
		l.work.Wait()
	})
	return err
}

// readFront forwards the packets that are sent to a node.
func (l *Links) readFront(f *front, conn net.PacketConn) {
	buf := make([]byte, maxPacket)
	for {
		n, from, err := conn.ReadFrom(buf)
		if err != nil {
			if l.done(err) {
				return
			}
			continue
		}
		s := l.session(f, addrOf(from))
		if s == nil || f.broken.Load() {
			continue
		}
		l.carry(s.peer, f.node, buf[:n], s.conn, f.real)
	}
}

// readSession forwards a node's responses to the session's sender.
func (l *Links) readSession(f *front, s *session) {
	buf := make([]byte, maxPacket)
	for {
		n, from, err := s.conn.ReadFrom(buf)
		if err != nil {
			if l.done(err) {
				return
			}
			continue
		}
		if addrOf(from) != f.real || f.broken.Load() {
			continue
		}
		if out := l.touch(s, f); out != nil {
			l.carry(f.node, s.peer, buf[:n], out, s.key.from)
		}
	}
}

// done reports whether err means that the socket is closed, rather than that a peer is
// unreachable.
func (l *Links) done(err error) bool { return errors.Is(err, net.ErrClosed) }

// session returns the proxy session between the given sender address and f's node, and
// creates it if necessary. It returns nil if no socket can be opened.
func (l *Links) session(f *front, from netip.AddrPort) *session {
	key := sessionKey{f.node, from}
	l.mu.Lock()
	if s := l.sessions[key]; s != nil {
		s.used = time.Now()
		l.mu.Unlock()
		return s
	}
	peer, isNode := l.byReal[from]
	full := l.closed || !isNode && len(l.sessions) >= maxSessions
	l.mu.Unlock()
	if full {
		return nil
	}
	if !isNode {
		peer = Players
	}
	// The socket can be opened without holding mu. Only this goroutine creates
	// sessions for f, so no duplicate can appear in the meantime.
	conn, err := l.cfg.Listen()
	if err != nil {
		l.cfg.Logger.Warn("cannot open a proxy socket for a sender", "node", f.node, "error", err)
		return nil
	}
	s := &session{key: key, peer: peer, conn: conn, used: time.Now()}
	l.mu.Lock()
	if l.closed {
		l.mu.Unlock()
		_ = conn.Close()
		return nil
	}
	l.sessions[key] = s
	l.work.Go(func() { l.readSession(f, s) })
	l.mu.Unlock()
	return s
}

// touch resets the idle timeout of s and returns f's current proxy socket.
func (l *Links) touch(s *session, f *front) net.PacketConn {
	l.mu.Lock()
	defer l.mu.Unlock()
	s.used = time.Now()
	return f.conn
}

// sweep periodically closes idle sessions.
func (l *Links) sweep() {
	tick := time.NewTicker(sessionIdle / 4)
	defer tick.Stop()
	for {
		select {
		case <-l.line.stopped:
			return
		case now := <-tick.C:
			l.mu.Lock()
			var idle []net.PacketConn
			for key, s := range l.sessions {
				if now.Sub(s.used) > sessionIdle {
					idle = append(idle, s.conn)
					delete(l.sessions, key)
				}
			}
			l.mu.Unlock()
			for _, c := range idle {
				_ = c.Close()
			}
		}
	}
}

func addrOf(a net.Addr) netip.AddrPort {
	u, ok := a.(*net.UDPAddr)
	if !ok {
		return netip.AddrPort{}
	}
	ap := u.AddrPort()
	return netip.AddrPortFrom(ap.Addr().Unmap(), ap.Port())
}
