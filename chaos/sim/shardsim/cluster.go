package shardsim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/wallet"
)

// Fixed settings of the simulated cluster.
const (
	clusterName = "shardsim"
	operator    = "acme"
	// segmentBytes is small, so that log segments are created and deleted often.
	segmentBytes = 128 << 10
)

// ClusterConfig describes a simulated cluster.
type ClusterConfig struct {
	// Dir is the directory for all files. It is required and must be empty or not
	// exist.
	Dir string
	// Nodes is 3 (the default) or 5. Every node votes in every shard.
	Nodes int
	// Shards is the number of Raft groups. The default is 1.
	Shards int
	// Seed determines the network's random behavior and the random salts in the
	// ledger's log entries.
	Seed uint64
	// Between is the link between any two nodes. The default is a delay of 5 ms with 2
	// ms of jitter.
	Between Link
	// Continents puts the nodes on three continents, in turn. They are then 80 to 210 ms apart, on
	// lossy links of limited bandwidth, and the default Heartbeat is one second.
	Continents bool
	// Heartbeat is the Raft heartbeat timeout. The default is that of consensus.LAN. A
	// larger value makes long simulations cheaper.
	Heartbeat time.Duration
	// Timers sets the timeouts and snapshot intervals of the Raft groups. The default
	// is consensus.LAN with much more frequent snapshots, so that a node has to catch
	// up from a snapshot after an outage.
	Timers consensus.Timers
	// SegmentRecords is the number of records per journal segment. The default is 256.
	SegmentRecords uint32
	// Build is the highest ledger version that the nodes initially support. The
	// default is wallet.Version.
	Build uint8
	// Log selects the Raft log implementation. The default is the segment log.
	Log storage.LogKind
	// Sparse disables automatic snapshots and keeps no trailing entries after a
	// snapshot.
	Sparse bool
	// Break enables deliberate bugs.
	Break Break
	// Output receives the logs of the groups and of the Raft library. If it is nil,
	// they are discarded.
	Output io.Writer
}

func (cfg *ClusterConfig) setDefaults() {
	cfg.Nodes = cmp.Or(cfg.Nodes, 3)
	cfg.Shards = cmp.Or(cfg.Shards, 1)
	if cfg.Between == (Link{}) {
		cfg.Between = Link{Delay: 5 * time.Millisecond, Jitter: 2 * time.Millisecond}
	}
	if cfg.Continents {
		cfg.Heartbeat = cmp.Or(cfg.Heartbeat, time.Second)
	}
	if cfg.Timers == (consensus.Timers{}) {
		cfg.Timers = consensus.LAN()
		cfg.Timers.Commit = 200 * time.Millisecond
		if cfg.Heartbeat > 0 {
			cfg.Timers.Heartbeat, cfg.Timers.Election, cfg.Timers.Lease = cfg.Heartbeat, cfg.Heartbeat, cfg.Heartbeat/2
		}
		if cfg.Continents {
			cfg.Timers.Lease = cfg.Heartbeat // it must outlast a retransmission
		}
		cfg.Timers.SnapshotEntries, cfg.Timers.SnapshotEvery, cfg.Timers.TrailingEntries = 150, 10*time.Second, 40
	}
	if cfg.Sparse {
		cfg.Timers.SnapshotEntries, cfg.Timers.SnapshotEvery, cfg.Timers.TrailingEntries = 1<<20, time.Hour, 0
	}
	cfg.SegmentRecords = cmp.Or(cfg.SegmentRecords, 256)
	cfg.Log = cmp.Or(cfg.Log, storage.LogSegments)
	cfg.Build = cmp.Or(cfg.Build, wallet.Version)
	cfg.Break.copies = new(atomic.Uint64)
	if cfg.Output == nil {
		cfg.Output = io.Discard
	}
}

// Cluster is a simulated cluster. Only one goroutine may call its exported methods. mu
// guards the state that the goroutines of nodes and clients share.
type Cluster struct {
	cfg     ClusterConfig
	log     *slog.Logger
	network *network
	members []*member
	// hosts has the members, followed by a spare host that runs only while a shard moves.
	hosts []*member
	calls sync.WaitGroup // client requests in progress
	// restored is the surviving node that the cluster was restored from, or "" before
	// the restore.
	restored string
	// rebuilt is set while a member is replaced by a new one, or a shard moves.
	rebuilt atomic.Bool

	mu       sync.Mutex
	segments int // journal segments fetched from peers
	stopped  int // nodes that stopped by themselves
	observed map[uint32]map[position]observedHead
	looked   int
	risen    int // number of node upgrades
	wrong    []string
	stirred  chan struct{} // closed to wake the probes
}

// position identifies an operation in a shard's ledger.
type position struct {
	epoch uint32
	seq   uint64
}

// observedHead is the chain hash that a node had at some position.
type observedHead struct {
	hash wallet.Hash
	node string
}

