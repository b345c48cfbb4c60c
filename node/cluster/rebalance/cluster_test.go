package rebalance_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet"
)

func TestMain(m *testing.M) { os.Exit(tier.InMemory(m).Run()) }

// cluster is whole nodes on a simulated network, in virtual time. A node's region is the
// first two letters of its name.
type cluster struct {
	*testing.T
	games     []games.Game // built in; the default is none
	telemetry map[string]*telemetry.Telemetry

	network *simnet.Network
	made    *provision.Cluster
	configs map[string]config.Config
	nodes   map[string]*node.Node
	client  *client.Client
	token   string
	// disksLow leaves the nodes too little space to fetch journal segments.
	disksLow atomic.Bool
	// free maps a data directory to its free bytes, if they differ from the others'.
	free sync.Map
	// behind is the duration by which the nodes' clocks are in the past.
	behind atomic.Int64
}

func (c *cluster) now() time.Time { return time.Now().Add(-time.Duration(c.behind.Load())) }

// run founds a cluster on eu1, us1 and ap1, and passes it to a test.
func run(t *testing.T, shards int, test func(*cluster)) {
	t.Helper()
	runBehind(t, shards, 0, test)
}

// runBehind is like run, for a cluster that starts in the past. Its credentials last beyond today.
func runBehind(t *testing.T, shards int, behind time.Duration, test func(*cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{T: t, configs: map[string]config.Config{}, nodes: map[string]*node.Node{}, telemetry: map[string]*telemetry.Telemetry{}}
		c.behind.Store(int64(behind))
		c.network = nodes.NewNetwork(t, rand.New(rand.NewPCG(1, 1)))
		defer func() { c.stop(slices.Collect(maps.Keys(c.nodes))...) }()
		c.found(shards, "eu1", "us1", "ap1")
		defer func() { c.must(c.client.Close()) }()
		test(c)
	})
}

func (c *cluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// patience is how the tests wait for the cluster.
var patience = poll.Schedule{Limit: 2 * time.Minute, Interval: 100 * time.Millisecond}

func (c *cluster) address(name string) string {
	return netip.AddrPortFrom(c.network.AddHost(name), nodes.Port).String()
}

func (c *cluster) found(shards int, names ...string) {
	plan, reach := provision.Plan{Cluster: "test", Shards: shards, SlotsPerShard: 2, Apart: true}, client.Config{}
	for _, name := range names {
		at := c.address(name)
		reach.Nodes = append(reach.Nodes, client.Node{Name: name, Region: name[:2], Address: at})
		plan.Nodes = append(plan.Nodes, provision.Node{Peer: config.Peer{Node: name, Region: name[:2], Mesh: at, Public: at}, Config: config.Config{
			Addresses: config.Addresses{Public: at, Admin: provision.Loopback + ":9"}, Operators: []config.Operator{{ID: "acme", Jurisdiction: "test"}},
			// With short logs, a new replica needs a snapshot and the journal's segments.
			Raft: config.Raft{HeartbeatMS: 1000, SnapshotEntries: 30, SnapshotCheckMS: 1000, TrailingEntries: 20},
		}})
	}
	var err error
	c.made, err = provision.Prepare(provision.Folder(c.TempDir()), plan, c.now())
	c.must(err)
	behind := time.Duration(c.behind.Load())
	for _, name := range names {
		if behind > 0 {
			c.must(c.made.Certify(name, c.now(), 10*behind))
		}
		c.configs[name], err = config.LoadWith(c.made.Config(name), nil)
		c.must(err)
	}
	c.start(names...)
	nodes.AwaitReady(c.T, slices.Collect(maps.Values(c.nodes))...)
	issuer, err := c.made.Tokens()
	c.must(err)
	issuer.Now = c.now
	c.token, err = issuer.Operator("acme", gateway.AllRoles(), behind+time.Hour)
	c.must(err)
	reach.HTTP, err = transport.NewHTTPClient(transport.HTTPConfig{
		Roots: c.made.Roots(), LookupHost: c.network.LookupHost,
		PacketConn: func() (net.PacketConn, error) { return c.network.ListenPacket("client", 0) },
		DialTCP:    func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED },
	})
	c.must(err)
	c.client, err = client.New(c.Context(), reach)
	c.must(err)
}

