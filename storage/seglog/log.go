package seglog

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

const (
	defaultSegmentBytes = 16 << 20
	firstSegmentBytes   = 1 << 20
	minSegmentBytes     = 4 * sectorBytes
	defaultCacheBytes   = 8 << 20
	// maxBatchBytes limits the data per fsync, and so the time that one batch can
	// delay later writes.
	maxBatchBytes = 8 << 20
	// maxCallBytes limits the size of one StoreLogs call, which is never split across
	// batches.
	maxCallBytes = 1 << 30
)

// Config configures a Log.
type Config struct {
	Dir     string // the log's own directory; created if missing
	Cluster string // cluster id; a log of another cluster is refused
	Node    string // node name; a log of another node is refused
	// Existing means that this node has used its log before, so a directory without
	// segments is an error.
	Existing bool

	// SegmentBytes is the full segment size, rounded up to whole sectors. The default
	// is 16 MiB. The first segment is at most 1 MiB, and each later one doubles up to
	// this size.
	SegmentBytes int64
	CacheBytes   int // bytes of recent entries kept in memory per group, 8 MiB by default

	Logger *slog.Logger
	// OnFatal is called once, with no locks held, if a write, fsync or directory
	// operation fails, or if the compaction of an old segment finds a corrupt record.
	// The process should exit, because the Log accepts no more writes.
	OnFatal  func(error)
	Observer disk.Observer
	Now      func() time.Time // for durations given to Observer
	Rand     io.Reader        // source of segment salts
	Commit   disk.CommitFunc  // fault injection around write and fsync of a batch
	FS       disk.FS          // if nil, the directory Dir is used
}

// Log stores the Raft logs of all of a node's groups in shared segment files.
//
// The writer goroutine owns the fields marked below, segment.live and Group.disk, and
// is the only goroutine that modifies an index. mu guards the block of fields that
// follows it and is never held during I/O. Acquire Group.mu before Log.mu.
type Log struct {
	cfg       Config
	owner     [ownerSize]byte
	report    disk.Report
	wake      chan struct{} // signals pending requests or shutdown
	sweepWake chan struct{} // signals that dead is not empty
	carryWake chan struct{} // signals that carrySegment is set
	spare     chan *segment // from the preparer to the writer
	broken    chan struct{} // closed when the log has failed
	stopped   chan struct{} // closed when the writer has stopped
	abandoned chan struct{}
	workers   sync.WaitGroup
	lag       disk.LagMeter
	shut      atomic.Bool // lock-free copy of closed
	awaited   atomic.Bool // the writer waits for the next segment

	mu           sync.Mutex
	moved        *sync.Cond // broadcast when durable, queued, failed, dropped or ended changes
	pending      []*request
	ticket       uint64 // sequence number of the last queued request
	durable      uint64 // all requests up to this ticket are on disk
	queued       int    // bytes queued but not yet durable
	closed       bool
	dropped      bool // abandoned: pending requests are not written any more
	ended        bool // the writer has stopped
	failed       error
	groups       map[uint32]*Group
	segments     map[uint32]*segment // changed by the writer only
	dead         []*segment          // to be removed, oldest first
	carrySegment uint32              // the segment whose live entries are being copied out; 0 if none

	closeOnce sync.Once
	closeErr  error

	// Owned by the writer goroutine.
	spent  []*request // previous pending slice, kept for reuse
	order  []*segment // oldest first; the last is written to
	tail   int64      // offset of the next batch in the last segment
	number uint64     // number of the next batch
	live   int64      // bytes of live records in all segments
	buf    []byte     // the batch under construction

	// Owned by the preparer goroutine.
	spares    []*segment // preallocated segments, oldest first
	full      bool       // the last preallocation failed because the disk was full
	next      uint64     // number of the next segment to make
	nextBytes int64      // size of that segment; starts small and doubles, so idle nodes use little space
}

