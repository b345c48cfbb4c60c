package trio

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/transport/sockets"
	"github.com/edgereel/edgereel/wallet"
)

// ClusterConfig describes three nodes.
type ClusterConfig struct {
	// Parent is where the cluster's temporary directory is created. The default is the
	// system's temporary directory. Close removes the cluster's directory.
	Parent string
	Shards int
	// Store is the log implementation, config.LogBolt or config.LogSegments. If it is
	// empty, the default for new nodes is used.
	Store string
	// RTT is the emulated round-trip time between nodes. 0 adds no delay.
	RTT time.Duration
	// Log receives the nodes' JSON logs. If it is nil, they are discarded.
	Log io.Writer
}

// Cluster runs three nodes in this process. Its fields do not change after New, except
// that Stop and Start update c.nodes.
type Cluster struct {
	cfg     ClusterConfig
	backup  config.Backup
	dir     string
	members []member
	nodes   []*running
}

// running is a started node with its telemetry and journals.
type running struct {
	*node.Node
	telemetry *telemetry.Telemetry
	journals  map[uint32]*journal.Journal
}

// New starts three nodes and waits until every shard has a responsive leader.
func New(ctx context.Context, cfg ClusterConfig) (*Cluster, error) {
	return newCluster(ctx, cfg, config.Backup{})
}

func newCluster(ctx context.Context, cfg ClusterConfig, backup config.Backup) (_ *Cluster, err error) {
	if cfg.Shards < 1 {
		return nil, errors.New("a cluster needs at least one shard")
	}
	if cfg.Log == nil {
		cfg.Log = io.Discard
	}
	c := &Cluster{cfg: cfg, backup: backup, nodes: make([]*running, len(regions))}
	if c.dir, err = os.MkdirTemp(cfg.Parent, "edgereel-bench-*"); err != nil {
		return nil, fmt.Errorf("create a directory for the nodes: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Close())
		}
	}()
	conns := make([]net.PacketConn, len(regions))
	for i, region := range regions {
		if conns[i], err = sockets.From(ctx).ListenUDP(provision.Loopback + ":0"); err != nil {
			return nil, errors.Join(err, closeAll(conns))
		}
		c.members = append(c.members, member{name: region + "-1", region: region, address: conns[i].LocalAddr().String()})
	}
	if err := c.layout(); err != nil {
		return nil, errors.Join(err, closeAll(conns))
	}
	for i := range c.members {
		socket := conns[i]
		conns[i] = nil
		if err := c.start(ctx, i, socket); err != nil {
			return nil, errors.Join(err, closeAll(conns))
		}
	}
	for shard := 1; shard <= cfg.Shards; shard++ {
		if err := c.awaitLeader(ctx, uint32(shard)); err != nil {
			return nil, err
		}
	}
	return c, nil
}

func closeAll(conns []net.PacketConn) error {
	var err error
	for _, s := range conns {
		if s != nil {
			err = errors.Join(err, s.Close())
		}
	}
	return err
}

// Store returns the name of the nodes' Raft log implementation.
func (c *Cluster) Store() string {
	if c.cfg.Store == "" {
		return config.DefaultLog
	}
	return c.cfg.Store
}

// start starts node i, which takes ownership of socket.
func (c *Cluster) start(ctx context.Context, i int, socket net.PacketConn) error {
	m := &c.members[i]
	socket, err := node.Emulate(m.config, socket)
	if err != nil {
		return errors.Join(err, socket.Close())
	}
	tel, err := telemetry.New(telemetry.Config{
		Cluster: clusterName, Node: m.name, Region: m.region, Build: node.Build(), LogLevel: "info", LogOutput: c.cfg.Log,
	})
	if err != nil {
		return errors.Join(fmt.Errorf("start %s: %w", m.name, err), socket.Close())
	}
	r := &running{telemetry: tel}
	r.Node, err = node.New(ctx, node.Options{
		Config: m.config, Telemetry: tel, Sockets: node.Sockets{Mesh: socket},
		OnStore: func(_ *storage.Store, journals map[uint32]*journal.Journal) { r.journals = journals },
	})
	if err != nil {
		return fmt.Errorf("start %s: %w", m.name, err)
	}
	c.nodes[i] = r
	return nil
}

