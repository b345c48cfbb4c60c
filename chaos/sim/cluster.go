package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/sim/trace"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/games/trials"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

// segmentBytes is small, so that log segments are created and deleted often.
const segmentBytes = 256 << 10

// Settle is how long, in virtual time, a caller must wait after Cluster.Close before
// leaving the synctest bubble. The gossip library shuts down without waiting for a
// health probe in progress, so the probe's goroutine needs time to exit.
const Settle = 10 * time.Second

// ClusterConfig describes a simulated cluster.
type ClusterConfig struct {
	// Dir is the directory for all files. It is required and must be empty or not
	// exist.
	Dir string
	// Regions lists the regions, each with one node. The default is the three demo
	// regions.
	Regions []string
	// Shards is the number of shards, with home regions assigned round-robin. The
	// default is one per region.
	Shards int
	// Heartbeat is the failure detection timeout. The intervals of periodic messages
	// grow with it, so a large value makes long simulations use less CPU. If it is 0,
	// the nodes use their defaults.
	Heartbeat time.Duration
	// Seed determines the network's jitter and packet loss.
	Seed uint64
	// Between is the network path between regions. The default is a delay of 5 ms, 1
	// ms of jitter and 0.1% packet loss.
	Between simnet.Path
	// Continents puts the regions on three continents, in turn. Their nodes and clients are then 80 to
	// 210 ms apart, on lossy links of limited bandwidth. Between applies only within a continent.
	Continents bool
	// Areas founds the cluster with up to three areas on different continents, each with three regions
	// and a brand. It replaces Regions, Continents and Between.
	Areas int
	// Raft holds the shards' Raft settings. By default, snapshots are so frequent that
	// a node has to catch up from a snapshot after an outage.
	Raft config.Raft
	// SegmentRecords is the number of records per journal segment. The default is 256.
	SegmentRecords uint32
	// LogLevel is the nodes' log level, by default "warn". LogOutput receives their
	// JSON logs. If it is nil, they are discarded.
	LogLevel  string
	LogOutput io.Writer

	// thirdSite adds a voter without an area to two areas, on the third continent.
	thirdSite bool
	// seamless adds a casino that keeps its players' balances.
	seamless bool
	// backedUp adds a backup. restoreFrom, if set, is the backup that the cluster starts from.
	backedUp    bool
	restoreFrom *backupDir
	// briefBackup adds a backup with the default interval, and a retention that a wrong clock exceeds.
	briefBackup bool
}

func (cfg *ClusterConfig) setDefaults() {
	if cfg.Areas > 0 {
		cfg.Regions, cfg.Continents = slices.Concat(continents.AreaRegions[:cfg.Areas]...), true
	}
	if cfg.thirdSite {
		cfg.Regions = append(cfg.Regions, continents.Regions[2])
	}
	if cfg.Regions == nil {
		cfg.Regions = []string{"eu-west", "us-east", "ap-south"}
	}
	cfg.Shards = cmp.Or(cfg.Shards, len(cfg.Regions))
	if cfg.Between == (simnet.Path{}) {
		cfg.Between = simnet.Path{Delay: 5 * time.Millisecond, Jitter: time.Millisecond, Loss: 0.001}
	}
	if cfg.Raft == (config.Raft{}) {
		cfg.Raft = config.Raft{SnapshotEntries: 300, SnapshotCheckMS: 5000, TrailingEntries: 100}
		if cfg.Heartbeat > 0 {
			// Long simulations have a light load, so take snapshots after fewer
			// entries.
			cfg.Raft = config.Raft{HeartbeatMS: cfg.Heartbeat.Milliseconds(), SnapshotEntries: 80, SnapshotCheckMS: 10_000, TrailingEntries: 30}
		}
		// Nodes then outlast some of the planned disk faults and exit during others.
		cfg.Raft.DiskTimeoutMS = 4000
	}
	cfg.SegmentRecords = cmp.Or(cfg.SegmentRecords, 256)
	cfg.LogLevel = cmp.Or(cfg.LogLevel, "warn")
	if cfg.LogOutput == nil {
		cfg.LogOutput = io.Discard
	}
}

