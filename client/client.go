package client

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/transport"
)

// maxResponseBytes bounds one message of a node, a chunk of a journal included.
const maxResponseBytes = 16 << 20

// Client knows the nodes of a cluster and which of them is nearest. The mutex
// guards rank and served; everything else but the atomic fields is set at the start.
type Client struct {
	cfg   Config
	nodes []*node

	cancel context.CancelFunc
	work   sync.WaitGroup
	probe  chan struct{} // asks for a ranking now
	seated chan struct{} // the first player has played
	busy   chan struct{} // a stream may soon have no place for a request

	// typical is what answers take of late, in nanoseconds.
	typical atomic.Int64
	// used is when the last call began, in nanoseconds since 1970; playing is that of the
	// last one that came soon after another one.
	used, playing atomic.Int64
	// seat is a player's who has played: his token opens the standby's stream. nil before.
	seat atomic.Pointer[seat]

	mu   sync.Mutex
	rank *ranking
	// served is the node that answered a call last, if only with a refusal; -1 before.
	served int
}

// node is one node with its service clients. It is immutable.
type node struct {
	Node
	edgereelv1connect.PlayerServiceClient
	edgereelv1connect.OperatorServiceClient
	edgereelv1connect.AuditServiceClient
	edgereelv1connect.ClusterServiceClient
	edgereelv1connect.TrustServiceClient
	edgereelv1connect.UpgradeServiceClient
	edgereelv1connect.TelemetryServiceClient
	edgereelv1connect.StudioServiceClient

	index int
	lane  *lane // nil without play streams
	// goneAt is when a packet last found no process there, in nanoseconds since 1970.
	goneAt atomic.Int64

	// mu guards waiting and late. waiting are attempts under way here whose calls may go
	// on elsewhere.
	mu      sync.Mutex
	waiting map[*overlap]struct{}
	// late are attempts whose calls went on elsewhere, with what ends them.
	late map[*overlap]func()
}

// playerWallet and operatorWallet tell the two procedures named GetWallet apart.
func (n *node) playerWallet(ctx context.Context, request *edgereelv1.GetWalletRequest) (*edgereelv1.GetWalletResponse, error) {
	return n.PlayerServiceClient.GetWallet(ctx, request)
}

func (n *node) operatorWallet(ctx context.Context, request *edgereelv1.OperatorGetWalletRequest) (*edgereelv1.OperatorGetWalletResponse, error) {
	return n.OperatorServiceClient.GetWallet(ctx, request)
}

// New ranks the nodes and returns when the nearest one is known, or after
// Config.ProbeWait. No node needs to answer: calls try them all.
func New(ctx context.Context, cfg Config) (*Client, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("open client: %w", err)
	}
	c := &Client{cfg: cfg, probe: make(chan struct{}, 1), seated: make(chan struct{}, 1), busy: make(chan struct{}, 1), rank: newRanking(len(cfg.Nodes)), served: -1}
	doer := &http.Client{Transport: watcher{cfg.HTTP}, CheckRedirect: func(*http.Request, []*http.Request) error {
		return http.ErrUseLastResponse // a redirect could carry the token elsewhere
	}}
	c.used.Store(cfg.Now().UnixNano())
	buffers := &sync.Pool{New: func() any { return new(frameBuffer) }}
	for i, at := range cfg.Nodes {
		carried := &carrier{
			http: connecthttp.NewTransport(doer, "https://"+at.Address, connecthttp.WithReadMaxBytes(maxResponseBytes)),
			mode: cfg.Stream, leaving: func() { c.leaving(i) }, busy: func() { signal(c.busy) }, buffers: buffers,
		}
		if streams, ok := cfg.HTTP.(Streams); ok && cfg.Stream != StreamOff {
			carried.lane = newLane(at.Address, streams, cfg.Now)
			carried.lane.alone = cfg.Stream == StreamOnly
		}
		caller := connect.NewClient(carried)
		c.nodes = append(c.nodes, &node{
			Node: at, index: i, lane: carried.lane,
			PlayerServiceClient:    edgereelv1connect.NewPlayerServiceClient(caller),
			OperatorServiceClient:  edgereelv1connect.NewOperatorServiceClient(caller),
			AuditServiceClient:     edgereelv1connect.NewAuditServiceClient(caller),
			ClusterServiceClient:   edgereelv1connect.NewClusterServiceClient(caller),
			TrustServiceClient:     edgereelv1connect.NewTrustServiceClient(caller),
			UpgradeServiceClient:   edgereelv1connect.NewUpgradeServiceClient(caller),
			TelemetryServiceClient: edgereelv1connect.NewTelemetryServiceClient(caller),
			StudioServiceClient:    edgereelv1connect.NewStudioServiceClient(caller),
			waiting:                map[*overlap]struct{}{}, late: map[*overlap]func(){},
		})
		if carried.lane != nil {
			carried.lane.full = c.nodes[i]
			if cfg.Stream == StreamAuto {
				carried.lane.fullWait = fullWait
			}
		}
	}
	if greeter, ok := cfg.HTTP.(Greeter); ok && cfg.Stream != StreamOff {
		greeter.ProbeFor(transport.ALPNPlay)
	}
	if told, ok := cfg.HTTP.(Obituaries); ok {
		told.OnGone(c.gone)
	}
	background, cancel := context.WithCancel(context.Background())
	c.cancel = cancel
	first := make(chan struct{})
	c.work.Go(func() { c.watch(background, first) })
	wait := time.NewTimer(cfg.ProbeWait)
	defer wait.Stop()
	select {
	case <-first:
	case <-wait.C:
	case <-ctx.Done():
		return nil, errors.Join(fmt.Errorf("open client: %w", ctx.Err()), c.Close())
	}
	return c, nil
}

