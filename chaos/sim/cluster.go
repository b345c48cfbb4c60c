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
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/chaos/trace"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/games/trials"
	"github.com/edgereel/edgereel/internal/provision"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/push"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/simnet"
)

// segmentBytes is little, so that segments of the log come and go.
const segmentBytes = 256 << 10

// Settle is the virtual time a bubble needs after Cluster.Close: the gossip
// library does not wait for a probe under way.
const Settle = 10 * time.Second

// ClusterConfig describes a simulated cluster.
type ClusterConfig struct {
	// Dir is the folder of all files; required, and empty or absent.
	Dir string
	// Regions get one node and one shard each; nil is the three of the demo.
	Regions []string
	// Shards is how many there are, at home in one region after the other; 0 is
	// one per region.
	Shards int
	// Heartbeat is the timeout after which nodes miss each other, which all their
	// questions without need follow: a cluster with many hours before it has
	// patience. 0 leaves everything as nodes choose it themselves.
	Heartbeat time.Duration
	// Seed decides jitter and loss of the network.
	Seed uint64
	// Between is the way from one region to another; zero is 5 ms with 1 ms of
	// jitter and one packet in a thousand lost.
	Between simnet.Path
	// Raft tunes the shards; zero takes snapshots often enough that a node
	// that was away has to install one.
	Raft config.Raft
	// SegmentRecords of a journal segment; 0 is 256.
	SegmentRecords uint32
	// LogLevel of the nodes; empty is "warn". LogOutput takes their JSON lines;
	// nil drops them.
	LogLevel  string
	LogOutput io.Writer
}

func (cfg *ClusterConfig) setDefaults() {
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
			// Such a cluster has little to do in the same time.
			cfg.Raft = config.Raft{HeartbeatMS: cfg.Heartbeat.Milliseconds(), SnapshotEntries: 80, SnapshotCheckMS: 10_000, TrailingEntries: 30}
		}
	}
	cfg.SegmentRecords = cmp.Or(cfg.SegmentRecords, 256)
	cfg.LogLevel = cmp.Or(cfg.LogLevel, "warn")
	if cfg.LogOutput == nil {
		cfg.LogOutput = io.Discard
	}
}

// Member is one place for a node: a host, its files, and the node while it runs.
type Member struct {
	Name, Region string
	// Node is nil while the member is down.
	Node *node.Node

	config   config.Config
	store    *storage.Store
	journals map[uint32]*storage.Journal
	clock    clock
	disk     disk
	// logs is what the node's log lies on; crashes draws what a loss of power
	// leaves there.
	logs    *memfs.FS
	crashes *rand.Rand
	// end is the death of the node's process, as its log sees it.
	end func()
	// joined says that the node came back as a new member.
	joined bool
}

// Cluster is a simulated cluster. It belongs to one goroutine.
type Cluster struct {
	cfg     ClusterConfig
	network *simnet.Network
	members []*Member
	made    *provision.Cluster
	trace   *trace.Trace
	stopped int // nodes that stopped by themselves, because of their disk
	// storm has everybody repeat what they do.
	storm atomic.Bool
	// lure is the game everybody plays while it is set.
	lure atomic.Pointer[string]
	// pushed says that the other build of a game is there.
	pushed        bool
	operatorToken string
}

// NewCluster lays out the files and starts every node.
func NewCluster(ctx context.Context, cfg ClusterConfig) (*Cluster, error) {
	cfg.setDefaults()
	if cfg.Dir == "" {
		return nil, errors.New("a simulated cluster needs a folder for its files")
	}
	c := &Cluster{cfg: cfg, trace: trace.New()}
	c.network = simnet.New(simnet.Config{
		Rand: rand.New(rand.NewPCG(cfg.Seed, 1)), Default: cfg.Between, //nolint:gosec // a network, no secret
		Arrived: func(at time.Time, from, to string, data []byte) { c.trace.Message(at, from, to, data) },
	})
	for i, region := range cfg.Regions {
		c.members = append(c.members, &Member{
			Name: region + "-1", Region: region, logs: memfs.New(),
			crashes: rand.New(rand.NewPCG(cfg.Seed, uint64(100+i))), //nolint:gosec // a disk, no secret
		})
	}
	err := c.layout()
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

// shards are the shards' numbers.
func (c *Cluster) shards() iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for i := range c.cfg.Shards {
			if !yield(uint32(i + 1)) {
				return
			}
		}
	}
}

// Network is where faults of the network are made. Hosts have the members' names.
func (c *Cluster) Network() *simnet.Network { return c.network }

// Members are the places for nodes, in the order of the regions.
func (c *Cluster) Members() []*Member { return c.members }

// OperatorToken is good for every call of operators and of the audit.
func (c *Cluster) OperatorToken() string { return c.operatorToken }