// Start restarts a stopped node with its previous files and address.
func (c *Cluster) Start(ctx context.Context, i int) error {
	socket, err := sockets.From(ctx).ListenUDP(c.members[i].address)
	if err != nil {
		return fmt.Errorf("start %s: %w", c.members[i].name, err)
	}
	return c.start(ctx, i, socket)
}

// Stop closes a node without transferring leadership.
func (c *Cluster) Stop(i int) error {
	r := c.nodes[i]
	c.nodes[i] = nil
	if r == nil {
		return nil
	}
	if err := errors.Join(r.Close(), r.telemetry.Close(context.Background())); err != nil {
		return fmt.Errorf("stop %s: %w", c.members[i].name, err)
	}
	return nil
}

// Close stops all nodes and removes their files.
func (c *Cluster) Close() error {
	errs := make([]error, len(c.nodes), len(c.nodes)+1)
	var ends sync.WaitGroup
	for i := range c.nodes {
		ends.Go(func() { errs[i] = c.Stop(i) })
	}
	ends.Wait()
	return errors.Join(append(errs, os.RemoveAll(c.dir))...)
}

// Group returns the replica that leads the shard. If there is no leader, it returns an
// arbitrary replica, or nil if no node is running. It must not be called concurrently
// with Stop or Start.
func (c *Cluster) Group(shard uint32) *consensus.Group {
	if r := c.leader(shard); r != nil {
		return r.Group(shard)
	}
	return nil
}

// leader returns the node of [Cluster.Group].
func (c *Cluster) leader(shard uint32) (found *running) {
	for _, r := range c.nodes {
		if r == nil {
			continue
		}
		if found = r; r.Group(shard).Leads() {
			break
		}
	}
	return found
}

// leaderWait is the timeout of awaitLeader.
const leaderWait = 30 * time.Second

// awaitLeader waits until a shard serves a linearizable read.
func (c *Cluster) awaitLeader(ctx context.Context, shard uint32) error {
	ctx, cancel := context.WithTimeout(ctx, leaderWait)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		_, err := c.Group(shard).Submit(ctx, consensus.Propose(wallet.ID{}, &wallet.Read{}))
		var refused *wallet.Refusal
		if err == nil || errors.As(err, &refused) && refused.Effect == wallet.NotApplied {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("shard %d has no responsive leader: %w", shard, err)
		case <-c.Failed():
			return fmt.Errorf("shard %d: %w", shard, c.Err())
		case <-tick.C:
		}
	}
}

// Failed returns a channel that is closed if the lowest-numbered running node fails.
// The other nodes are not watched; Err covers all of them. Failed returns nil if no
// node is running.
func (c *Cluster) Failed() <-chan struct{} {
	for _, r := range c.nodes {
		if r != nil {
			return r.Failed()
		}
	}
	return nil
}

// Err returns the fatal errors of the nodes, or nil if none has failed.
func (c *Cluster) Err() error {
	var errs []error
	for i, r := range c.nodes {
		if r != nil && r.Err() != nil {
			errs = append(errs, fmt.Errorf("%s: %w", c.members[i].name, r.Err()))
		}
	}
	return errors.Join(errs...)
}

// Fsyncs returns the total number of log fsyncs on all running nodes.
func (c *Cluster) Fsyncs() (uint64, error) {
	var n uint64
	for _, r := range c.nodes {
		if r == nil {
			continue
		}
		families, err := r.telemetry.Registry.Gather()
		if err != nil {
			return 0, fmt.Errorf("read the nodes' metrics: %w", err)
		}
		for _, f := range families {
			if f.GetName() != "edgereel_fsync_seconds" {
				continue
			}
			for _, m := range f.GetMetric() {
				n += m.GetHistogram().GetSampleCount()
			}
		}
	}
	return n, nil
}
