// Package simnet is an in-memory packet network of named hosts. Each direction between
// two hosts has a delay, jitter, loss rate and bandwidth, and can be cut. A test may change
// these while packets are in flight. In a testing/synctest bubble the network uses only
// virtual time, and all randomness comes from Config.Rand.
//
// If a packet reaches a host that is up but has no socket on that port, the host sends
// the equivalent of ICMP "port unreachable". Sockets report it through OnRefused.
//
// Fragmentation is not modeled, and only jitter reorders packets.
// Packets over 1500 bytes are dropped, and SetMTU lowers that limit.
//
// # Concurrency
//
// One goroutine delivers all packets in order of their due time. All methods are safe
// for concurrent use, and only a socket's ReadFrom blocks.
package simnet

import (
	"container/heap"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	mtuBytes = 1500
	// ipv6HeaderBytes includes the UDP header.
	ipv6HeaderBytes = 48
	inboxPackets    = 4096
	ephemeralPort   = 40000
)

// Path is how packets travel from one host to another, one way.
type Path struct {
	Delay  time.Duration
	Jitter time.Duration // added to Delay, uniform in [0, Jitter)
	Loss   float64       // probability in [0, 1]
	Repeat float64       // probability that a packet arrives a second time, later
	Damage float64       // probability that one bit of a packet is flipped
	Cut    bool          // nothing arrives, packets in flight included
	// BandwidthMbit limits the path to that many Mbit/s, or is 0 for no limit. Packets then
	// wait in a queue of 100 ms, which drops them when it is full. Jitter does not reorder them.
	BandwidthMbit float64
	// LossBurst, if set, turns Loss into outages of this length, with the same average rate.
	LossBurst time.Duration
}

// Config describes a network.
type Config struct {
	// Rand is the source of randomness for packet loss, jitter and other faults. It is
	// required, so that a run can be reproduced from its seed.
	Rand *rand.Rand
	// Default is the path between any two hosts for which SetPath has not been called.
	Default Path
	// Arrived, if not nil, is called in order for every packet delivered to a socket.
	// It must not block, call the Network or retain data.
	Arrived func(at time.Time, from, to string, data []byte)
}

// Network is the simulated network. The mutex guards all fields below it.
type Network struct {
	wake chan struct{} // signals the delivery goroutine to recheck the queue
	stop chan struct{}
	done chan struct{}

	mu      sync.Mutex
	cfg     Config
	hosts   map[string]*host
	byIP    map[netip.Addr]*host
	sockets map[netip.AddrPort]*socket
	paths   map[[2]string]Path
	wires   map[[2]string]*wire
	flights flights
	sent    uint64 // orders packets that are due at the same time
	lost    uint64
	closed  bool
	// maxPayload is the size of the largest packet that arrives.
	maxPayload int
}

type host struct {
	name string
	ip   netip.Addr
	down bool
	port uint16 // next ephemeral port
	// forwarder is nil where packets reach the host directly.
	forwarder *forwarder
}

// New starts a network; Close ends it.
func New(cfg Config) *Network {
	n := &Network{
		cfg: cfg, wake: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{}),
		hosts: map[string]*host{}, byIP: map[netip.Addr]*host{},
		sockets: map[netip.AddrPort]*socket{}, paths: map[[2]string]Path{}, wires: map[[2]string]*wire{}, maxPayload: mtuBytes,
	}
	go n.deliver()
	return n
}

// AddHost adds a named host and returns its IP address. If the host already exists, it
// returns the existing address.
func (n *Network) AddHost(name string) netip.Addr {
	n.mu.Lock()
	defer n.mu.Unlock()
	if h := n.hosts[name]; h != nil {
		return h.ip
	}
	i := len(n.hosts) + 1
	h := &host{name: name, ip: netip.AddrFrom4([4]byte{10, 77, byte(i >> 8), byte(i)}), port: ephemeralPort}
	n.hosts[name], n.byIP[h.ip] = h, h
	return h.ip
}

