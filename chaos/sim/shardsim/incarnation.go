package shardsim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/wallet"
)

// incarnation is one run of a node's process, from its start to its exit.
type incarnation struct {
	c      *Cluster
	member *member
	gate   gate
	since  time.Time
	dead   chan struct{} // closed when the process has exited

	manager  *replica.Manager
	replicas map[uint32]*replica.Replica
	store    *storage.Store
	unwatch  func()
	journals map[uint32]*journal.Journal

	mu     sync.Mutex // guards the fields below
	groups map[uint32]*consensus.Group
	fatal  []error
}

// start starts a new simulated process on m, using m's existing files.
func (c *Cluster) start(m *member) error {
	l := &incarnation{
		c: c, member: m, since: time.Now(), dead: make(chan struct{}),
		replicas: map[uint32]*replica.Replica{}, journals: map[uint32]*journal.Journal{}, groups: map[uint32]*consensus.Group{},
	}
	m.starts++
	m.disk.replaced()
	cluster, _ := c.names(m.name)
	cfg := storage.Config{
		Dir: m.dir, Cluster: cluster, Node: m.name, OnFatal: l.onFatal, Commit: m.disk.commit(&l.gate), Now: time.Now,
		Log: c.cfg.Log, LogFS: m.files.In(logFolder), SegmentBytes: segmentBytes, Rand: l.random(0),
	}
	err := l.openStore(cfg)
	if err == nil {
		err = l.newManager()
	}
	if err != nil {
		return fmt.Errorf("start %s: %w", m.name, err)
	}
	for shard := range c.shards() {
		if err = l.openShard(shard); err != nil {
			return fmt.Errorf("start %s: %w", m.name, errors.Join(err, l.close()))
		}
	}
	l.watch()
	c.mu.Lock()
	defer c.mu.Unlock()
	m.incarnation, m.gone = l, time.Time{}
	return nil
}

// openStore opens the store on the member's files.
func (l *incarnation) openStore(cfg storage.Config) (err error) {
	m, file := l.member, l.member.nodeFile()
	if l.c.cfg.Break.LosesTail {
		m.disk.loses, cfg.LogFS = file.path, noSyncFS{cfg.LogFS}
		l.store, err = storage.Open(cfg)
		return err
	}
	if err := file.restore(); err != nil {
		return err
	}
	cfg.NodeCommit = file.commit(cfg.Commit)
	if l.store, err = storage.Open(cfg); err != nil {
		return err
	}
	return file.save(func() {})
}

// watch starts the node's background tasks, which run until l.unwatch is called. One
// task is the disk watchdog. In addition, each replica that was reset to empty gets a
// task that adds it back to its Raft group.
func (l *incarnation) watch() {
	ctx, cancel := context.WithCancel(context.Background())
	var tasks sync.WaitGroup
	l.unwatch = func() {
		cancel()
		tasks.Wait()
	}
	var groups []*consensus.Group
	for shard := range l.c.shards() {
		groups = append(groups, l.group(shard))
		if st := l.replicas[shard].AtStart; st.Joins {
			rejoin := replica.Rejoiner{Node: l.member.name, Manager: l.manager, Cluster: rejoinCalls{l}}
			tasks.Go(func() { rejoin.Run(ctx, shard, st) })
		}
	}
	lag := func() (oldest, normal time.Duration) {
		if l.gate.isShut() {
			return 0, 0 // the watchdog is frozen together with its node
		}
		return l.store.Lag()
	}
	tasks.Go(func() {
		// With this timeout, nodes outlast some of the planned disk faults and exit during others.
		consensus.Watch(ctx, consensus.WatchdogConfig{Lag: lag, Groups: groups, Logger: l.c.log, OnFatal: l.onFatal, Timeout: 5 * time.Second})
	})
}

// random returns a deterministic source of random bytes. Its seed combines the run's
// seed, the node, the node's start count and the given stream number.
func (l *incarnation) random(part uint32) *bytesOf {
	m := l.member
	return &bytesOf{rand.New(rand.NewPCG(l.c.cfg.Seed, uint64(m.starts)<<32|uint64(part)<<16|uint64(m.number)))} //nolint:gosec // a simulation has no secrets
}