// Member is a simulated host with its files and, while it runs, its node.
type Member struct {
	Name, Region string
	// Node is nil while the member is down.
	Node *node.Node

	config config.Config
	store  *storage.Store
	clock  clock
	disk   disk
	// logs is the file system that holds the Raft log. crashes randomly decides which
	// unsynced data survives a power loss.
	logs    *memfs.FS
	crashes *rand.Rand
	// end cuts the node off from its Raft log, as the death of its process would.
	end func()
	// joined is true if the node rejoined the cluster as a new member.
	joined bool
	// restored is true if the restore of its area wrote its files.
	restored bool
}

// Cluster is a simulated cluster. It is not safe for concurrent use.
type Cluster struct {
	cfg     ClusterConfig
	network *simnet.Network
	members []*Member
	// regionOf has the region of every host, including those of clients.
	regionOf sync.Map
	made     *provision.Cluster
	trace    *trace.Trace
	stopped  int // nodes that stopped by themselves, because of their disk
	added    int // voters that joined after the founding
	// dnsRefuses and dnsHangs make the nodes' lookups fail.
	dnsRefuses, dnsHangs atomic.Bool
	// dnsRecords, if set, turns a host's address into the response to a lookup.
	dnsRecords atomic.Pointer[func(netip.Addr) []netip.Addr]
	// storm makes all clients send duplicate requests.
	storm atomic.Bool
	// forcedGame, if set, is the game that all players must play.
	forcedGame atomic.Pointer[string]
	// pushed is true once the second build of a game has been pushed.
	pushed        bool
	operatorToken string
	// casino is nil without seamless players. casinoKills counts the kills that hit their step.
	casino      *casino
	casinoKills int
	jackpots    jackpots
	visitors    visitors
	// cuts has a copy of the backup for each UnevenRestore.
	backup *backupDir
	cuts   []*backupDir
}

// NewCluster lays out the files and starts every node.
func NewCluster(ctx context.Context, cfg ClusterConfig) (*Cluster, error) {
	cfg.setDefaults()
	if cfg.Dir == "" {
		return nil, errors.New("a simulated cluster needs a directory for its files")
	}
	c := &Cluster{cfg: cfg, trace: trace.New(), jackpots: jackpots{began: time.Now()}}
	c.network = simnet.New(simnet.Config{
		Rand: rand.New(rand.NewPCG(cfg.Seed, 1)), Default: cfg.Between, //nolint:gosec // not security-sensitive
		Arrived: func(at time.Time, from, to string, data []byte) { c.trace.Message(at, from, to, data) },
	})
	for i, region := range cfg.Regions {
		c.members = append(c.members, &Member{
			Name: region + "-1", Region: region, logs: memfs.New(),
			crashes: rand.New(rand.NewPCG(cfg.Seed, uint64(100+i))), //nolint:gosec // not security-sensitive
		})
	}
	err := c.layout(ctx)
	if err == nil && cfg.seamless {
		c.casino, err = newCasino(&cfg)
	}
	for i := range c.members {
		if err == nil {
			err = c.Start(ctx, i)
		}
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// shards yields the shard numbers.
func (c *Cluster) shards() iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for i := range c.cfg.Shards {
			if !yield(uint32(i + 1)) {
				return
			}
		}
	}
}

// Network returns the simulated network. Its hosts are named after the members.
func (c *Cluster) Network() *simnet.Network { return c.network }

// Members returns the members in the order of the regions.
func (c *Cluster) Members() []*Member { return c.members }

// OperatorToken returns an access token that is valid for all operator and audit
// calls.
func (c *Cluster) OperatorToken() string { return c.operatorToken }

