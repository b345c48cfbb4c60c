package node_test

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.uber.org/goleak"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/sockets"
)

// Tests that use real time must not be parallel, or they would share one thread with simulations.
func TestMain(m *testing.M) { goleak.VerifyTestMain(tier.Simulations(m)) }

const cluster1 = "test"

// regions of the three nodes, in their order.
func regions() []string { return []string{"eu-west", "us-east", "ap-south"} }

// layout is the files and configurations of a cluster that is not started.
type layout struct {
	dir       string
	authority *transport.Authority
	tokens    *seeds.Tokens
	configs   []config.Config
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// freeAddrs reserves loopback addresses for UDP and TCP.
func freeAddrs(t *testing.T, n int) []string {
	t.Helper()
	first, err := provision.FreePorts(n)
	must(t, err)
	addrs := make([]string, n)
	for i := range addrs {
		addrs[i] = fmt.Sprintf("127.0.0.1:%d", first+i)
	}
	return addrs
}

func newAuthority(t *testing.T) *transport.Authority {
	t.Helper()
	ca, err := transport.NewAuthority(transport.AuthorityConfig{
		Cluster: cluster1, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
	})
	must(t, err)
	return ca
}

// newLayout writes keys, certificates and configurations; change may alter a
// configuration before it is written and loaded.
func newLayout(t *testing.T, change func(i int, cfg *config.Config)) *layout {
	t.Helper()
	l := &layout{dir: t.TempDir(), authority: newAuthority(t)}
	ring, err := seeds.NewRing(rand.Reader, time.Now())
	must(t, err)
	must(t, ring.Save(filepath.Join(l.dir, "seeds.json")))
	directory, err := seeds.NewDirectory(rand.Reader)
	must(t, err)
	must(t, directory.Save(filepath.Join(l.dir, "directory.json")))
	l.tokens, err = seeds.NewTokens(rand.Reader, time.Now())
	must(t, err)
	must(t, l.tokens.Save(filepath.Join(l.dir, "tokens.json")))

	var peers []config.Peer
	var shards []config.Shard
	var voters []string
	addrs := freeAddrs(t, 3*len(regions()))
	for i, region := range regions() {
		name := region + "-1"
		voters = append(voters, name)
		peers = append(peers, config.Peer{Node: name, Region: region, Mesh: addrs[3*i], Public: addrs[3*i+1]})
		shards = append(shards, config.Shard{ID: uint32(i + 1), Home: region})
	}
	for i := range shards {
		shards[i].Voters = voters
	}
	for i, p := range peers {
		files := filepath.Join(l.dir, p.Node)
		l.issue(t, l.authority, files, transport.Identity{Cluster: cluster1, Region: p.Region, Node: p.Node, Role: transport.RoleNode}, time.Hour)
		cfg := config.Config{
			Version: 1, Cluster: cluster1, Node: p.Node, Region: p.Region, Roles: []config.Role{config.RoleEdge, config.RoleVoter},
			Data:      filepath.Join(files, "data"),
			Addresses: config.Addresses{Public: p.Public, Mesh: p.Mesh, Admin: addrs[3*i+2]},
			Identity: config.Identity{
				CA: filepath.Join(files, transport.CAFile), Cert: filepath.Join(files, transport.CertFile), Key: filepath.Join(files, transport.KeyFile),
			},
			Keys: config.Keys{
				Seeds: filepath.Join(l.dir, "seeds.json"), Tokens: filepath.Join(l.dir, "tokens.json"), Directory: filepath.Join(l.dir, "directory.json"),
			},
			Peers: peers, Shards: shards,
			Operators: []config.Operator{{ID: "acme", Jurisdiction: "test"}, {ID: "rival", Jurisdiction: "test"}},
		}
		if change != nil {
			change(i, &cfg)
		}
		path := filepath.Join(files, "node.yaml")
		must(t, cfg.Write(path))
		loaded, err := config.Load(path)
		must(t, err)
		l.configs = append(l.configs, loaded)
	}
	return l
}

// issue writes the identity files of a process.
func (l *layout) issue(t *testing.T, ca *transport.Authority, dir string, id transport.Identity, life time.Duration) {
	t.Helper()
	notBefore := time.Now().Add(-time.Minute)
	if life < 0 {
		notBefore = time.Now().Add(life - time.Minute)
	}
	issued, err := ca.Issue(transport.IssueConfig{Identity: id, NotBefore: notBefore, NotAfter: time.Now().Add(life)})
	must(t, err)
	must(t, os.RemoveAll(dir))
	must(t, issued.Save(dir))
}

// issuer signs tokens as this cluster does, at a clock of its own.
func (l *layout) issuer(t *testing.T, audience string, at time.Duration) token.Issuer {
	t.Helper()
	i, err := l.tokens.Issuer(audience, func() time.Time { return time.Now().Add(at) })
	must(t, err)
	return i
}

// cluster is three nodes of three regions in this process. Tests start it under
// loopback.Simulate, unless they need a real server or block on a mutex.
type cluster struct {
	*layout
	t        *testing.T
	nodes    []*node.Node
	tels     []*telemetry.Telemetry
	spans    []*tracetest.InMemoryExporter
	http     *transport.HTTPClient
	tcp      *http.Client
	operator string
	audits   int
	// disk may lie between a node and its logs; nil is none.
	disk func(i int, logs storage.GroupLog) storage.GroupLog
	// free is the free room of each node's disk in MiB, of 100,000.
	free [3]atomic.Uint64
	// clockAhead is added to every node's clock, in nanoseconds.
	clockAhead atomic.Int64
	// logs are what the nodes wrote since their last start.
	logs [3]*nodes.Log
	// stopped is the node of the planned stop, finn the player who saw it.
	stopped int
	finn    player
	via     int
	// barred is a player whom the operator has blocked.
	barred player
}

// smallBurst is how many calls one owner has at node 1, for ever; other nodes
// do not bound them.
const smallBurst = 300

// newCluster lays out files and keys and starts all nodes.
func newCluster(t *testing.T) *cluster {
	t.Helper()
	return newClusterWith(t, func(*config.Config) {})
}

// newClusterWith is newCluster with another configuration on every node.
func newClusterWith(t *testing.T, change func(cfg *config.Config)) *cluster {
	t.Helper()
	return newClusterOn(t, change, nil)
}

// newClusterOn is newClusterWith with something between the nodes and their logs.
func newClusterOn(t *testing.T, change func(cfg *config.Config), disk func(i int, logs storage.GroupLog) storage.GroupLog) *cluster {
	t.Helper()
	c := &cluster{t: t, disk: disk, layout: newLayout(t, func(i int, cfg *config.Config) {
		// Short segments and logs: a node that was away needs a snapshot and
		// the journal's segments from its peers.
		cfg.Raft = config.Raft{SnapshotEntries: 40, SnapshotCheckMS: 200, TrailingEntries: 20}
		if !loopback.IsSimulated(t) {
			cfg.Raft.HeartbeatMS = 1000 // in real time, a busy machine would cause elections
		}
		change(cfg)
		if i == 1 {
			cfg.Limits.RatePerSecond, cfg.Limits.Burst, cfg.Limits.MaxBodyBytes = 0.001, smallBurst, 2048
		}
	})}
	var err error
	c.operator, err = c.issuer(t, cluster1, 0).Operator("acme", gateway.AllRoles(), time.Hour)
	must(t, err)
	creds, err := transport.LoadCredentials(transport.LoadConfig{Dir: filepath.Join(c.dir, "eu-west-1")})
	must(t, err)
	c.http, err = sockets.NewHTTPClient(loopback.Context(t), transport.HTTPConfig{Roots: creds.Roots()})
	must(t, err)
	t.Cleanup(func() { _ = c.http.Close() })
	overTCP := &http.Transport{DialContext: loopback.Of(t).DialContext, TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: creds.Roots()}, ForceAttemptHTTP2: true}
	c.tcp = &http.Client{Transport: overTCP}
	t.Cleanup(overTCP.CloseIdleConnections)
	for i := range c.configs {
		c.free[i].Store(50_000)
		c.nodes, c.tels, c.spans = append(c.nodes, nil), append(c.tels, nil), append(c.spans, nil)
		c.start(i)
	}
	nodes.AwaitReady(t, c.nodes...)
	c.sendLeadersHome()
	return c
}