// Open opens or creates the log in cfg.Dir, verifies every record and starts
// the goroutines. The Log must be closed.
func Open(cfg Config) (*Log, error) {
	if cfg.Dir == "" || cfg.Cluster == "" || cfg.Node == "" {
		return nil, errors.New("open log: Dir, Cluster and Node must be set")
	}
	if cfg.SegmentBytes < 0 || cfg.SegmentBytes > maxCallBytes {
		return nil, fmt.Errorf("open log: SegmentBytes %d is not between 0 and %d", cfg.SegmentBytes, maxCallBytes)
	}
	cfg.setDefaults()
	l := &Log{
		cfg:       cfg,
		owner:     ownerOf(cfg.Cluster, cfg.Node),
		wake:      make(chan struct{}, 1),
		sweepWake: make(chan struct{}, 1),
		carryWake: make(chan struct{}, 1),
		spare:     make(chan *segment),
		broken:    make(chan struct{}),
		stopped:   make(chan struct{}),
		abandoned: make(chan struct{}),
		groups:    make(map[uint32]*Group),
		segments:  make(map[uint32]*segment),
		number:    1,
		next:      1,
		nextBytes: min(firstSegmentBytes, cfg.SegmentBytes),
		lag:       disk.LagMeter{Now: cfg.Now},
	}
	l.moved = sync.NewCond(&l.mu)
	if err := l.recover(); err != nil {
		_ = l.closeFiles()
		return nil, fmt.Errorf("open log in %s: %w", cfg.Dir, err)
	}
	for _, g := range l.groups {
		g.view = g.index.extent()
	}
	l.run(l.write)
	l.run(l.prepare)
	l.run(l.carry)
	return l, nil
}

func (c *Config) setDefaults() {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Rand == nil {
		c.Rand = rand.Reader
	}
	if c.Commit == nil {
		c.Commit = func(_ <-chan struct{}, commit func() error) error { return commit() }
	}
	if c.CacheBytes == 0 {
		c.CacheBytes = defaultCacheBytes
	}
	if c.SegmentBytes == 0 {
		c.SegmentBytes = defaultSegmentBytes
	}
	c.SegmentBytes = max((c.SegmentBytes+sectorBytes-1)/sectorBytes*sectorBytes, minSegmentBytes)
	if c.FS == nil {
		c.FS = disk.Dir(c.Dir)
	}
}

// Group returns the log of a group. The same id always returns the same handle.
func (l *Log) Group(id uint32) *Group {
	l.mu.Lock()
	defer l.mu.Unlock()
	g := l.groups[id]
	if g == nil {
		g = &Group{log: l, id: id, cache: tailCache{limit: l.cfg.CacheBytes}}
		l.groups[id] = g
	}
	return g
}

// Report returns the results of the recovery done by Open.
func (l *Log) Report() disk.Report { return l.report }

// Lag returns the age of the oldest pending write and the p99 latency of recent
// writes.
func (l *Log) Lag() (oldest, p99 time.Duration) { return l.lag.Lag() }

// fail makes the Log reject all later writes. It returns false if the Log had already
// failed or was abandoned. Queued entries stay visible but never become durable.
func (l *Log) fail(err error) (first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending = nil
	if l.failed != nil || l.dropped {
		return false
	}
	l.failed = err
	close(l.broken)
	l.moved.Broadcast()
	return true
}

// run starts f in a goroutine and fails the Log if f returns an error. OnFatal is
// called after workers.Done, so that it can call Close without a deadlock.
func (l *Log) run(f func() error) {
	l.workers.Add(1)
	go func() {
		err := f()
		first := err != nil && l.fail(err)
		l.workers.Done()
		if !first {
			return
		}
		l.cfg.Logger.Error("log has failed, rejecting all further writes", "error", err)
		if l.cfg.OnFatal != nil {
			l.cfg.OnFatal(err)
		}
	}()
}

// Close flushes pending writes, appends a clean-shutdown marker, stops the goroutines
// and closes the files. It is idempotent. Later calls to other methods return
// disk.ErrClosed.
func (l *Log) Close() error { return l.stop(false) }

// Abandon simulates a process crash. Pending writes fail, and a batch in progress may
// or may not complete. Afterwards this Log and its groups never touch the files, so
// the directory can be reopened immediately. Unsynced data stays in the files unless
// the FS simulates its loss.
func (l *Log) Abandon() { _ = l.stop(true) }

func (l *Log) stop(drop bool) error {
	l.closeOnce.Do(func() {
		l.mu.Lock()
		l.closed, l.dropped = true, drop
		l.mu.Unlock()
		l.shut.Store(true)
		l.moved.Broadcast()
		if drop {
			close(l.abandoned)
		}
		kick(l.wake)
		kick(l.sweepWake)
		l.workers.Wait()
		l.closeErr = l.closeFiles()
	})
	return l.closeErr
}

func (l *Log) closeFiles() error {
	l.mu.Lock()
	var files []disk.File
	for n, s := range l.segments {
		delete(l.segments, n)
		if s.gone = true; s.readers == 0 { // else the last reader closes it
			files = append(files, s.file)
		}
	}
	for _, s := range append(l.spares, l.dead...) {
		if s.gone = true; s.readers == 0 {
			files = append(files, s.file)
		}
	}
	l.spares, l.dead = nil, nil
	l.mu.Unlock()
	var err error
	for _, f := range files {
		err = errors.Join(err, f.Close())
	}
	return err
}

func kick(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
