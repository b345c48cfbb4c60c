package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/edgereel/edgereel/node/telemetry"
)

// Transport carries the gossip. *transport.Gossip implements it. Membership.Close
// shuts it down.
type Transport interface {
	memberlist.NodeAwareTransport
	// Configure sets the transport, the addresses and the packet size in cfg.
	Configure(cfg *memberlist.Config)
}

// hearer is an optional interface of a Transport that tracks when it last received
// traffic from each node. *transport.Gossip implements it.
type hearer interface {
	Heard(node string) time.Time
}

// namer is an optional interface of a Transport that can reach a node by its host name.
// *transport.Gossip implements it.
type namer interface {
	SetHostName(node, addr string)
}

// Peer is a seed node through which to join the cluster.
type Peer struct {
	Node string
	// Mesh is its mesh address, host:port.
	Mesh string
}

// Config describes this node and how it joins the cluster.
type Config struct {
	Node, Region        string
	Roles               []string
	Mesh, Public, Admin string
	Build               string
	Transport           Transport
	// Join lists the seed nodes, and may include this node. Unreachable seeds are
	// retried for as long as this node runs.
	Join []Peer
	// MoreSeeds returns further seed nodes, which may change over time. It may be nil.
	MoreSeeds func() []Peer
	// OnChange is called for every change, including this node's own, in order and
	// from one goroutine. It may block, but must not call Close.
	OnChange func(Event)
	// ProbeInterval is the time between probes. The default is 500 ms, which detects a
	// failure in 3 to 5 s. The round-trip time between nodes must not exceed 0.8 *
	// ProbeInterval.
	ProbeInterval time.Duration
	// KeepGone is how long dead and left members stay listed. The default is one hour.
	KeepGone time.Duration
	// LookupHost resolves host names. If nil, the system's resolver is used.
	LookupHost func(ctx context.Context, host string) ([]netip.Addr, error)
	// Now is the clock for Member.Since. If nil, time.Now is used.
	Now func() time.Time
	// Logger is optional. If nil, nothing is logged.
	Logger *slog.Logger
}

// Membership participates in gossip from New until Close. It runs three goroutines:
// runAnnounce broadcasts metadata, runJoin contacts the seeds, and runTell calls
// OnChange. The mutex guards own and left.
type Membership struct {
	cfg      Config
	table    *table
	gossip   *memberlist.Memberlist
	announce chan struct{}
	farewell chan farewell
	ctx      context.Context
	cancel   context.CancelFunc
	work     sync.WaitGroup
	closing  atomic.Bool
	closed   chan struct{}

	mu   sync.Mutex
	own  meta
	left bool
}

// farewell asks runAnnounce to broadcast that this node is leaving.
type farewell struct {
	timeout time.Duration
	done    chan error
}

var errLeft = errors.New("this node has left the cluster")

const (
	firstRetry   = 200 * time.Millisecond
	longestRetry = 5 * time.Second
	// awareness is the largest factor by which memberlist may lengthen its probe
	// interval when this node itself is slow.
	awareness = 2
	// settle is how long this node keeps announcing its address by rejoining through
	// all seed nodes. It does so after startup, and whenever a peer turns out to have
	// an old address for it. The period must be long enough for the peer's probes of
	// the old address to fail, because only then does the peer accept the new address.
	settle = 6 * time.Second
)

// New starts to gossip and to join in the background.
func New(cfg Config) (*Membership, error) {
	if cfg.Node == "" || cfg.Transport == nil {
		return nil, errors.New("open membership: Node and Transport are required")
	}
	cfg.ProbeInterval = cmp.Or(cfg.ProbeInterval, 500*time.Millisecond)
	cfg.KeepGone = cmp.Or(cfg.KeepGone, time.Hour)
	if cfg.LookupHost == nil {
		cfg.LookupHost = func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		}
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	m := &Membership{
		cfg: cfg,
		table: &table{
			now: cfg.Now, keep: cfg.KeepGone, probe: cfg.ProbeInterval, wake: make(chan struct{}, 1),
			self: cfg.Node, members: map[string]*record{}, unsettled: cfg.Now(),
		},
		announce: make(chan struct{}, 1),
		farewell: make(chan farewell),
		closed:   make(chan struct{}),
		own: meta{
			Region: cfg.Region, Roles: cfg.Roles, Build: cfg.Build, WithholdsDraws: true,
			Mesh: cfg.Mesh, Public: cfg.Public, Admin: cfg.Admin,
		},
	}
	if transport, ok := cfg.Transport.(hearer); ok {
		m.table.transport = transport
	}
	m.table.names, _ = cfg.Transport.(namer)
	first, err := m.own.encode()
	if err != nil {
		return nil, fmt.Errorf("open membership: %w", err)
	}
	m.table.setOwn(first)
	if m.gossip, err = memberlist.Create(m.gossipConfig()); err != nil {
		return nil, fmt.Errorf("open membership: %w", err)
	}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.work.Go(m.runAnnounce)
	m.work.Go(m.runJoin)
	m.work.Go(m.runTell)
	return m, nil
}