// sendLeadersHome makes the transfers that the nodes would otherwise make in the middle of a test.
func (c *cluster) sendLeadersHome() {
	c.t.Helper()
	for _, shard := range c.configs[0].Shards {
		home := shard.Home + "-1"
		if !slices.Contains(shard.Voters, home) {
			continue
		}
		poll.Value(c.t, "leadership at home", patience, func(ctx context.Context) (any, error) {
			for _, voter := range shard.Voters {
				if group := c.nodes[c.index(voter)].Group(shard.ID); voter != home && group.Leads() {
					return nil, errors.Join(fmt.Errorf("%s leads shard %d", voter, shard.ID), group.GiveTo(ctx, home))
				}
			}
			if !c.nodes[c.index(home)].Group(shard.ID).Leads() {
				return nil, fmt.Errorf("shard %d has no leader", shard.ID)
			}
			return nil, nil
		})
	}
}

// start runs a node until the test ends.
func (c *cluster) start(i int) {
	c.t.Helper()
	c.spans[i] = tracetest.NewInMemoryExporter()
	n := nodes.Launcher{
		Telemetry: func(cfg *telemetry.Config) { cfg.Exporter = c.spans[i] },
		Options: func(opts *node.Options) {
			opts.SegmentRecords, opts.RenewAfter, opts.BackupInterval = 32, time.Second, 100*time.Millisecond
			opts.Now = func() time.Time { return time.Now().Add(time.Duration(c.clockAhead.Load())) }
			opts.Storage = func(cfg *storage.Config) { cfg.Now = loopback.TickingClock() }
			opts.FreeBytes = func(string) (free, size uint64, err error) { return c.free[i].Load() << 20, 100_000 << 20, nil }
			if c.disk != nil {
				opts.Logs = func(logs storage.GroupLog) storage.GroupLog { return c.disk(i, logs) }
			}
		},
	}.Start(c.t, c.configs[i])[0]
	c.nodes[i], c.tels[i], c.logs[i] = n.Node, n.Telemetry, n.Log
}

