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

// What the simulated shards are made of.
const (
	clusterName = "shardsim"
	operator    = "acme"
	// segmentBytes is little, so that segments come and go.
	segmentBytes = 128 << 10
)

// ClusterConfig describes a simulated cluster.
type ClusterConfig struct {
	// Dir is the folder of all files; required, and empty or absent.
	Dir string
	// Nodes are all voters of all shards: 3 or 5; 0 is 3.
	Nodes int
	// Shards is how many groups each node runs; 0 is 1.
	Shards int
	// Seed decides the network's draws and the entries' salts.
	Seed uint64
	// Between is the way from one node to another; zero is 5 ms with 2 ms of
	// jitter.
	Between Link
	// Heartbeat is the timeout after which voters miss their leader; 0 is that of
	// a LAN. A cluster with many hours before it has more patience.
	Heartbeat time.Duration
	// Timers of the groups; zero takes those of a LAN with snapshots so often
	// that a node that was away has to install one.
	Timers consensus.Timers
	// SegmentRecords of a journal segment; 0 is 256.
	SegmentRecords uint32
	// Build is the newest version of the ledger that the nodes say they know
	// at first; 0 is the newest there is.
	Build uint8
	// Log is the kind of log that the nodes keep; 0 is segments.
	Log storage.LogKind
	// Sparse groups take a snapshot only when they are told to, and keep no entries
	// before it.
	Sparse bool
	// Break plants a fault of the product.
	Break Break
	// Output takes what the groups and the library say; nil drops it.
	Output io.Writer
	// Logger takes what the groups say in place of Output.
	//
	// Deprecated: Output has what the library says too.
	Logger *slog.Logger
}