func (c *cluster) start(names ...string) {
	launcher := nodes.Launcher{Network: c.network, Options: func(opts *node.Options) {
		opts.Games, opts.SegmentRecords, opts.FreeBytes = append([]games.Game{}, c.games...), 16, c.freeBytes
		opts.Now, opts.KeyFileKeys = c.now, keyFileKeys
	}}
	for _, name := range names {
		c.network.Up(name)
		n := launcher.Start(c.T, c.configs[name])[0]
		c.nodes[name], c.telemetry[name] = n.Node, n.Telemetry
	}
}

func (c *cluster) freeBytes(dir string) (free, size uint64, err error) {
	if own, ok := c.free.Load(dir); ok {
		return own.(uint64), 100 << 30, nil
	}
	if c.disksLow.Load() {
		return 3 << 29, 100 << 30, nil
	}
	return 50 << 30, 100 << 30, nil
}

// stop cuts nodes off without warning, and closes them.
func (c *cluster) stop(names ...string) {
	for _, name := range names {
		c.network.Down(name)
	}
	for _, name := range names {
		n := c.nodes[name]
		if err := errors.Join(n.Err(), n.Close()); err != nil && !errors.Is(err, transport.ErrRevoked) {
			c.Errorf("%s: %v", name, err)
		}
		delete(c.nodes, name)
	}
}

// admin calls a founder that is running.
func (c *cluster) admin() *client.NodeCaller { return c.as(c.token) }

func (c *cluster) as(token string) *client.NodeCaller {
	name := "ap1"
	if c.nodes[name] == nil {
		name = "us1"
	}
	caller, err := c.client.Node(name, token)
	c.must(err)
	return caller
}

// call repeats an administrator's call until it succeeds.
func call[Req, Res any](c *cluster, method func(*client.NodeCaller, context.Context, Req) (Res, error), req Req) (res Res) {
	c.Helper()
	patience.NoError(c.T, fmt.Sprintf("%T", req), func() (err error) {
		res, err = method(c.admin(), c.Context(), req)
		return err
	})
	return res
}

// join invites voters with empty disks, starts them and waits until they are admitted.
func (c *cluster) join(replaces string, names ...string) {
	c.Helper()
	for _, name := range names {
		invited := call(c, (*client.NodeCaller).Invite, &edgereelv1.InviteRequest{
			Invitation: &edgereelv1.Invitation{Node: name, Region: name[:2], Role: "voter", Address: c.address(name), Replaces: replaces},
			TtlSeconds: 600, Empty: replaces == "", Person: "sre",
		})
		host := keystore.Host{Folder: filepath.Join(c.TempDir(), name), Cluster: "test", Node: name, LastIndex: rebuild.LastIndex}
		patience.NoError(c.T, "join "+name, func() error {
			_, err := host.Join(func(req *edgereelv1.JoinRequest) (*edgereelv1.JoinResponse, error) {
				return c.as(invited.GetToken()).Join(c.Context(), req)
			})
			return err
		})
		var err error
		c.configs[name], err = config.LoadWith(host.Config(), nil)
		c.must(err)
		c.start(name)
	}
	patience.NoError(c.T, "the admission", func() error {
		if open := call(c, (*client.NodeCaller).GetTrust, &edgereelv1.GetTrustRequest{}).GetInvitations(); len(open) > 0 {
			return fmt.Errorf("still invited: %v", open)
		}
		return nil
	})
}

func (c *cluster) placement() *edgereelv1.GetPlacementResponse {
	return call(c, (*client.NodeCaller).GetPlacement, &edgereelv1.GetPlacementRequest{})
}

// rebalance starts a plan, and returns it.
func (c *cluster) rebalance(goal *edgereelv1.RebalanceGoal) *edgereelv1.PlanRebalanceResponse {
	c.Helper()
	plan := call(c, (*client.NodeCaller).PlanRebalance, &edgereelv1.PlanRebalanceRequest{Goal: goal})
	for range 2 { // a retry changes nothing
		call(c, (*client.NodeCaller).Rebalance, &edgereelv1.RebalanceRequest{Goal: goal, PlanId: plan.GetPlanId(), Person: "sre"})
	}
	return plan
}