// LookupHost resolves a host's name, or an IP literal.
func (n *Network) LookupHost(_ context.Context, name string) ([]netip.Addr, error) {
	if ip, err := netip.ParseAddr(name); err == nil {
		return []netip.Addr{ip}, nil
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if h := n.hosts[name]; h != nil {
		return []netip.Addr{h.ip}, nil
	}
	return nil, fmt.Errorf("look up %s: no such host", name)
}

// ListenPacket opens a socket on a host, and creates the host if necessary. Port 0
// selects a free port.
func (n *Network) ListenPacket(hostName string, port uint16) (net.PacketConn, error) {
	ip := n.AddHost(hostName)
	n.mu.Lock()
	defer n.mu.Unlock()
	h := n.byIP[ip]
	addr := netip.AddrPortFrom(ip, port)
	for port == 0 {
		h.port++
		if addr = netip.AddrPortFrom(ip, h.port); n.sockets[addr] == nil {
			break
		}
	}
	if n.closed {
		return nil, fmt.Errorf("listen on %s: %w", addr, net.ErrClosed)
	}
	if n.sockets[addr] != nil {
		return nil, fmt.Errorf("listen on %s: address in use", addr)
	}
	s := newSocket(n, addr)
	n.sockets[addr] = s
	return s, nil
}

// SetPath sets how packets travel from one host to another, one way.
func (n *Network) SetPath(from, to string, path Path) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.paths[[2]string{from, to}] = path
}

// SetLink sets the path between two hosts in both directions.
func (n *Network) SetLink(a, b string, path Path) {
	n.SetPath(a, b, path)
	n.SetPath(b, a, path)
}

// SetMTU makes all paths drop the packets that would exceed a size together with IPv6 and UDP
// headers. The sender is not told. A size of 0 restores the default.
func (n *Network) SetMTU(sizeBytes int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.maxPayload = mtuBytes
	if sizeBytes > 0 {
		n.maxPayload = sizeBytes - ipv6HeaderBytes
	}
}

// Cut stops packets from one host to another, one way, without changing the
// path otherwise; Heal lets them through again.
func (n *Network) Cut(from, to string)  { n.setCut(from, to, true) }
func (n *Network) Heal(from, to string) { n.setCut(from, to, false) }

func (n *Network) setCut(from, to string, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	path := n.path(from, to)
	path.Cut = cut
	n.paths[[2]string{from, to}] = path
}

// Isolate cuts a host off from all others, both ways; Rejoin undoes it. Unlike
// Down, the host's own sockets still reach each other.
func (n *Network) Isolate(name string) { n.setAround(name, true) }
func (n *Network) Rejoin(name string)  { n.setAround(name, false) }

func (n *Network) setAround(name string, cut bool) {
	n.mu.Lock()
	names := make([]string, 0, len(n.hosts))
	for other := range n.hosts {
		if other != name {
			names = append(names, other)
		}
	}
	n.mu.Unlock()
	slices.Sort(names)
	for _, other := range names {
		n.setCut(name, other, cut)
		n.setCut(other, name, cut)
	}
}

// Down drops all packets to and from a host until Up is called.
func (n *Network) Down(name string) { n.setDown(name, true) }
func (n *Network) Up(name string)   { n.setDown(name, false) }

func (n *Network) setDown(name string, down bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if h := n.hosts[name]; h != nil {
		h.down = down
	}
}

// Sent counts the packets that have entered the network.
func (n *Network) Sent() uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.sent
}

// Lost counts packets that did not arrive.
func (n *Network) Lost() uint64 {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.lost
}

// Close ends delivery and closes all sockets.
func (n *Network) Close() error {
	n.mu.Lock()
	first := !n.closed
	n.closed = true
	open := make([]*socket, 0, len(n.sockets))
	for _, s := range n.sockets {
		open = append(open, s)
	}
	n.mu.Unlock()
	if first {
		close(n.stop)
	}
	for _, s := range open {
		_ = s.Close()
	}
	<-n.done
	return nil
}

// path returns the path between two hosts. The caller must hold the mutex.
func (n *Network) path(from, to string) Path {
	if path, ok := n.paths[[2]string{from, to}]; ok {
		return path
	}
	return n.cfg.Default
}

