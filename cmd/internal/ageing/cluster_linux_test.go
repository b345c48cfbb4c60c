package ageing_test

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet"
)

const (
	game  = "comet-spins"
	shard = 1
	year  = 365 * 24 * time.Hour
	// remoteDir holds the archive and the backup.
	remoteDir = "remote"
)

// founders are the first voters. A node's region is the first two letters of its name.
var founders = []string{"eu1", "us1", "ap1"}

// cluster is whole nodes with one shard, on a simulated network.
type cluster struct {
	*testing.T

	root           string
	segmentRecords uint32
	network        *simnet.Network
	sent           atomic.Int64
	configs        map[string]config.Config
	nodes          map[string]*nodes.Node

	// opened counts the opens of the last measurement by directory, to explain a failure.
	opened map[string]int

	roots  *x509.CertPool
	token  string
	client *client.Client
}

func (c *cluster) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

// patience is how the tests wait for the cluster.
var patience = poll.Schedule{Limit: 5 * time.Minute, Interval: 100 * time.Millisecond}

func (c *cluster) path(elements ...string) string {
	return filepath.Join(append([]string{c.root}, elements...)...)
}

func (c *cluster) address(name string) string {
	return netip.AddrPortFrom(c.network.AddHost(name), nodes.Port).String()
}

// writePlan returns the path of a plan for the founders.
func (c *cluster) writePlan(id, more string) string {
	plan := fmt.Sprintf("cluster: %s\n%soperators: [{id: acme, jurisdiction: MT}]\nnodes:\n", id, more)
	for _, name := range founders {
		plan += fmt.Sprintf("  - {node: %s, region: %s, address: %q}\n", name, name[:2], c.address(name))
	}
	c.must(os.WriteFile(c.path("plan.yaml"), []byte(plan), 0o600))
	return c.path("plan.yaml")
}

// found creates and starts a cluster with an archive and a backup.
func found(t *testing.T, segmentRecords uint32) *cluster {
	t.Helper()
	c := &cluster{
		T: t, root: t.TempDir(), segmentRecords: segmentRecords, network: nodes.NewNetwork(t, rand.New(rand.NewPCG(1, 1))),
		configs: map[string]config.Config{}, nodes: map[string]*nodes.Node{},
	}
	c.must(errors.Join(os.MkdirAll(c.path(remoteDir, "archive"), 0o700), os.Mkdir(c.path(remoteDir, "backup"), 0o700)))
	recipient, err := backup.NewIdentity(c.path("key.txt"))
	c.must(err)
	plan := provision.Plan{Cluster: "prod", Shards: 1, SlotsPerShard: 2, Apart: true}
	for _, name := range founders {
		at := c.address(name)
		cfg := config.Config{
			Addresses: config.Addresses{Public: at, Admin: provision.Loopback + ":9"}, Operators: []config.Operator{{ID: "acme", Jurisdiction: "MT"}},
			Raft: config.Raft{HeartbeatMS: 1000, SnapshotEntries: 100, SnapshotCheckMS: 5000, TrailingEntries: 20},
		}
		cfg.Backup.Target.URL, cfg.Backup.Recipients = c.path(remoteDir, "backup"), []string{recipient}
		cfg.Storage.Archive = config.Archive{Target: config.Target{URL: c.path(remoteDir, "archive")}, AfterHours: 720}
		plan.Nodes = append(plan.Nodes, provision.Node{Peer: config.Peer{Node: name, Region: name[:2], Mesh: at, Public: at}, Config: cfg})
	}
	made, err := provision.Prepare(provision.Folder(c.path("prod")), plan, time.Now())
	c.must(err)
	for _, name := range founders {
		c.must(made.Certify(name, time.Now(), year))
		c.load(made.Config(name))
	}
	issuer, err := made.Tokens()
	c.must(err)
	c.token, err = issuer.Operator("acme", gateway.AllRoles(), year)
	c.must(err)
	c.roots = made.Roots()
	c.startAll(founders)
	return c
}

// load reads a node's configuration. It gives the scrubs their smallest budget, because they read
// all history by design, and a real cluster's pass takes far longer than any action.
func (c *cluster) load(path string) {
	cfg, err := config.LoadWith(path, nil)
	c.must(err)
	cfg.Storage.ScrubBytesPerSecond = 1 << 16
	c.configs[cfg.Node] = cfg
}

func (c *cluster) start(names ...string) {
	launcher := nodes.Launcher{Network: c.network, Options: func(opts *node.Options) {
		opts.Games = slices.DeleteFunc(games.All(), func(g games.Game) bool { return g.ID != game })
		opts.KeyFileKeys = c.segmentRecords
		opts.SegmentRecords, opts.Sockets.Mesh = c.segmentRecords, countingConn{opts.Sockets.Mesh, &c.sent}
		// A start reads the Raft log, whose files otherwise grow to 16 MiB before they are reused.
		opts.Storage = func(cfg *storage.Config) { cfg.SegmentBytes = 32 << 10 }
		opts.FreeBytes = func(string) (free, size uint64, err error) { return 50 << 30, 100 << 30, nil }
	}}
	for _, name := range names {
		c.network.Up(name)
		c.nodes[name] = launcher.Start(c.T, c.configs[name])[0]
	}
}

// stop cuts nodes off without warning, and closes them.
func (c *cluster) stop(names ...string) {
	for _, name := range names {
		c.network.Down(name)
	}
	for _, name := range names {
		c.must(c.nodes[name].Close())
		c.nodes[name].Node = nil // the launcher would keep its memory until the test ends
		delete(c.nodes, name)
	}
}