// Start starts the node of a member that is down, on the files it left.
func (c *Cluster) Start(ctx context.Context, i int) error {
	m := c.members[i]
	if m.Node != nil {
		return fmt.Errorf("start %s: it runs already", m.Name)
	}
	tel, err := telemetry.New(telemetry.Config{
		Cluster: clusterName, Node: m.Name, Region: m.Region, Build: node.Version, LogLevel: c.cfg.LogLevel, LogOutput: c.cfg.LogOutput,
	})
	if err != nil {
		return fmt.Errorf("start %s: %w", m.Name, err)
	}
	var sockets node.Sockets
	if sockets.Mesh, err = c.network.ListenPacket(m.Name, meshPort); err != nil {
		return fmt.Errorf("start %s: %w", m.Name, err)
	}
	if sockets.Public, err = c.network.ListenPacket(m.Name, publicPort); err != nil {
		return fmt.Errorf("start %s: %w", m.Name, errors.Join(err, sockets.Mesh.Close()))
	}
	c.network.Up(m.Name)
	m.disk.forgive()
	dead := make(chan struct{})
	m.end = sync.OnceFunc(func() { close(dead) })
	m.Node, err = node.New(ctx, node.Options{
		Config: m.config, Telemetry: tel, Sockets: sockets, Games: trials.Program(), Gate: &seededGate{push.InProcess{Workers: 1}, c.cfg.Seed},
		SegmentRecords: c.cfg.SegmentRecords, Now: m.clock.now, MeshIdle: 4 * c.cfg.Heartbeat,
		Storage: func(s *storage.Config) { s.LogFS, s.SegmentBytes, s.Commit = m.logs, segmentBytes, m.disk.commit },
		Logs:    func(log storage.GroupLog) storage.GroupLog { return fence{log, dead} },
		OnStore: func(store *storage.Store, journals map[uint32]*storage.Journal) {
			m.store, m.journals = store, journals
		},
	})
	if err != nil {
		m.Node = nil
		return fmt.Errorf("start %s: %w", m.Name, err)
	}
	return nil
}

// Kill ends nodes, all at the same instant, as a loss of their power would:
// nothing of them reaches the network or their files any more, of what their
// logs had not synced any sectors survive, and of what their journals had not the
// first keepUnsynced bytes. It takes the virtual time the goroutines of the dead
// nodes need to end.
func (c *Cluster) Kill(keepUnsynced int64, members ...int) {
	for _, i := range members {
		c.network.Down(c.members[i].Name)
	}
	for _, i := range members {
		m := c.members[i]
		if m.Node == nil {
			continue
		}
		m.end()
		m.logs = m.logs.Crash(m.crashes)
		m.store.Abandon()
		for _, journal := range m.journals {
			journal.Abandon(keepUnsynced)
		}
	}
	var ends sync.WaitGroup
	for _, i := range members {
		if m := c.members[i]; m.Node != nil {
			// A node whose files refuse it closes with errors: its process is gone.
			ends.Go(func() { _ = m.Node.Close() })
		}
	}
	ends.Wait()
	for _, i := range members {
		c.members[i].Node = nil
	}
}

// Stop ends a node as planned: it gives leadership away, leaves and closes.
func (c *Cluster) Stop(ctx context.Context, i int) error {
	m := c.members[i]
	if m.Node == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	// As a process does: what could not be given away is lost with the node.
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

// Leader is the member that the others take for the leader of a shard, -1
// while nobody is.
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
		if votes[m.Name] > len(c.members)/2 {
			return i
		}
	}
	return -1
}

// Statuses asks every running node what it knows, within the process.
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

// Client makes a client on a host of the simulated network, as near to a region
// as two machines of one city. The caller closes it.
func (c *Cluster) Client(ctx context.Context, host, region string, cfg client.Config) (*client.Client, error) {
	c.network.AddHost(host)
	for _, m := range c.members {
		if m.Region == region {
			c.network.SetLink(host, m.Name, simnet.Path{Delay: time.Millisecond, Jitter: 200 * time.Microsecond})
		}
		cfg.Nodes = append(cfg.Nodes, client.Node{Name: m.Name, Region: m.Region, Address: m.config.Addresses.Public})
	}
	reach, err := transport.NewHTTPClient(transport.HTTPConfig{
		Roots: c.made.Roots(), LookupHost: c.network.LookupHost, IdleTimeout: 2 * c.cfg.Heartbeat,
		PacketConn: func() (net.PacketConn, error) { return c.network.ListenPacket(host, 0) },
		DialTCP: func(context.Context, string, string) (net.Conn, error) {
			return nil, fmt.Errorf("dial TCP: %w", syscall.ECONNREFUSED) // the simulated network has none
		},
	})
	if err != nil {
		return nil, fmt.Errorf("open a client on %s: %w", host, err)
	}
	cfg.HTTP = reach
	return client.New(ctx, cfg)
}

// Close ends every node and the network.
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