// send schedules a packet for delivery, applying the delay and faults of its path.
func (n *Network) send(from, to netip.AddrPort, data []byte) {
	n.mu.Lock()
	src := n.byIP[from.Addr()]
	to, reply := src.routeOut(to)
	dst := n.byIP[to.Addr()]
	if dst == nil || src.down || len(data) > n.maxPayload {
		n.lost++
		n.mu.Unlock()
		return
	}
	path := n.path(src.name, dst.name)
	if src == dst {
		path = Path{}
	}
	// Always draw all the random numbers, so that changing one path does not shift the
	// random sequence for the others.
	lost, jitter, repeat, damage, bit := n.cfg.Rand.Float64(), n.cfg.Rand.Float64(), n.cfg.Rand.Float64(), n.cfg.Rand.Float64(), n.cfg.Rand.Int()
	due, arrives := n.wire(src.name, dst.name).carry(path, time.Now(), len(data), lost, jitter)
	if !arrives {
		n.lost++
		n.mu.Unlock()
		return
	}
	f := flight{
		due:  due,
		from: from, to: to, src: src, dst: dst, data: append([]byte(nil), data...), reply: reply,
	}
	if damage < path.Damage && len(data) > 0 {
		f.data[bit/8%len(data)] ^= 1 << (bit % 8)
	}
	n.launch(f)
	if repeat < path.Repeat {
		f.due = f.due.Add(path.Delay + path.Jitter)
		n.launch(f)
	}
	n.mu.Unlock()
	select {
	case n.wake <- struct{}{}:
	default:
	}
}

// launch schedules a packet for delivery. The caller must hold the mutex.
func (n *Network) launch(f flight) {
	n.sent++
	f.order = n.sent
	heap.Push(&n.flights, f)
}

// deliver is the goroutine that delivers packets when they are due.
func (n *Network) deliver() {
	defer close(n.done)
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		wait, refused := n.land(time.Now())
		for _, tell := range refused {
			tell()
		}
		timer.Reset(wait)
		select {
		case <-timer.C:
		case <-n.wake:
		case <-n.stop:
			return
		}
	}
}

// land delivers all packets that are due. It returns the time until the next one, and
// the OnRefused callbacks, which must run without the mutex.
func (n *Network) land(now time.Time) (wait time.Duration, refused []func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for len(n.flights) > 0 {
		next := n.flights[0]
		if wait := next.due.Sub(now); wait > 0 {
			return wait, refused
		}
		heap.Pop(&n.flights)
		s := n.sockets[next.to]
		cut := next.src != next.dst && n.path(next.src.name, next.dst.name).Cut
		switch {
		case cut || next.src.down || next.dst.down:
			n.lost++
		case next.refusal:
			if s != nil && s.refused != nil {
				refused = append(refused, func() { s.refused(next.from) })
			}
		case s == nil || next.dst.refuses(next):
			n.lost++
			n.refuse(next, now)
		case !next.dst.routeIn(next, s):
			n.lost++
		case n.cfg.Arrived != nil:
			n.cfg.Arrived(now, next.src.name, next.dst.name, next.data)
		}
	}
	return time.Hour, refused
}

// refuse sends "port unreachable" for a packet. The reply is delayed, but has no
// jitter or loss, because drawing random numbers for it would change those that other
// packets get. The caller must hold the mutex.
func (n *Network) refuse(f flight, now time.Time) {
	var delay time.Duration
	if f.src != f.dst {
		delay = n.path(f.dst.name, f.src.name).Delay
	}
	n.launch(flight{due: now.Add(delay), refusal: true, from: f.to, to: f.from, src: f.dst, dst: f.src})
}

type flight struct {
	due      time.Time
	order    uint64
	from, to netip.AddrPort
	src, dst *host
	data     []byte
	// refusal is true for a "port unreachable" notice. The from field then holds the
	// unreachable address.
	refusal bool
	// reply is true if the packet belongs to a connection that dst dialed. Such a
	// packet bypasses dst's simulated load balancer.
	reply bool
}

// flights is a heap by due time, then by order of sending.
type flights []flight

func (f flights) Len() int { return len(f) }
func (f flights) Less(i, j int) bool {
	if f[i].due.Equal(f[j].due) {
		return f[i].order < f[j].order
	}
	return f[i].due.Before(f[j].due)
}
func (f flights) Swap(i, j int) { f[i], f[j] = f[j], f[i] }
func (f *flights) Push(x any)   { *f = append(*f, x.(flight)) }
func (f *flights) Pop() any {
	old := *f
	last := old[len(old)-1]
	old[len(old)-1] = flight{}
	*f = old[:len(old)-1]
	return last
}