// close stops the client and all nodes, and returns their names.
func (c *cluster) close() (names []string) {
	if c.client != nil {
		c.must(c.client.Close())
		c.client = nil
	}
	names = slices.Sorted(maps.Keys(c.nodes))
	c.stop(names...)
	return names
}

// clientConfig reaches only the simulated network.
func (c *cluster) clientConfig() client.Config {
	http, err := transport.NewHTTPClient(transport.HTTPConfig{
		Roots: c.roots, LookupHost: c.network.LookupHost,
		PacketConn: func() (net.PacketConn, error) {
			conn, err := c.network.ListenPacket("client", 0)
			return countingConn{conn, &c.sent}, err
		},
		DialTCP: func(context.Context, string, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED },
	})
	c.must(err)
	return client.Config{HTTP: http, CA: c.roots, Budget: time.Minute}
}

func (c *cluster) dial(name string) *client.Client {
	cfg := c.clientConfig()
	cfg.Nodes = []client.Node{{Name: name, Region: name[:2], Address: c.address(name)}}
	connected, err := client.New(c.Context(), cfg)
	c.must(err)
	return connected
}

// startAll starts the given voters, which include the first founder. The client calls only that
// one, so that the same node serves the requests of both clusters.
func (c *cluster) startAll(names []string) {
	c.start(names...)
	c.client = c.dial(founders[0])
	c.awaitLeader()
}

// awaitCheckpoint waits until a voter has completed its Merkle tree and signs it.
func (c *cluster) awaitCheckpoint(name string) {
	connected := c.dial(name)
	defer connected.Close()
	caller, err := connected.Node(name, c.token)
	c.must(err)
	patience.NoError(c.T, "a checkpoint of "+name, func() error {
		_, err := caller.GetCheckpoint(c.Context(), &edgereelv1.GetCheckpointRequest{Shard: shard})
		return err
	})
}

func (c *cluster) operator() *client.Operator { return c.client.Operator(c.token) }

func (c *cluster) as(token string) *client.NodeCaller {
	caller, err := c.client.Node(founders[0], token)
	c.must(err)
	return caller
}

// call repeats an administrator's call until it succeeds.
func call[Req, Res any](c *cluster, method func(*client.NodeCaller, context.Context, Req) (Res, error), req Req) (res Res) {
	c.Helper()
	patience.NoError(c.T, fmt.Sprintf("%T", req), func() (err error) {
		res, err = method(c.as(c.token), c.Context(), req)
		return err
	})
	return res
}

// join starts a voter with an empty disk, and waits until it is admitted.
func (c *cluster) join(name, replaces string) {
	invited := call(c, (*client.NodeCaller).Invite, &edgereelv1.InviteRequest{
		Invitation: &edgereelv1.Invitation{Node: name, Region: name[:2], Role: "voter", Address: c.address(name), Replaces: replaces},
		TtlSeconds: 600, Empty: replaces == "", Person: "sre",
	})
	host := keystore.Host{Folder: c.path(name), Cluster: "prod", Node: name, LastIndex: rebuild.LastIndex}
	patience.NoError(c.T, "join "+name, func() error {
		_, err := host.Join(func(req *edgereelv1.JoinRequest) (*edgereelv1.JoinResponse, error) {
			return c.as(invited.GetToken()).Join(c.Context(), req)
		})
		return err
	})
	c.load(host.Config())
	c.start(name)
	patience.NoError(c.T, "the admission of "+name, func() error {
		if open := call(c, (*client.NodeCaller).GetTrust, &edgereelv1.GetTrustRequest{}).GetInvitations(); len(open) > 0 {
			return fmt.Errorf("still invited: %v", open)
		}
		return nil
	})
}

func (c *cluster) lastSeq() uint64 { return c.nodes[founders[0]].Group(shard).Status().Head.Seq }

// awaitLeader makes the first founder lead. It would otherwise take a varying time to return home.
func (c *cluster) awaitLeader() {
	patience.NoError(c.T, "the leader", func() error {
		g := c.nodes[founders[0]].Group(shard)
		if g.Leads() {
			return nil
		}
		if other := c.nodes[g.Leader()]; other != nil {
			_ = other.Group(shard).GiveTo(c.Context(), founders[0]) // the next attempt shows the result
		}
		return fmt.Errorf("it is %q", g.Leader())
	})
}

// awaitVoter waits until a node votes, has caught up and can read the whole history.
func (c *cluster) awaitVoter(name string) {
	patience.NoError(c.T, name+" to vote", func() error {
		g, j := c.nodes[name].Group(shard), c.nodes[name].Journal(shard)
		switch {
		case g == nil || j == nil:
			return errors.New("it has no replica")
		case g.Leader() != founders[0] || len(g.Voters()) != len(founders) || !slices.Contains(g.Voters(), name) || g.Status().Head.Seq < c.lastSeq():
			return fmt.Errorf("it has the voters %v and the status %+v", g.Voters(), g.Status())
		case len(j.Unavailable()) > 0:
			return fmt.Errorf("it lacks the sequences %s", j.Unavailable())
		}
		return nil
	})
}

// backUp waits for a new snapshot and the whole history in the backup.
func (c *cluster) backUp() {
	requestedMS := call(c, (*client.NodeCaller).BackUpNow, &edgereelv1.BackUpNowRequest{}).GetRequestedMs()
	patience.NoError(c.T, "the backup", func() error {
		groups := call(c, (*client.NodeCaller).GetBackup, &edgereelv1.GetBackupRequest{}).GetGroups()
		for _, g := range groups {
			if g.GetSnapshotMs() < requestedMS || !g.GetHistoryComplete() {
				return fmt.Errorf("it is incomplete: %v", g)
			}
		}
		return nil
	})
}