// gossipConfig returns the memberlist settings. In a cluster of three, a silent node
// is declared dead after one round of probes (1 s) and a suspicion timeout (2 s).
// Larger clusters wait up to twice as long for confirmation. A malicious node can make
// another appear dead for half a minute (memberlist issue 358), but that requires a
// node certificate.
func (m *Membership) gossipConfig() *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	m.cfg.Transport.Configure(c)
	c.Name = m.cfg.Node
	c.Logger = telemetry.StdLog(m.cfg.Logger, "gossip")
	c.LogOutput = nil
	c.ProbeInterval = m.cfg.ProbeInterval
	// Give the direct probe most of the interval, because members on other continents
	// take 200 to 400 ms. The rest is enough for an indirect probe of a nearby member.
	c.ProbeTimeout = m.cfg.ProbeInterval * 9 / 10
	if mutantNearProbe {
		c.ProbeTimeout = m.cfg.ProbeInterval * 2 / 5
	}
	c.SuspicionMult = 4
	c.SuspicionMaxTimeoutMult = 2
	c.AwarenessMaxMultiplier = awareness
	c.GossipInterval = m.cfg.ProbeInterval / 5
	c.PushPullInterval = 20 * m.cfg.ProbeInterval
	c.TCPTimeout = 4 * m.cfg.ProbeInterval
	// A node may come back under another address, once it is known to be gone.
	c.DeadNodeReclaimTime = time.Second
	c.Delegate, c.Events, c.Ping, c.Conflict = m.table, m.table, m.table, m.table
	return c
}

// Members lists all known nodes by name, this one included.
func (m *Membership) Members() []Member { return m.table.list() }

// Member looks one node up.
func (m *Membership) Member(node string) (Member, bool) {
	for _, member := range m.table.list() {
		if member.Node == node {
			return member, true
		}
	}
	return Member{}, false
}

// Counts returns the number of members in each state.
func (m *Membership) Counts() map[string]int {
	counts := map[string]int{}
	for _, member := range m.table.list() {
		counts[string(member.State)]++
	}
	return counts
}

// UpdateMeta changes this node's status and broadcasts it in the background. If the
// metadata would be too large to gossip, it returns an error and changes nothing.
// After Leave it does nothing.
func (m *Membership) UpdateMeta(change func(*Status)) error {
	err := m.update(func(own *meta) {
		s := Status{Leads: append([]uint32(nil), own.Leads...), Keeps: append([]uint32(nil), own.Keeps...), LoadPercent: own.Load, Draining: own.Draining, Short: own.Short}
		change(&s)
		own.Leads, own.Keeps, own.Load, own.Draining, own.Short = s.Leads, s.Keeps, s.LoadPercent, s.Draining, s.Short
	})
	if errors.Is(err, errLeft) {
		return nil
	}
	if err != nil {
		return err
	}
	select {
	case m.announce <- struct{}{}:
	default:
	}
	return nil
}

func (m *Membership) update(change func(*meta)) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.left {
		return errLeft
	}
	next := m.own
	change(&next)
	b, err := next.encode()
	if err != nil {
		return fmt.Errorf("update membership: %w", err)
	}
	m.own, m.left = next, next.Leaving
	m.table.setOwn(b)
	return nil
}

func (m *Membership) runAnnounce() {
	for {
		select {
		case <-m.announce:
			m.announceOwn()
		case f := <-m.farewell:
			// This must be the last announcement, because memberlist would drop it in
			// favor of a newer one.
			f.done <- m.gossip.UpdateNode(f.timeout)
			return
		case <-m.ctx.Done():
			return
		}
	}
}

// announceOwn broadcasts the metadata. A timeout is harmless, because the next full
// state exchange carries it too.
func (m *Membership) announceOwn() {
	if err := m.gossip.UpdateNode(m.cfg.ProbeInterval); err != nil {
		m.cfg.Logger.Debug("metadata is not announced yet", "error", err)
	}
}

