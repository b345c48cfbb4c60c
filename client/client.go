package client

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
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

// maxResponseBytes limits the size of a response message, including journal chunks.
const maxResponseBytes = 16 << 20

// Client connects to the nodes of a cluster and tracks which is nearest. It is safe
// for concurrent use. The mutex guards the fields below it. All other fields are atomic or
// immutable.
type Client struct {
	cfg   Config
	nodes []*node

	cancel      context.CancelFunc
	work        sync.WaitGroup
	probe       chan struct{} // requests a new ranking
	playerKnown chan struct{} // signals that a player token is available
	busy        chan struct{} // signals that a stream is nearly full

	events sync.Pool // of *events
	// closed is set by Close, after which calls do not retry.
	closed atomic.Bool
	// typical is the moving average of response latency, in nanoseconds. sampled is when it
	// was last updated, in Unix nanoseconds.
	typical, sampled atomic.Int64
	// used is when the last call or attempt began. playing is when a call last began
	// less than standbyFor after the previous one, which indicates continuous play.
	// Both are in Unix nanoseconds.
	used, playing atomic.Int64
	// playerAuth holds the credentials of an active player. They are used to open a
	// stream to each standby, ready for a failover. playerAuth is nil until a player
	// has played.
	playerAuth atomic.Pointer[playerAuth]

	mu   sync.Mutex
	rank *ranking
	// served is the index of the last node that returned a result or a rejection, or
	// -1.
	served int
	// leaders maps slots to the nodes that last committed an operator's calls about their wallets.
	leaders map[int]*node
	// aliases maps the names in redirects to the nodes that then served the call, if the caller has
	// given its nodes other names.
	aliases map[string]*node
}

// node holds the service clients and in-flight attempts for one node.
type node struct {
	Node
	edgereelv1connect.PlayerServiceClient
	edgereelv1connect.LaunchServiceClient
	edgereelv1connect.RoundLinkServiceClient
	edgereelv1connect.OperatorServiceClient
	edgereelv1connect.ProtectionServiceClient
	edgereelv1connect.BrandServiceClient
	edgereelv1connect.OutboxServiceClient
	edgereelv1connect.AccessServiceClient
	edgereelv1connect.AuditServiceClient
	edgereelv1connect.PromotionServiceClient
	edgereelv1connect.BackupServiceClient
	edgereelv1connect.HistoryServiceClient
	edgereelv1connect.PlacementServiceClient
	edgereelv1connect.FeedServiceClient
	edgereelv1connect.ClusterServiceClient
	edgereelv1connect.TrustServiceClient
	edgereelv1connect.TrafficServiceClient
	edgereelv1connect.ProfilingServiceClient
	edgereelv1connect.StaffServiceClient
	edgereelv1connect.UpgradeServiceClient
	edgereelv1connect.TelemetryServiceClient
	edgereelv1connect.ReportServiceClient
	edgereelv1connect.WebhookServiceClient
	edgereelv1connect.StudioServiceClient
	lobby edgereelv1connect.LobbyServiceClient

	index int
	lane  *lane // nil without play streams
	// rtt is the last known round-trip time, which outlasts a failed probe. Only measure uses it.
	rtt time.Duration
	// goneAt is when the node's port was last reported unreachable, in Unix
	// nanoseconds.
	goneAt atomic.Int64

	// warming is set while a request keeps the standby connection open.
	warming atomic.Bool

	// mu guards gone and late. gone is closed and replaced when the node's port is reported
	// unreachable. late holds the overdue attempts on this node.
	mu   sync.Mutex
	gone chan struct{}
	late map[*flight]struct{}
}

// playerWallet calls the player service's GetWallet. The method cannot be called on n
// directly, because the embedded operator service also has a GetWallet.
func (n *node) playerWallet(ctx context.Context, request *edgereelv1.GetWalletRequest) (*edgereelv1.GetWalletResponse, error) {
	return n.PlayerServiceClient.GetWallet(ctx, request)
}

func (n *node) operatorWallet(ctx context.Context, request *edgereelv1.OperatorGetWalletRequest) (*edgereelv1.OperatorGetWalletResponse, error) {
	return n.OperatorServiceClient.GetWallet(ctx, request)
}