// flush hands finished spans to the exporters and returns them all.
func (c *cluster) flush(t *testing.T) map[string]tracetest.SpanStubs {
	t.Helper()
	all := map[string]tracetest.SpanStubs{}
	for i, tel := range c.tels {
		provider, ok := tel.TracerProvider.(*sdktrace.TracerProvider)
		if !ok {
			t.Fatalf("provider is %T", tel.TracerProvider)
		}
		must(t, provider.ForceFlush(t.Context()))
		all[c.configs[i].Node] = c.spans[i].GetSpans()
	}
	return all
}

// client calls a node's services with a token.
func (c *cluster) client(i int, token string) *connect.Client {
	httpClient := &http.Client{Transport: bearer{c.http, token}}
	return connect.NewClient(connecthttp.NewTransport(httpClient, "https://"+c.configs[i].Addresses.Public))
}

// audit gives the audit of a node, to an operator of its own so that its calls
// have a rate of their own.
func (c *cluster) audit(i int) edgereelv1connect.AuditServiceClient {
	c.audits++
	text, err := c.issuer(c.t, cluster1, 0).Operator(fmt.Sprintf("auditor-%d", c.audits), gateway.AllRoles(), time.Hour)
	must(c.t, err)
	return edgereelv1connect.NewAuditServiceClient(c.client(i, text))
}

type bearer struct {
	next  http.RoundTripper
	token string
}

func (b bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+b.token)
	return b.next.RoundTrip(r)
}

// patience is how the tests wait for a call to succeed.
var patience = poll.Schedule{Limit: 30 * time.Second, Interval: 20 * time.Millisecond}

// player is a funded wallet and its owner's token.
type player struct{ name, wallet, token string }

// newPlayer opens a wallet at home in a region, with money in it.
func (c *cluster) newPlayer(t *testing.T, name, home string, balanceMinor int64) player {
	t.Helper()
	return c.newPlayerAt(t, 0, name, home, balanceMinor)
}

func (c *cluster) newPlayerAt(t *testing.T, node int, name, home string, balanceMinor int64) player {
	t.Helper()
	ops := edgereelv1connect.NewOperatorServiceClient(c.client(node, c.operator))
	opened := poll.Value(t, "open wallet", patience, func(ctx context.Context) (*edgereelv1.OpenWalletResponse, error) {
		return ops.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: name, Currency: "EUR", HomeRegion: home})
	})
	p := player{name: name, wallet: opened.GetWallet().GetWallet()}
	if balanceMinor > 0 {
		retried(t, ops.Deposit, &edgereelv1.DepositRequest{
			Wallet: p.wallet, TransactionId: "fund-" + name, AmountMinor: balanceMinor, Currency: "EUR",
		})
	}
	issued, err := ops.IssuePlayerToken(t.Context(), &edgereelv1.IssuePlayerTokenRequest{Player: name, Wallet: p.wallet, TtlSeconds: 600})
	must(t, err)
	p.token = issued.GetToken()
	return p
}

// plays gives the player's services at a node.
func (c *cluster) plays(i int, p player) edgereelv1connect.PlayerServiceClient {
	return edgereelv1connect.NewPlayerServiceClient(c.client(i, p.token))
}

// openSession opens a session and returns its name.
func (c *cluster) openSession(t *testing.T, p player, game, key string) string {
	t.Helper()
	return c.openSessionAt(t, 0, p, game, key)
}

func (c *cluster) openSessionAt(t *testing.T, node int, p player, game, key string) string {
	t.Helper()
	res, err := c.plays(node, p).OpenSession(t.Context(), &edgereelv1.OpenSessionRequest{Wallet: p.wallet, Game: game, Key: key, ClientSeed: "luck"})
	must(t, err)
	return res.GetSession().GetSession()
}