func (m *Membership) runTell() {
	for {
		select {
		case <-m.table.wake:
			for _, event := range m.table.takeEvents() {
				if m.cfg.OnChange != nil {
					m.cfg.OnChange(event)
				}
			}
		case <-m.ctx.Done():
			return
		}
	}
}

// runJoin contacts every seed node that is not known to be alive, with backoff. It
// runs until Close, because after a long partition memberlist forgets the other side
// and would never reconnect.
//
// For a short time after startup, it also contacts live seed nodes, to work around
// memberlist issue 311. After a cluster restart, a delayed message can convince the
// other nodes that this node is dead. Joining again lets this node learn of that
// message and refute it.
func (m *Membership) runJoin() {
	retry := firstRetry
	for {
		settling := m.table.settling()
		if reached := m.join(settling); reached > 0 {
			retry = firstRetry
		}
		if settling {
			retry = min(retry, m.cfg.ProbeInterval)
		}
		select {
		case <-time.After(retry):
			retry = min(2*retry, longestRetry)
		case <-m.ctx.Done():
			return
		}
	}
}

// join contacts the seed nodes and returns how many responded. If its argument is
// false, it skips the nodes that are known to be alive.
func (m *Membership) join(all bool) (reached int) {
	var asks sync.WaitGroup
	seeds := m.cfg.Join
	if m.cfg.MoreSeeds != nil {
		seeds = slices.Concat(seeds, m.cfg.MoreSeeds())
	}
	answers := make([]bool, len(seeds))
	for i, peer := range seeds {
		if peer.Node == m.cfg.Node || !all && m.table.isAlive(peer.Node) {
			continue
		}
		asks.Go(func() {
			err := m.joinBy(peer)
			answers[i] = err == nil
			if err != nil && m.ctx.Err() == nil {
				m.cfg.Logger.Debug("a peer cannot be joined", "peer", peer.Node, "error", err)
			}
		})
	}
	asks.Wait()
	for _, ok := range answers {
		if ok {
			reached++
		}
	}
	return reached
}

// joinBy joins the cluster through one seed node. It resolves the host name itself, to
// avoid the DNS query of type ANY that memberlist would send over TCP.
func (m *Membership) joinBy(peer Peer) error {
	host, port, err := net.SplitHostPort(peer.Mesh)
	if err != nil {
		return fmt.Errorf("read mesh address: %w", err)
	}
	ips, err := m.cfg.LookupHost(m.ctx, host)
	for _, ip := range ips {
		_, failed := m.gossip.Join([]string{peer.Node + "/" + net.JoinHostPort(ip.Unmap().String(), port)})
		if failed == nil {
			return nil
		}
		err = errors.Join(err, failed)
	}
	return fmt.Errorf("join through %s: %w", host, err)
}

// Leave announces a planned shutdown and waits up to timeout for the broadcast. Call
// it once, before Close.
func (m *Membership) Leave(timeout time.Duration) error {
	if m.closing.Load() {
		return errLeft
	}
	err := m.update(func(own *meta) { own.Draining, own.Leaving, own.Leads = true, true, nil })
	if err != nil {
		return err
	}
	// First announce in the metadata that this shutdown is planned. memberlist does
	// not tell the other nodes' callbacks whether a node left or crashed.
	f := farewell{timeout: timeout / 2, done: make(chan error, 1)}
	select {
	case m.farewell <- f:
		err = <-f.done
	case <-m.ctx.Done():
		return errLeft
	}
	if err := errors.Join(err, m.gossip.Leave(timeout/2)); err != nil {
		return fmt.Errorf("leave: %w", err)
	}
	return nil
}

// Close stops gossiping, shuts down the transport and waits for about one probe
// interval. Without a prior Leave, the other nodes see a crash.
func (m *Membership) Close() error {
	if m.closing.Swap(true) {
		<-m.closed
		return nil
	}
	defer close(m.closed)
	m.cancel()
	slowest := time.Duration(m.gossip.GetHealthScore()+1) * m.cfg.ProbeInterval
	err := m.gossip.Shutdown()
	m.work.Wait()
	// memberlist's Shutdown does not wait for a running probe, so wait as long as a
	// probe can take.
	<-time.After(slowest)
	if err != nil {
		return fmt.Errorf("close membership: %w", err)
	}
	return nil
}