// New returns a client once the nodes have been ranked by latency, or after
// Config.ProbeWait. It succeeds even if no node responds, because calls try every
// node.
func New(ctx context.Context, cfg Config) (*Client, error) {
	cfg, err := cfg.withDefaults(ctx)
	if err != nil {
		return nil, fmt.Errorf("open client: %w", err)
	}
	c := &Client{cfg: cfg, probe: make(chan struct{}, 1), playerKnown: make(chan struct{}, 1), busy: make(chan struct{}, 1), rank: newRanking(len(cfg.Nodes)), served: -1}
	c.events.New = newEvents
	doer := &http.Client{Transport: watcher{cfg.HTTP}, CheckRedirect: func(*http.Request, []*http.Request) error {
		return http.ErrUseLastResponse // a redirect could carry the token elsewhere
	}}
	c.used.Store(cfg.Now().UnixNano())
	buffers := &sync.Pool{New: func() any { return new(frameBuffer) }}
	udp := &udpCheck{turn: make(chan struct{}, 1)}
	udp.fallback, _ = cfg.HTTP.(fallback)
	for i, at := range cfg.Nodes {
		c.rank.regions[i] = at.Region
		carried := &carrier{
			http: connecthttp.NewTransport(doer, "https://"+at.Address, connecthttp.WithReadMaxBytes(maxResponseBytes), connecthttp.WithConditionalOptions(feedOptions)),
			mode: cfg.Stream, leaving: func() { c.leaving(i) }, busy: func() { signal(c.busy) }, buffers: buffers,
		}
		if streams, ok := cfg.HTTP.(Streams); ok && cfg.Stream != StreamOff {
			carried.lane = newLane(at.Address, streams, cfg.Now)
		}
		caller := connect.NewClient(signer{carried, cfg.SigningKey, cfg.Now})
		c.nodes = append(c.nodes, &node{
			Node: at, index: i, lane: carried.lane, lobby: edgereelv1connect.NewLobbyServiceClient(caller),
			PlayerServiceClient:     edgereelv1connect.NewPlayerServiceClient(caller),
			LaunchServiceClient:     edgereelv1connect.NewLaunchServiceClient(caller),
			RoundLinkServiceClient:  edgereelv1connect.NewRoundLinkServiceClient(caller),
			OperatorServiceClient:   edgereelv1connect.NewOperatorServiceClient(caller),
			ProtectionServiceClient: edgereelv1connect.NewProtectionServiceClient(caller),
			BrandServiceClient:      edgereelv1connect.NewBrandServiceClient(caller),
			OutboxServiceClient:     edgereelv1connect.NewOutboxServiceClient(caller),
			AccessServiceClient:     edgereelv1connect.NewAccessServiceClient(caller),
			AuditServiceClient:      edgereelv1connect.NewAuditServiceClient(caller),
			PromotionServiceClient:  edgereelv1connect.NewPromotionServiceClient(caller),
			BackupServiceClient:     edgereelv1connect.NewBackupServiceClient(caller),
			PlacementServiceClient:  edgereelv1connect.NewPlacementServiceClient(caller),
			HistoryServiceClient:    edgereelv1connect.NewHistoryServiceClient(caller),
			FeedServiceClient:       edgereelv1connect.NewFeedServiceClient(caller),
			ClusterServiceClient:    edgereelv1connect.NewClusterServiceClient(caller),
			TrustServiceClient:      edgereelv1connect.NewTrustServiceClient(caller),
			TrafficServiceClient:    edgereelv1connect.NewTrafficServiceClient(caller),
			ProfilingServiceClient:  edgereelv1connect.NewProfilingServiceClient(caller),
			StaffServiceClient:      edgereelv1connect.NewStaffServiceClient(caller),
			UpgradeServiceClient:    edgereelv1connect.NewUpgradeServiceClient(caller),
			TelemetryServiceClient:  edgereelv1connect.NewTelemetryServiceClient(caller),
			ReportServiceClient:     edgereelv1connect.NewReportServiceClient(caller),
			WebhookServiceClient:    edgereelv1connect.NewWebhookServiceClient(caller),
			StudioServiceClient:     edgereelv1connect.NewStudioServiceClient(caller),
			gone:                    make(chan struct{}), late: map[*flight]struct{}{},
		})
		if carried.lane != nil {
			carried.lane.full = c.nodes[i]
			if cfg.Stream == StreamAuto {
				carried.lane.fullWait, carried.lane.udp = fullWait, udp
				udp.lanes = append(udp.lanes, carried.lane)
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

// Close stops the background work and closes all connections. Calls in flight fail
// with the effect unknown.
func (c *Client) Close() error {
	c.closed.Store(true)
	c.cancel()
	c.work.Wait()
	for _, n := range c.nodes {
		if n.lane != nil {
			n.lane.close()
		}
	}
	return c.cfg.HTTP.Close()
}

// Nearest returns the name of the node that players are sent to, or "" if no node has
// responded.
func (c *Client) Nearest() string {
	now := c.cfg.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.rank.preferred < 0 {
		return ""
	}
	return c.nodes[c.rank.order(now)[0]].Name
}

// NewKey returns a random idempotency key or transaction ID. Keep it until the outcome
// of its call is known.
func (c *Client) NewKey() (string, error) {
	var key [16]byte
	if _, err := io.ReadFull(c.cfg.Rand, key[:]); err != nil {
		return "", fmt.Errorf("generate an idempotency key: %w", err)
	}
	return hex.EncodeToString(key[:]), nil
}

func (c *Client) order() []int {
	now := c.cfg.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rank.order(now)
}

// failoverOrder is like order. After a node was silent, it puts the healthy nodes that need no
// handshake first.
func (c *Client) failoverOrder(afterSilence bool) []int {
	order := c.order()
	if !afterSilence {
		return order
	}
	var ready, rest []int
	for _, i := range order {
		if c.nodes[i].lane.connected() && !c.avoids(i) {
			ready = append(ready, i)
		} else {
			rest = append(rest, i)
		}
	}
	return append(ready, rest...)
}

func (c *Client) avoids(node int) bool {
	now := c.cfg.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rank.avoided(node, now)
}

// substitute returns the best node that still acknowledges packets, if n is unresponsive and does
// not. Otherwise it returns nil. During an election every node is late, so only the packets tell
// the lost node from those that wait for it.
func (c *Client) substitute(n *node) *node {
	if n.lane == nil || !c.doubts(n.index) || n.lane.usesHTTP() || n.lane.acknowledges(c.cfg.AttemptTimeout) {
		return nil
	}
	for _, i := range c.order() {
		if c.nodes[i].lane.acknowledges(c.cfg.AttemptTimeout) {
			return c.nodes[i]
		}
	}
	return nil
}

// roundTrip returns the node's last measured round-trip time, or 0 if it did not
// respond. struck reports whether its last call had to fail over.
func (c *Client) roundTrip(n *node) (rtt time.Duration, struck bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rank.rtt[n.index], c.rank.health[n.index].strikes > 0
}

// suspect moves an unresponsive node to the end of the order until a probe shows
// whether it is up.
func (c *Client) suspect(n *node) {
	now := c.cfg.Now()
	c.mu.Lock()
	ask := c.rank.health[n.index].doubt(now, c.cfg.SuspectTime)
	c.mu.Unlock()
	if ask {
		c.ask()
	}
}

// leaving makes a draining node the last choice for a while, even if it still
// responds.
func (c *Client) leaving(node int) {
	until := c.cfg.Now().Add(awayFor)
	c.mu.Lock()
	c.rank.health[node].leavingUntil = until
	c.mu.Unlock()
}

// latencyMemory is how soon faster responses replace the average latency. A lone player makes
// few calls, and a slow moment must not delay their failovers for minutes.
const latencyMemory = 3 * time.Second

// took records the latency of a response from n. A concurrent update may be lost, which is harmless.
func (c *Client) took(n *node, began time.Time, streamed bool) {
	now, weight := c.cfg.Now(), 1.0/16
	latency, typical := now.Sub(began), time.Duration(c.typical.Load())
	if age := now.UnixNano() - c.sampled.Swap(now.UnixNano()); latency < typical {
		weight = min(max(weight, float64(age)/float64(latencyMemory)), 1)
	}
	c.typical.Store(int64(typical) + int64(weight*float64(latency-typical)))
	if streamed {
		c.bound(n, latency)
	}
}

// bound corrects a round-trip time that was measured at a busy moment: n has just responded sooner.
func (c *Client) bound(n *node, latency time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if latency > 0 && latency < c.rank.rtt[n.index] {
		c.rank.rtt[n.index] = latency
		c.rank.sort()
	}
}

// answered records the node that is in use.
func (c *Client) answered(by *node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.served = by.index
}

// decided updates node health after a successful call. by is the node that responded,
// and left lists the nodes that the call gave up on.
func (c *Client) decided(by *node, late bool, left []int) {
	now := c.cfg.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rank.decided(by.index, late, left, now, c.cfg.SuspectTime)
}

// refused updates node health after a rejected call. by is the node that rejected it,
// and left lists the nodes that the call gave up on earlier, which are penalized. The
// rejecting node gets no credit, because even a node that is cut off from the cluster
// can reject a call.
func (c *Client) refused(by *node, left []int) {
	now := c.cfg.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rank.blame(by.index, left, now, c.cfg.SuspectTime)
}

// gone marks the node at address as down. All calls that are waiting for that node
// immediately try another node in parallel.
func (c *Client) gone(address string) {
	for _, n := range c.nodes {
		if n.Address == address {
			n.goneAt.Store(c.cfg.Now().UnixNano())
			n.hurry()
			if n.lane != nil {
				n.lane.unreachable()
			}
		}
	}
}

// choose returns the node on which a call starts. leads is the leader of the caller's
// shard, or nil if unknown.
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

// named returns the node with the given name, or nil.
func (c *Client) named(name string) *node {
	if i := slices.IndexFunc(c.nodes, func(n *node) bool { return n.Name == name }); i >= 0 {
		return c.nodes[i]
	}
	return nil
}