// Start starts the node of member i with its existing files.
func (c *Cluster) Start(ctx context.Context, i int) error {
	return c.start(ctx, c.members[i], i < len(c.cfg.Regions)) // an invited voter has only one port
}

func (c *Cluster) start(ctx context.Context, m *Member, hasPublicPort bool) error {
	if m.Node != nil {
		return fmt.Errorf("start %s: already running", m.Name)
	}
	tel, err := telemetry.New(telemetry.Config{
		Cluster: clusterName, Node: m.Name, Region: m.Region, Build: node.Build(), LogLevel: c.cfg.LogLevel, LogOutput: c.cfg.LogOutput,
	})
	if err != nil {
		return fmt.Errorf("start %s: %w", m.Name, err)
	}
	var sockets node.Sockets
	if sockets.Mesh, err = c.network.ListenPacket(m.Name, meshPort); err != nil {
		return fmt.Errorf("start %s: %w", m.Name, err)
	}
	if hasPublicPort {
		if sockets.Public, err = c.network.ListenPacket(m.Name, publicPort); err != nil {
			return fmt.Errorf("start %s: %w", m.Name, errors.Join(err, sockets.Mesh.Close()))
		}
	}
	c.network.Up(m.Name)
	m.disk.clearHarmed()
	dead := make(chan struct{})
	m.end = sync.OnceFunc(func() { close(dead) })
	var toCasino http.RoundTripper
	if c.casino != nil {
		m.config.SeamlessWallets, toCasino = c.casino.settings, whileAlive{sandbox.InProcess{Handler: c.casino.network}, dead}
	}
	m.Node, err = node.New(ctx, node.Options{
		CasinoTransport: toCasino,
		Config:          m.config, Telemetry: tel, Sockets: sockets, Games: trials.Program(), Gate: &seededGate{push.InProcess{Workers: 1}, c.cfg.Seed},
		SegmentRecords: c.cfg.SegmentRecords, KeyFileKeys: c.cfg.keyFileKeys(), Now: m.clock.now, MeshIdle: 4 * c.cfg.Heartbeat, LookupNetIP: c.lookUp,
		OnJackpotStep: func(_ context.Context, step string, shard uint32) { c.jackpots.reach(step, shard, dead) },
		Storage: func(s *storage.Config) {
			if c.cfg.restoreFrom == nil && !m.restored { // a restore writes its log to real files
				s.LogFS, s.SegmentBytes, s.Commit = m.logs, segmentBytes, m.disk.commit
			}
		},
		Logs:    func(log storage.GroupLog) storage.GroupLog { return fence{log, dead} },
		OnStore: func(store *storage.Store, _ map[uint32]*journal.Journal) { m.store = store },
	})
	if err != nil {
		m.Node = nil
		return fmt.Errorf("start %s: %w", m.Name, err)
	}
	return nil
}

// Kill simulates a simultaneous power loss on the given members, and waits for their
// goroutines to exit. The nodes can no longer reach the network or their files.
//
// Some unsynced data survives. The Raft log keeps a random subset of its unsynced
// sectors. Each journal keeps the beginning of its unsynced data, up to keepUnsynced
// bytes.
func (c *Cluster) Kill(keepUnsynced int64, members ...int) {
	var victims []*Member
	for _, i := range members {
		victims = append(victims, c.members[i])
	}
	c.kill(keepUnsynced, victims...)
}

func (c *Cluster) kill(keepUnsynced int64, members ...*Member) {
	for _, m := range members {
		c.network.Down(m.Name)
	}
	for _, m := range members {
		if m.Node == nil {
			continue
		}
		m.end()
		m.logs = m.logs.Crash(m.crashes)
		m.store.Abandon()
		for shard := range c.shards() {
			if journal := m.Node.Journal(shard); journal != nil {
				journal.Abandon(keepUnsynced)
			}
		}
	}
	var ends sync.WaitGroup
	for _, m := range members {
		if m.Node != nil {
			// Close is expected to fail, because the node's files have been abandoned.
			ends.Go(func() { _ = m.Node.Close() })
		}
	}
	ends.Wait()
	for _, m := range members {
		m.Node = nil
	}
}