// Close ends the background work and all connections. Calls in flight end with
// the effect unknown.
func (c *Client) Close() error {
	c.cancel()
	c.work.Wait()
	for _, n := range c.nodes {
		if n.lane != nil {
			n.lane.close()
		}
	}
	return c.cfg.HTTP.Close()
}

// Nearest is the name of the node players are sent to, empty when none answered.
func (c *Client) Nearest() string {
	now := c.cfg.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.rank.preferred < 0 {
		return ""
	}
	return c.nodes[c.rank.order(now)[0]].Name
}

// NewKey makes an idempotency key or transaction id. Keep it until the call it
// is for has been answered.
func (c *Client) NewKey() (string, error) {
	var key [16]byte
	if _, err := io.ReadFull(c.cfg.Rand, key[:]); err != nil {
		return "", fmt.Errorf("make a key: %w", err)
	}
	return hex.EncodeToString(key[:]), nil
}

// restAfter is how long after the last call a client leaves the nodes alone: those of
// players who only left the table open would cost them more than playing ones.
const restAfter = time.Minute

// wake notes a call. The first one after a rest has the ranking looked after.
func (c *Client) wake(now time.Time) {
	switch pause := now.Sub(time.Unix(0, c.used.Swap(now.UnixNano()))); {
	case pause >= restAfter:
		c.ask()
	case pause < standbyFor:
		c.playing.Store(now.UnixNano())
	}
}

func (c *Client) rests() bool { return c.since(&c.used) >= restAfter }

// since is how long ago a moment was that is kept in nanoseconds since 1970.
func (c *Client) since(moment *atomic.Int64) time.Duration {
	return c.cfg.Now().Sub(time.Unix(0, moment.Load()))
}

// ask has the nodes ranked now.
func (c *Client) ask() { signal(c.probe) }

// signal leaves a token in a channel with room for one.
func signal(to chan struct{}) {
	select {
	case to <- struct{}{}:
	default: // there is one
	}
}

// watch ranks the nodes again and again, sooner while one of them is suspect or seen
// nearer for the first time, and tends the standby, but not while no calls are made.
func (c *Client) watch(ctx context.Context, first chan<- struct{}) {
	c.measure(ctx)
	close(first)
	ranking := time.NewTimer(c.pause())
	defer ranking.Stop()
	warming := time.NewTimer(max(c.cfg.WarmEvery, 0))
	defer warming.Stop()
	seated, opened, alone := c.seated, time.Time{}, false
	if c.cfg.WarmEvery < 0 {
		seated = nil
		warming.Stop()
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.probe:
			// Not at once: thousands may have met the same silence, and now ask another node.
			ranking.Reset(c.cfg.SuspectTime/4 + rand.N(c.cfg.SuspectTime)) //nolint:gosec // spreads probes, guards nothing
			continue
		case <-ranking.C:
			if !c.rests() {
				c.measure(ctx)
			}
		case <-seated:
			seated = nil
			warming.Reset(c.firstWarm())
			continue
		case <-c.busy:
			if now := c.cfg.Now(); now.Sub(opened) >= c.cfg.SuspectTime {
				opened = now
				c.openHTTP(ctx)
			}
			continue
		case <-warming.C:
			var next time.Duration
			alone, next = c.tend(ctx, alone)
			warming.Reset(next)
			continue
		}
		ranking.Reset(c.pause())
	}
}

// pause spreads the probes of many clients, so that they do not all measure
// each other's probes.
func (c *Client) pause() time.Duration {
	c.mu.Lock()
	soon := c.rank.challenger >= 0 || slices.ContainsFunc(c.rank.standing, func(s standing) bool { return s.doubted })
	c.mu.Unlock()
	base := c.cfg.ProbeEvery
	if soon {
		base = c.cfg.SuspectTime
	}
	return base - base/10 + rand.N(base/5+1) //nolint:gosec // spreads probes, guards nothing
}