// incarnationStream is the argument to l.random for generating the process and
// directory IDs. It must differ from the other values in use, which are 0 for the
// store and the shard ID for each shard.
const incarnationStream = 0xFFFF

// newManager creates the same replica manager that real nodes use, connected to the
// simulated disk and network.
func (l *incarnation) newManager() error {
	c, m := l.c, l.member
	id, err := replica.ReadIncarnation(l.store, l.random(incarnationStream))
	if err != nil {
		return err
	}
	l.manager = replica.NewManager(replica.Config{
		Store: l.store, DataDir: m.dir, Incarnation: id, Hello: peers{l}.hello,
		Now: time.Now, Log: c.log.With("node", m.name), Fatal: l.onFatal,
		Files: func(storeID uint32) (storage.Tree, storage.FS) {
			return of(storeID, m.files, journalFolder), of(storeID, m.files, snapshotFolder)
		},
		WrapLog: func(shard uint32, log storage.GroupLog) storage.GroupLog {
			return c.cfg.Break.log(corruptingLog{&fence{GroupLog: log, dead: l.dead, tell: func(wrong string) {
				c.addViolation("%s: %s in shard %d", m.name, wrong, shard)
			}}, m, shard})
		},
	})
	return nil
}

func (l *incarnation) openShard(shard uint32) error {
	r, err := l.manager.OpenShard(replica.ShardConfig{
		Shard: shard, Voters: l.c.founders(), Join: l.member.joins,
		Journal: journal.Config{SegmentRecords: l.c.cfg.SegmentRecords}, Group: l.groupConfig,
	})
	if err != nil {
		return err
	}
	l.replicas[shard], l.journals[shard] = r, r.Journal
	l.mu.Lock()
	defer l.mu.Unlock()
	l.groups[shard] = r.Group
	// A node automatically replaces a corrupt replica with an empty one. Treat that as
	// an error unless a fault corrupted the replica on purpose. Otherwise the
	// replacement could hide a bug that loses data in an ordinary crash.
	if r.AtStart.Joins && !l.member.mayReplace {
		return fmt.Errorf("the replica of shard %d was replaced, although no fault corrupted it", shard)
	}
	return nil
}

func (l *incarnation) groupConfig(r *replica.Replica) consensus.Config {
	c, m := l.c, l.member
	cluster, before := c.names(m.name)
	return consensus.Config{
		Cluster: cluster, RecoveredFrom: before, Node: m.name, HomeOf: c.homeOf(r.Shard), Timers: c.cfg.Timers,
		Transport: newPort(c.network, address{r.Shard, m.name}, &l.gate), Peers: peers{l}, Witness: peers{l},
		Bootstrap: bootstrap, LedgerVersion: peers{l}.ledgerVersion, Now: m.now, Rand: l.random(r.Shard),
		Compare: &consensus.CompareConfig{
			Ask: func(ctx context.Context, node string, question []byte) ([]byte, error) {
				return peers{l}.compare(ctx, r.Shard, node, question)
			},
			OnDiffers: func(d consensus.Difference) { l.onFatal(d) }, OnStill: func(uint64) {},
		},
		Logger: c.log.With("node", m.name), Observer: watcher{l}, RaftLogger: l.libraryLog(),
	}
}

// raftLog returns the log of the current replica of a shard.
func (l *incarnation) raftLog(shard uint32) storage.GroupLog {
	return l.store.Group(l.replicas[shard].AtStart.StoreID(shard))
}

// libraryLog returns the logger for the Raft library.
func (l *incarnation) libraryLog() hclog.Logger {
	if l.c.cfg.Output == io.Discard {
		return hclog.NewNullLogger()
	}
	return hclog.New(&hclog.LoggerOptions{Name: l.member.name, Output: l.c.cfg.Output, Level: hclog.Info})
}