func (cfg *ClusterConfig) setDefaults() {
	cfg.Nodes = cmp.Or(cfg.Nodes, 3)
	cfg.Shards = cmp.Or(cfg.Shards, 1)
	if cfg.Between == (Link{}) {
		cfg.Between = Link{Delay: 5 * time.Millisecond, Jitter: 2 * time.Millisecond}
	}
	if cfg.Timers == (consensus.Timers{}) {
		cfg.Timers = consensus.LAN()
		cfg.Timers.Commit = 200 * time.Millisecond
		if cfg.Heartbeat > 0 {
			cfg.Timers.Heartbeat, cfg.Timers.Election, cfg.Timers.Lease = cfg.Heartbeat, cfg.Heartbeat, cfg.Heartbeat/2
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

// Cluster is a simulated cluster. It belongs to one goroutine; the mutex
// guards what the nodes' own goroutines and the clients look at.
type Cluster struct {
	cfg     ClusterConfig
	log     *slog.Logger
	wires   *wires
	members []*member
	calls   sync.WaitGroup // of clients
	// restored is the node that a new cluster was made of, empty in the first one.
	restored string
	// rebuilt is set while a member is replaced by a new one.
	rebuilt atomic.Bool

	mu       sync.Mutex
	segments int // fetched
	stopped  int // nodes that stopped by themselves
	marks    map[uint32]map[place]mark
	looked   int
	risen    int // builds
	wrong    []string
	stirred  chan struct{} // closed when a fault begins
}

// place is one in a shard's ledger.
type place struct {
	epoch uint32
	seq   uint64
}

// mark is where a shard stood when somebody looked.
type mark struct {
	hash wallet.Hash
	node string
}

// NewCluster lays out the files and starts every node.
func NewCluster(cfg ClusterConfig) (*Cluster, error) {
	cfg.setDefaults()
	if cfg.Dir == "" {
		return nil, errors.New("a simulated cluster needs a folder for its files")
	}
	c := &Cluster{
		cfg: cfg, log: slog.New(slog.DiscardHandler), marks: map[uint32]map[place]mark{}, stirred: make(chan struct{}),
		wires: newWires(rand.New(rand.NewPCG(cfg.Seed, 1)), cfg.Between), //nolint:gosec // a network, no secret
	}
	switch {
	case cfg.Logger != nil:
		c.log = cfg.Logger
	case cfg.Output != io.Discard:
		c.log = slog.New(slog.NewTextHandler(cfg.Output, nil))
	}
	for i := range cfg.Nodes {
		name := string(rune('a' + i))
		c.members = append(c.members, &member{
			name: name, number: i, dir: filepath.Join(cfg.Dir, name), build: cfg.Build, began: time.Now().Round(0), c: c,
			files: memfs.New(), crashes: rand.New(rand.NewPCG(cfg.Seed, uint64(100+i))), //nolint:gosec // a disk, no secret
		})
	}
	for shard := range c.shards() {
		c.marks[shard] = map[place]mark{}
	}
	for _, m := range c.members {
		if err := c.start(m); err != nil {
			return nil, errors.Join(err, c.Close())
		}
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

// founders are the voters of the beginning.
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

// names gives the cluster's name for a node and that of the one it was made of.
func (c *Cluster) names(node string) (cluster, recoveredFrom string) {
	switch c.restored {
	case "":
		return clusterName, ""
	case node:
		return restoredName, clusterName
	}
	return restoredName, ""
}

// lifeOf is nil for a node that is down, and for none.
func (c *Cluster) lifeOf(m *member) *life {
	if m == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return m.life
}

func (c *Cluster) build(m *member) uint8 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return m.build
}

// upgrade lets the members' builds rise one after the other while the faults
// go on: by one version in the first half of a run, to the newest in the second.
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

// tell lets the others see that a node's process has ended, true or not.
func (c *Cluster) tell(m *member) {
	c.mu.Lock()
	m.gone = time.Now()
	c.mu.Unlock()
	pause(c.cfg.Between.Delay, nil)
	for _, other := range c.members {
		l := c.lifeOf(other)
		if l == nil || other == m || !c.wires.reach(m.name, other.name) {
			continue
		}
		for shard := range c.shards() {
			l.group(shard).Suspect(m.name)
		}
	}
}

// refuse is what the host of an ended process does with every question: that
// nobody listens there is news each time.
func (c *Cluster) refuse(node string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.members {
		if m.name == node && !m.gone.IsZero() {
			m.gone = time.Now()
		}
	}
}

// clear takes back what was told of a node that lives.
func (c *Cluster) clear(m *member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m.gone = time.Time{}
}

// bend sets a member's clock: how far it is ahead, and by how much it runs too
// fast from now on.
func (c *Cluster) bend(m *member, ahead time.Duration, drift float64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m.began, m.ahead, m.drift = time.Now().Round(0), ahead, drift
}

// kill takes the power from nodes, all at the same instant.
func (c *Cluster) kill(members ...*member) {
	c.end(func(m *member) *memfs.FS { return m.files.Crash(m.crashes) }, members...)
}

// exit ends the processes of nodes alone: the kernel has what they wrote, and has not
// brought all of it to the disk yet.
func (c *Cluster) exit(members ...*member) {
	c.end(func(m *member) *memfs.FS { return m.files.Exit() }, members...)
}

func (c *Cluster) end(left func(*member) *memfs.FS, members ...*member) {
	var ends sync.WaitGroup
	for _, m := range members {
		c.mu.Lock()
		l := m.life
		m.life = nil
		c.mu.Unlock()
		if l != nil {
			ends.Go(func() { l.end(left) })
		}
	}
	ends.Wait()
}

// stop ends a node as planned: it gives leadership away and closes.
func (c *Cluster) stop(m *member) error {
	l := c.lifeOf(m)
	if l == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	for shard := range c.shards() {
		_ = l.group(shard).Drain(ctx) // nobody may be there to take over
	}
	return c.shut(m)
}

// shut closes a node in order, whatever it leads.
func (c *Cluster) shut(m *member) error {
	l := c.lifeOf(m)
	if l == nil {
		return nil
	}
	c.mu.Lock()
	m.life = nil
	c.mu.Unlock()
	err := l.close()
	close(l.dead)
	m.files = m.files.Exit()
	if err != nil && l.fatals() == nil {
		return fmt.Errorf("stop %s: %w", m.name, err)
	}
	return nil
}