// NewCluster lays out the files and starts every node.
func NewCluster(cfg ClusterConfig) (*Cluster, error) {
	cfg.setDefaults()
	if cfg.Dir == "" {
		return nil, errors.New("a simulated cluster needs a directory for its files")
	}
	c := &Cluster{
		cfg: cfg, log: slog.New(slog.DiscardHandler), observed: map[uint32]map[position]observedHead{}, stirred: make(chan struct{}),
		network: newNetwork(rand.New(rand.NewPCG(cfg.Seed, 1)), cfg.Between), //nolint:gosec // not security-sensitive
	}
	if cfg.Output != io.Discard {
		c.log = slog.New(slog.NewTextHandler(cfg.Output, nil))
	}
	for i := range cfg.Nodes + 1 {
		name := string(rune('a' + i))
		c.hosts = append(c.hosts, &member{
			name: name, number: i, dir: filepath.Join(cfg.Dir, name), build: cfg.Build, began: time.Now().Round(0), c: c,
			files: memfs.New(), crashes: rand.New(rand.NewPCG(cfg.Seed, uint64(100+i))), //nolint:gosec // not security-sensitive
		})
	}
	if cfg.Continents {
		c.network.spread(c.hosts)
	}
	c.members = c.hosts[:cfg.Nodes:cfg.Nodes]
	c.hosts[cfg.Nodes].joins = true
	for shard := range c.shards() {
		c.observed[shard] = map[position]observedHead{}
	}
	for _, m := range c.members {
		if err := c.start(m); err != nil {
			return nil, errors.Join(err, c.Close())
		}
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

// founders returns the initial voters.
func (c *Cluster) founders() []string {
	if c.restored != "" {
		return []string{c.restored}
	}
	var names []string
	for i := range c.cfg.Nodes {
		names = append(names, string(rune('a'+i)))
	}
	return names
}

// names returns the name of the cluster that a node belongs to. If the cluster was
// restored from this node's data, recoveredFrom is the name of the original cluster.
func (c *Cluster) names(node string) (cluster, recoveredFrom string) {
	switch c.restored {
	case "":
		return clusterName, ""
	case node:
		return restoredName, clusterName
	}
	return restoredName, ""
}

// incarnationOf returns the simulated process that is running on m, or nil if m is
// down or nil.
func (c *Cluster) incarnationOf(m *member) *incarnation {
	if m == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return m.incarnation
}

func (c *Cluster) build(m *member) uint8 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return m.build
}

// upgrade simulates two rolling upgrades. It is called before each fault, with that
// fault's index and the total number of faults, and upgrades at most one member per
// call.
//
// The first rolling upgrade starts a quarter of the way through the run and raises
// each member's supported ledger version by one. The second starts halfway and raises
// it to wallet.Version.
func (c *Cluster) upgrade(fault, faults int) {
	n := len(c.members)
	if faults < 4*n {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, m := range c.members {
		switch {
		case fault == faults/4+i && m.build < wallet.Version:
			m.build++
			c.risen++
		case fault == faults/2+i:
			m.build = wallet.Version
		}
	}
}

func (c *Cluster) count(what *int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	*what++
}

// reportExit tells m's reachable peers that m's process has exited. Some faults call
// it while m is still running, to simulate a false report.
func (c *Cluster) reportExit(m *member) {
	c.mu.Lock()
	m.gone = time.Now()
	c.mu.Unlock()
	pause(c.cfg.Between.Delay, nil)
	for _, other := range c.members {
		l := c.incarnationOf(other)
		if l == nil || other == m || !c.network.reach(m.name, other.name) {
			continue
		}
		for shard := range c.shards() {
			l.group(shard).Suspect(m.name)
		}
	}
}

// refuse simulates a "connection refused" from the host of a node that has exited. It
// updates the time at which the node was last confirmed to be down.
func (c *Cluster) refuse(node string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.members {
		if m.name == node && !m.gone.IsZero() {
			m.gone = time.Now()
		}
	}
}

// clear marks m as running again after reportExit has falsely reported that it exited.
func (c *Cluster) clear(m *member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m.gone = time.Time{}
}

// bend sets the offset of a member's clock and the rate at which it drifts from now
// on.
func (c *Cluster) bend(m *member, ahead time.Duration, drift float64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m.began, m.ahead, m.drift = time.Now().Round(0), ahead, drift
}

// kill simulates a simultaneous power loss on the members.
func (c *Cluster) kill(members ...*member) {
	c.end(func(m *member) *memfs.FS { return m.files.Crash(m.crashes) }, members...)
}

// exit kills the members' processes but leaves their hosts running, so unsynced writes
// survive in the page cache.
func (c *Cluster) exit(members ...*member) {
	c.end(func(m *member) *memfs.FS { return m.files.Exit() }, members...)
}

func (c *Cluster) end(left func(*member) *memfs.FS, members ...*member) {
	var ends sync.WaitGroup
	for _, m := range members {
		c.mu.Lock()
		l := m.incarnation
		m.incarnation = nil
		c.mu.Unlock()
		if l != nil {
			ends.Go(func() { l.end(left) })
		}
	}
	ends.Wait()
}

// stop shuts a node down gracefully, after transferring leadership.
func (c *Cluster) stop(m *member) error {
	l := c.incarnationOf(m)
	if l == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	for shard := range c.shards() {
		_ = l.group(shard).Drain(ctx) // fails if no voter can take over
	}
	return c.shut(m)
}

// shut closes a node cleanly without transferring leadership.
func (c *Cluster) shut(m *member) error {
	l := c.incarnationOf(m)
	if l == nil {
		return nil
	}
	c.mu.Lock()
	m.incarnation = nil
	c.mu.Unlock()
	err := l.close()
	close(l.dead)
	m.files = m.files.Exit()
	if err != nil && l.fatals() == nil {
		return fmt.Errorf("stop %s: %w", m.name, err)
	}
	return nil
}