// homeOf returns the function that picks a shard's preferred leader. Real nodes pick
// it by region.
func (c *Cluster) homeOf(shard uint32) func(voters []string) string {
	home := c.members[int(shard-1)%len(c.members)].name
	return func(voters []string) string {
		if slices.Contains(voters, home) {
			return home
		}
		return ""
	}
}

// end kills the simulated process and cuts it off from the network and its files. It
// calls the given function to get the disk contents that survive.
func (l *incarnation) end(left func(*member) *memfs.FS) {
	close(l.dead)
	for shard := range l.c.shards() {
		if p := l.c.network.port(address{shard, l.member.name}); p != nil {
			_ = p.Close()
		}
	}
	l.gate.open()
	m := l.member
	m.files = left(m)
	l.store.Abandon()
	for _, j := range l.journals {
		j.Abandon(-1)
	}
	_ = l.close() // fails because the files have been abandoned
	m.disk.lose()
}

// close shuts down the groups, the journals and the store.
func (l *incarnation) close() error {
	if l.unwatch != nil {
		l.unwatch()
	}
	var errs []error
	for shard := range l.c.shards() {
		if g := l.group(shard); g != nil {
			errs = append(errs, l.closeGroup(shard, g))
		}
	}
	for _, j := range l.journals {
		errs = append(errs, j.Close())
	}
	return errors.Join(append(errs, l.store.Close())...)
}

// closesWithin is how long a replica may take to stop.
const closesWithin = time.Minute

// closeGroup closes a replica and reports a violation if that hangs.
func (l *incarnation) closeGroup(shard uint32, g *consensus.Group) error {
	closed := make(chan error, 1)
	go func() { closed <- g.Close() }()
	late := time.NewTimer(closesWithin)
	defer late.Stop()
	select {
	case err := <-closed:
		return err
	case <-late.C:
	}
	err := fmt.Errorf("%s: its replica of shard %d does not stop", l.member.name, shard)
	l.c.addViolation("%v", err)
	if p := l.c.network.port(address{shard, l.member.name}); p != nil {
		_ = p.Close() // unblocks the replica
	}
	return errors.Join(err, <-closed)
}

// group returns the replica of a shard, or nil if it is not open yet.
func (l *incarnation) group(shard uint32) *consensus.Group {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.groups[shard]
}

func (l *incarnation) isDead() bool {
	select {
	case <-l.dead:
		return true
	default:
		return false
	}
}

func (l *incarnation) onFatal(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fatal = append(l.fatal, err)
}

func (l *incarnation) fatals() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return errors.Join(l.fatal...)
}

// bytesOf is a reader of pseudo-random bytes.
type bytesOf struct{ rng *rand.Rand }

func (s *bytesOf) Read(b []byte) (int, error) {
	for i := range b {
		b[i] = byte(s.rng.Uint32())
	}
	return len(b), nil
}

// bootstrap returns the operations that add the operator and the games to a new shard.
func bootstrap(s *wallet.Shard) []wallet.Op {
	var ops []wallet.Op
	if _, ok := s.OperatorProfile(operator); !ok {
		ops = append(ops, &wallet.Operator{Operator: operator, Jurisdiction: "test"})
	}
	if len(s.Games()) == 0 {
		for _, name := range games {
			ops = append(ops, onOffer(name, 1))
		}
	}
	return ops
}

// peers implements the calls between nodes that do not go through Raft.
type peers struct{ l *incarnation }

// others returns the simulated processes of the given voters. It omits this node and
// the voters that are down, frozen or unreachable.
func (p peers) others(voters []string) []*incarnation {
	var found []*incarnation
	if p.l.isDead() {
		return nil
	}
	for _, m := range p.l.c.hosts {
		incarnation := p.l.c.incarnationOf(m)
		if m == p.l.member || incarnation == nil || incarnation.gate.isShut() || p.l.gate.isShut() || !p.l.c.network.reach(p.l.member.name, m.name) {
			continue
		}
		if slices.Contains(voters, m.name) {
			found = append(found, incarnation)
		}
	}
	return found
}