// measure probes every node whose round trip is not known, all nodes at once: three
// times for a ranking, once where only silent ones are asked whether they are there.
func (c *Client) measure(ctx context.Context) {
	c.mu.Lock()
	known := c.rank.known(c.cfg.Now(), c.cfg.ProbeEvery*4/5)
	before, doubted := slices.Clone(c.rank.rtt), make([]bool, len(known))
	for i, s := range c.rank.standing {
		doubted[i] = s.doubted
	}
	c.mu.Unlock()
	tries := 3
	if slices.Max(known) > 0 {
		tries = 1
	}
	rtt, unsure := slices.Clone(known), make([]bool, len(known))
	var probes sync.WaitGroup
	for i, n := range c.nodes {
		if doubted[i] && n.lane != nil {
			if rtt[i], unsure[i] = n.lane.there(); rtt[i] == 0 && unsure[i] {
				rtt[i] = before[i]
				continue // its line will tell, and a handshake would cost it more than the answer
			}
			unsure[i] = false
		}
		if rtt[i] == 0 {
			probes.Go(func() { rtt[i] = c.nearest(ctx, n, tries) })
		}
	}
	probes.Wait()
	if ctx.Err() != nil {
		return
	}
	now := c.cfg.Now()
	c.mu.Lock()
	for i := range rtt {
		if known[i] == 0 && !unsure[i] { // the others were not asked
			c.rank.standing[i].probed(rtt[i] > 0, now, c.cfg.SuspectTime)
		}
	}
	c.rank.measured(rtt)
	c.mu.Unlock()
}

// nearest is the best of some handshakes, 0 if the first one fails.
func (c *Client) nearest(ctx context.Context, n *node, tries int) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.ProbeWait)
	defer cancel()
	var best time.Duration
	for range tries {
		rtt, err := c.cfg.HTTP.Probe(ctx, n.Address)
		if err != nil {
			c.cfg.Logger.Debug("node did not answer a probe", "node", n.Name, "error", err)
			break
		}
		if best == 0 || rtt < best {
			best = max(rtt, 1)
		}
	}
	return best
}

func (c *Client) order() []int {
	now := c.cfg.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rank.order(now)
}

// roundTrip is the node's last measured one, 0 when it did not answer. struck says
// that it left its last call to another node.
func (c *Client) roundTrip(n *node) (rtt time.Duration, struck bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rank.rtt[n.index], c.rank.standing[n.index].strikes > 0
}

// suspect moves a silent node to the end of the order until a probe has found out
// whether it is there.
func (c *Client) suspect(n *node) {
	now := c.cfg.Now()
	c.mu.Lock()
	ask := c.rank.standing[n.index].doubt(now, c.cfg.SuspectTime)
	c.mu.Unlock()
	if ask {
		c.ask()
	}
}

// leaving makes a node that stops the last choice for a while, whatever it
// still answers.
func (c *Client) leaving(node int) {
	until := c.cfg.Now().Add(awayFor)
	c.mu.Lock()
	c.rank.standing[node].leavingUntil = until
	c.mu.Unlock()
}

// took learns from an answer. Of two callers at once one may not be heard.
func (c *Client) took(d time.Duration) {
	before := c.typical.Load()
	c.typical.Store(before + (int64(d)-before)/16)
}

// answered notes the node that is in use.
func (c *Client) answered(by *node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.served = by.index
}

// decided takes in which node answered a call and which ones had left it.
func (c *Client) decided(by *node, late bool, left []int) {
	now := c.cfg.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rank.decided(by.index, late, left, now, c.cfg.SuspectTime)
}

// refused takes in which node knew that a call is refused and which ones had left it.
// That node may do so by itself, so it is no more trusted than before.
func (c *Client) refused(by *node, left []int) {
	now := c.cfg.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rank.blame(by.index, left, now, c.cfg.SuspectTime)
}

// gone lets all that wait for a node ask another one, too.
func (c *Client) gone(address string) {
	for _, n := range c.nodes {
		if n.Address == address {
			n.goneAt.Store(c.cfg.Now().UnixNano())
			n.hurry()
		}
	}
}

// choose gives the node a call begins with; leads is nil where nobody knows who leads
// the caller's shard.
func (c *Client) choose(leads *node) *node {
	leader := -1
	if leads != nil {
		leader = leads.index
	}
	now := c.cfg.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[c.rank.choose(leader, now, c.cfg.SuspectTime)]
}

// named gives one of the client's nodes, nil where it does not know the name.
func (c *Client) named(name string) *node {
	if i := slices.IndexFunc(c.nodes, func(n *node) bool { return n.Name == name }); i >= 0 {
		return c.nodes[i]
	}
	return nil
}