// Stop shuts a node down gracefully, after transferring its leaderships to other
// nodes.
func (c *Cluster) Stop(ctx context.Context, i int) error {
	m := c.members[i]
	if m.Node == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	// Like a real process, the node exits even if it could not transfer leadership.
	_ = m.Node.Drain(ctx)
	m.end()
	err := m.Node.Close()
	m.Node = nil
	m.logs = m.logs.Exit()
	if err != nil {
		return fmt.Errorf("stop %s: %w", m.Name, err)
	}
	return nil
}

// Leader returns the index of the member that a majority regards as the shard's
// leader, or -1.
func (c *Cluster) Leader(shard uint32) int {
	votes := map[string]int{}
	for _, status := range c.Statuses() {
		for _, s := range status.GetShards() {
			if s.GetShard() == shard {
				votes[s.GetLeader()]++
			}
		}
	}
	for i, m := range c.members {
		if votes[m.Name] > c.groupSize()/2 {
			return i
		}
	}
	return -1
}

// Statuses returns the status of every running node, bypassing the network.
func (c *Cluster) Statuses() []*edgereelv1.StatusResponse {
	var all []*edgereelv1.StatusResponse
	for _, m := range c.members {
		if m.Node == nil {
			continue
		}
		if status, err := m.Node.Status(context.Background(), &edgereelv1.StatusRequest{}); err == nil {
			all = append(all, status)
		}
	}
	return all
}

// Client creates a client on a new simulated host that is 1 ms away from the given
// region. The caller must close it.
func (c *Cluster) Client(ctx context.Context, host, region string, cfg client.Config) (*client.Client, error) {
	reach, err := c.clientTransport(host, region)
	if err != nil {
		return nil, err
	}
	cfg.Nodes, cfg.HTTP = append(cfg.Nodes, c.clientNodes()...), reach
	return client.New(ctx, cfg)
}

func (c *Cluster) clientNodes() (nodes []client.Node) {
	for _, m := range c.members {
		nodes = append(nodes, client.Node{Name: m.Name, Region: m.Region, Address: m.config.Addresses.Public})
	}
	return nodes
}

// clientTransport adds a host to a region and opens a socket on it.
func (c *Cluster) clientTransport(host, region string) (*transport.HTTPClient, error) {
	c.addHost(host, region)
	for _, m := range c.members {
		if m.Region == region {
			c.network.SetLink(host, m.Name, simnet.Path{Delay: time.Millisecond, Jitter: 200 * time.Microsecond})
		}
	}
	reach, err := transport.NewHTTPClient(transport.HTTPConfig{
		Roots: c.made.Roots(), LookupHost: c.network.LookupHost, IdleTimeout: 2 * c.cfg.Heartbeat,
		PacketConn: func() (net.PacketConn, error) { return c.network.ListenPacket(host, 0) },
		DialTCP: func(context.Context, string, string) (net.Conn, error) {
			return nil, fmt.Errorf("dial TCP: %w", syscall.ECONNREFUSED) // the simulated network has no TCP
		},
	})
	if err != nil {
		return nil, fmt.Errorf("open a client on %s: %w", host, err)
	}
	return reach, nil
}

// Close stops all nodes and the network.
func (c *Cluster) Close() error {
	var errs []error
	for i := range c.members {
		if m := c.members[i]; m.Node != nil {
			m.end()
			if err := m.Node.Close(); err != nil {
				errs = append(errs, fmt.Errorf("close %s: %w", m.Name, err))
			}
			m.Node = nil
		}
	}
	return errors.Join(append(errs, c.network.Close())...)
}