// settle waits until the plan has ended, and Raft, the leaders, the routes and the disks all
// agree with the placement. It returns the number of shards on each node that has some.
func (c *cluster) settle() (held map[string]int) {
	c.Helper()
	patience.NoError(c.T, "the end of the plan", func() error {
		now := c.placement()
		if done := int(now.GetMovesDone()); done < len(now.GetMoves()) {
			return fmt.Errorf("%v waits: %s", now.GetMoves()[done], now.GetWaitingFor())
		}
		held = map[string]int{}
		for name, n := range c.nodes {
			for _, s := range now.GetPlacement().GetShards() {
				g := n.Group(s.GetShard())
				if (g != nil) != slices.Contains(s.GetVoters(), name) {
					return fmt.Errorf("%s has a replica: %t, but the placement is %v", name, g != nil, s)
				}
				if g == nil {
					continue
				}
				held[name]++
				if leader := g.Leader(); !onePerRegion(g.Voters(), s.GetVoters()) || leader == "" || leader[:2] != s.GetHomeRegion() {
					return fmt.Errorf("%s has the voters %v and the leader %q, but the placement is %v", name, g.Voters(), leader, s)
				}
			}
			if journals, _ := os.ReadDir(filepath.Join(c.configs[name].Data, "journal")); len(journals) != held[name] {
				return fmt.Errorf("%s has the journals %v for %d shards", name, journals, held[name])
			}
			status, err := n.Status(c.Context(), &edgereelv1.StatusRequest{})
			c.must(err)
			// A follower of the registry learns of the last move a little later than its leader.
			for _, known := range status.GetShards() {
				for _, s := range now.GetPlacement().GetShards() {
					if known.GetShard() == s.GetShard() && known.GetHomeRegion() != s.GetHomeRegion() {
						return fmt.Errorf("%s has the home %q, but the placement is %v", name, known.GetHomeRegion(), s)
					}
				}
			}
			if voters := status.GetRegistry().GetVoters(); !onePerRegion(voters, now.GetPlacement().GetRegistryVoters()) {
				return fmt.Errorf("%s has the registry voters %v, but the placement is %v", name, voters, now.GetPlacement())
			}
		}
		return nil
	})
	return held
}

// onePerRegion reports whether two lists have the same three voters, in three regions.
func onePerRegion(a, b []string) bool {
	a, b = slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b))
	return slices.Equal(a, b) && len(a) == 3 && a[0][:2] != a[1][:2] && a[1][:2] != a[2][:2]
}

func (c *cluster) wantHeld(want map[string]int) {
	c.Helper()
	if held := c.settle(); !maps.Equal(held, want) {
		c.Fatalf("the nodes hold %v shards, want %v", held, want)
	}
}

func (c *cluster) openWallet(player, home string) (id string) {
	c.Helper()
	patience.NoError(c.T, "open a wallet", func() error {
		res, err := c.client.Operator(c.token).OpenWallet(c.Context(), &edgereelv1.OpenWalletRequest{Player: player, Currency: "EUR", HomeRegion: home})
		id = res.GetWallet().GetWallet()
		return err
	})
	return id
}

// pay keeps depositing one cent into a new wallet, retrying each deposit until it is
// acknowledged. The returned function stops that, and checks the balance and the history.
func (c *cluster) pay(home string) (check func()) {
	wallet, operator := c.openWallet("payer-"+home, home), c.client.Operator(c.token)
	deposit := func(n int64) error {
		_, err := operator.Deposit(c.Context(), &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: fmt.Sprint(home, n), AmountMinor: 1, Currency: "EUR"})
		if failed, ok := errors.AsType[*client.Error](err); ok && failed.Effect == client.NotApplied && failed.Code != client.CodeNoNode {
			c.Errorf("deposit %d: %v", n, err)
		}
		return err
	}
	var paid int64
	for ; paid < 60; paid++ {
		c.must(deposit(paid))
	}
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for {
			select {
			case <-stop:
				return
			case <-time.After(200 * time.Millisecond):
			}
			if deposit(paid) == nil {
				paid++
			}
		}
	}()
	return func() {
		close(stop)
		if <-stopped; c.Failed() {
			return
		}
		c.must(errors.Join(deposit(paid), deposit(0)))
		res, err := operator.GetWallet(c.Context(), wallet, false)
		c.must(err)
		if got := res.GetWallet().GetBalanceMinor(); got != paid+1 {
			c.Errorf("the balance is %d after %d deposits", got, paid+1)
		}
		for name, n := range c.nodes {
			if j := n.Journal(res.GetPosition().GetShard()); j != nil && len(j.Unavailable()) > 0 {
				c.Errorf("%s lacks the sequences %s", name, j.Unavailable())
			}
		}
	}
}