// Clocks reads the clocks of a quorum that includes this node.
func (p peers) Clocks(ctx context.Context, voters []string) ([]int64, error) {
	if !p.roundTrip(ctx, voters...) {
		return nil, ctx.Err()
	}
	readings := []int64{p.l.member.now().UnixMilli()}
	for _, other := range p.others(voters) {
		if 2*len(readings) <= len(voters) {
			readings = append(readings, other.member.now().UnixMilli())
		}
	}
	if 2*len(readings) <= len(voters) {
		return nil, fmt.Errorf("%d clocks of %d voters: %w", len(readings), len(voters), errUnreachable)
	}
	return readings, nil
}

// Segment fetches a journal segment from another node.
func (p peers) Segment(ctx context.Context, shard uint32, voters []string, ref journal.SegmentRef) (io.ReadCloser, error) {
	if !p.roundTrip(ctx, voters...) {
		return nil, ctx.Err()
	}
	err := errUnreachable
	for _, other := range p.others(voters) {
		var body io.ReadCloser
		if body, err = other.journals[shard].OpenSegment(ref); err == nil {
			p.l.c.count(&p.l.c.segments)
			return body, nil
		}
	}
	return nil, err
}

// SegmentIndex fetches a page of another node's segment index.
func (p peers) SegmentIndex(ctx context.Context, shard uint32, voter string, request []byte) ([]byte, error) {
	if !p.roundTrip(ctx, voter) {
		return nil, ctx.Err()
	}
	for _, other := range p.others([]string{voter}) {
		return other.journals[shard].ServeIndex(request)
	}
	return nil, errUnreachable
}

func (p peers) Healthy(node string) time.Duration {
	for _, other := range p.others([]string{node}) {
		return max(time.Since(other.since), time.Nanosecond)
	}
	return 0
}

// hello exchanges Hello messages with another node. Replicas use them to tell each
// other how far each member had progressed, which exposes a member that has lost data.
func (p peers) hello(ctx context.Context, node string, shard uint32, hello consensus.Hello) (consensus.Hello, error) {
	if !p.roundTrip(ctx, node) {
		return consensus.Hello{}, ctx.Err()
	}
	for _, other := range p.others([]string{node}) {
		return other.group(shard).Hello(hello), nil
	}
	return consensus.Hello{}, errUnreachable
}

// compare sends a replica comparison request to another node.
func (p peers) compare(ctx context.Context, shard uint32, node string, question []byte) ([]byte, error) {
	if !p.roundTrip(ctx, node) {
		return nil, ctx.Err()
	}
	for _, other := range p.others([]string{node}) {
		return other.group(shard).Compare(question)
	}
	return nil, errUnreachable
}

// Gone returns when the node was last seen to have exited, or the zero time.
func (p peers) Gone(node string) time.Time {
	p.l.c.mu.Lock()
	defer p.l.c.mu.Unlock()
	for _, m := range p.l.c.members {
		if m.name == node {
			return m.gone
		}
	}
	return time.Time{}
}

// Testify asks another node to confirm that the shard's leader has exited.
func (p peers) Testify(ctx context.Context, node string, shard uint32, question []byte) ([]byte, error) {
	if !p.roundTrip(ctx, node) {
		return nil, ctx.Err()
	}
	for _, other := range p.others([]string{node}) {
		return other.group(shard).Testify(ctx, question)
	}
	p.l.c.refuse(node)
	return nil, errUnreachable
}

// ledgerVersion returns the highest ledger version that another node supports.
func (p peers) ledgerVersion(_ context.Context, node string) (uint8, error) {
	for _, other := range p.others([]string{node}) {
		return p.l.c.build(other.member), nil
	}
	return 0, errUnreachable
}

// watcher checks a replica after each entry that it commits as leader.
type watcher struct{ l *incarnation }

func (w watcher) Committed(shard uint32, _ int, _ time.Duration) {
	w.l.c.look(w.l, shard)
}

func (w watcher) LeaderChanged(uint32, string) { w.l.c.wakeProbes() }
