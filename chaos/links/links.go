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

// Players stands for everybody who is no node, as one end of a link.
const Players = "players"

// Rule is how packets travel one way. The zero Rule lets them pass at once.
type Rule struct {
	Cut    bool
	Delay  time.Duration
	Jitter time.Duration // added to Delay, uniform in [0, Jitter); packets may overtake
	// Loss, Duplicate, Reorder and Corrupt are probabilities in [0, 1]. A
	// reordered packet is held for ReorderBy more, a corrupt one has a bit
	// flipped.
	Loss      float64
	Duplicate float64
	Reorder   float64
	ReorderBy time.Duration
	Corrupt   float64
	// BytesPerSecond bounds the rate; what would wait longer than a second is
	// dropped, as by a full queue. 0 is no bound.
	BytesPerSecond int
}

// Config is what links are made of.
type Config struct {
	// Listen opens a socket on a free port; ListenFront the socket of a node's
	// front, on an address that does not change with a restart of this program, or
	// when it is opened again after Shut.
	Listen      func() (net.PacketConn, error)
	ListenFront func(node string) (net.PacketConn, error)
	// Rand decides every chance.
	Rand   *rand.Rand
	Logger *slog.Logger
}

const (
	// maxPacket is above any datagram of QUIC on loopback.
	maxPacket = 65535
	// sessionIdle ends a pair without packets; maxSessions bounds those of
	// players, so that a flood of sources cannot take all sockets.
	sessionIdle = 2 * time.Minute
	maxSessions = 4096
	// longestQueue is how far ahead a narrow link may promise.
	longestQueue = time.Second
)

// Links are the ways between the nodes of one cluster. The mutex guards the
// fields after it.
type Links struct {
	cfg   Config
	line  *line
	work  sync.WaitGroup
	close sync.Once

	mu       sync.Mutex
	fronts   map[string]*front
	byReal   map[netip.AddrPort]string // the socket a node sends from
	rules    map[[2]string]Rule
	free     map[[2]string]time.Time // when a narrow link has sent what it took
	changed  map[[2]string]uint64    // packets that a rule did not let pass at once
	sessions map[sessionKey]*session
	closed   bool
}

// front is where a node is reached; real is where it listens. conn, nil while the
// front is shut, and ended, of who reads it, are guarded by Links.mu.
type front struct {
	node  string
	real  netip.AddrPort
	conn  net.PacketConn
	ended chan struct{}
	// broken drops all packets that pass this front, in both directions.
	broken atomic.Bool
}

type sessionKey struct {
	node string
	from netip.AddrPort
}

// session is one source at one node's front. used is guarded by Links.mu.
type session struct {
	key  sessionKey
	peer string // the source: a node, or Players
	conn net.PacketConn
	used time.Time
}

// New makes links without nodes.
func New(cfg Config) *Links {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	l := &Links{
		cfg: cfg, line: newLine(), fronts: map[string]*front{}, byReal: map[netip.AddrPort]string{},
		rules: map[[2]string]Rule{}, free: map[[2]string]time.Time{}, changed: map[[2]string]uint64{}, sessions: map[sessionKey]*session{},
	}
	l.work.Go(l.line.run)
	l.work.Go(l.sweep)
	return l
}

// Add opens the front of a node that listens on, and sends from, real.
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

// read lets a front take packets from a socket. The caller holds mu.
func (l *Links) read(f *front, conn net.PacketConn) {
	ended := make(chan struct{})
	f.conn, f.ended = conn, ended
	l.work.Go(func() {
		defer close(ended)
		l.readFront(f, conn)
	})
}

// Shut closes the sockets that stand for a node whose process has ended, so that
// others hear from the system that nobody listens there, as they would without links.
func (l *Links) Shut(node string) error { return l.closeFront(node, true) }

// closeFront closes a node's front, and with outbound also its sessions at other fronts.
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
	<-ended // only one goroutine may open sessions of a front
	return err
}

// Open opens the front of a node again, if it is shut.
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

// Set makes a rule hold for packets from one node, or Players, to another.
func (l *Links) Set(from, to string, rule Rule) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if rule == (Rule{}) {
		delete(l.rules, [2]string{from, to})
		return
	}
	l.rules[[2]string{from, to}] = rule
}

// Rule is what holds from one end to another now.
func (l *Links) Rule(from, to string) Rule {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rules[[2]string{from, to}]
}

// Changed counts the packets from one end to another that a rule held, lost,
// doubled or damaged so far.
func (l *Links) Changed(from, to string) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.changed[[2]string{from, to}]
}

// Close ends the links; packets on their way are lost.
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

// readFront takes what the others send to a node.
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

// readSession takes what a node answers a source.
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

// done tells a closed socket from one that has heard of an unreachable peer.
func (l *Links) done(err error) bool { return errors.Is(err, net.ErrClosed) }

// session finds or opens the socket that stands for a source at a node.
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
	// Only this goroutine opens sessions of this front.
	conn, err := l.cfg.Listen()
	if err != nil {
		l.cfg.Logger.Warn("no socket for a source", "node", f.node, "error", err)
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

// touch notes that a session is used and gives the socket of its front.
func (l *Links) touch(s *session, f *front) net.PacketConn {
	l.mu.Lock()
	defer l.mu.Unlock()
	s.used = time.Now()
	return f.conn
}

// sweep ends sessions without packets.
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
