package storage

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"go.etcd.io/bbolt"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/filelock"
	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/seglog"
)

// Subdirectories of the data directory. Each contains one directory per group.
const (
	journalFolder  = "journal"
	snapshotFolder = "snapshots"
)

// growBytes is how much the node file grows at a time.
const growBytes = 1 << 20

// newSuffix marks a node file that is still being created.
const newSuffix = ".new"

// lockWait is how long Open waits for another process to release the file lock.
const lockWait = time.Second

// Config configures a Store.
type Config struct {
	Dir     string // data directory of the node; created when missing
	Cluster string // cluster id; a directory of another cluster is refused
	Node    string // node name; a directory of another node is refused
	// Log is the log kind for a new directory. The default is LogBolt. An existing
	// directory keeps its kind.
	Log    LogKind
	Logger *slog.Logger
	// OnFatal is called once, without locks held, when a commit or fsync has
	// failed. The process should exit: the Store takes no more writes.
	OnFatal    func(error)
	Observer   Observer
	Now        func() time.Time // for durations given to Observer
	Commit     CommitFunc       // optional fault injection around every commit
	NodeCommit CommitFunc       // overrides Commit for the node file if not nil
	CacheBytes int              // bytes of recent log records kept per group, 8 MiB by default

	// These fields apply only to a segment log.
	SegmentBytes int64     // see seglog.Config.SegmentBytes
	Rand         io.Reader // source of segment salts; crypto/rand by default
	LogFS        FS        // if nil, LogDir under Dir is used

	// anew allows creating a store next to existing journals. See OpenAnew.
	anew bool
}

func (s *Store) note(torn int, msg string, args ...any) {
	s.cfg.Logger.Warn(msg, args...) //nolint:sloglint // the callers' messages are constants
	s.report.Add(torn, msg, args...)
}

// Store holds a node's Raft logs, stable stores and marks, which are small metadata
// values. They are stored in the node file, a bbolt database, except that the logs may
// be in separate segment files.
//
// The writer goroutine owns the bbolt write transaction, the fields marked below and
// each group's disk state. mu guards the rest and is never held during I/O.
type Store struct {
	cfg       Config
	db        *bbolt.DB
	report    Report
	wake      chan struct{} // signals pending requests or shutdown
	done      chan struct{} // closed when the writer has stopped
	abandoned chan struct{}

	mu      sync.Mutex
	pending []*request
	closed  bool
	dropped bool // abandoned: pending requests are not written any more
	failed  error
	groups  map[uint32]*Group
	marks   map[string][]byte // published; values are never changed in place

	closeOnce sync.Once
	closeErr  error
	lag       disk.LagMeter
	log       *seglog.Log // nil when the logs are in the node file
	fatal     sync.Once

	// Owned by the writer goroutine.
	identity  identity
	diskMarks map[string][]byte
}

// Open opens or creates the node file in cfg.Dir, verifies it, increments the boot
// counter and starts the writer. The caller must close the Store.
func Open(cfg Config) (*Store, error) {
	if cfg.Dir == "" || cfg.Cluster == "" || cfg.Node == "" {
		return nil, errors.New("open storage: Dir, Cluster and Node must be set")
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Commit == nil {
		cfg.Commit = func(_ <-chan struct{}, commit func() error) error { return commit() }
	}
	if cfg.NodeCommit == nil {
		cfg.NodeCommit = cfg.Commit
	}
	if cfg.Log == 0 {
		cfg.Log = LogBolt
	}
	if cfg.CacheBytes == 0 {
		cfg.CacheBytes = 8 << 20
	}
	s := &Store{
		cfg:       cfg,
		wake:      make(chan struct{}, 1),
		done:      make(chan struct{}),
		abandoned: make(chan struct{}),
		groups:    make(map[uint32]*Group),
		lag:       disk.LagMeter{Now: cfg.Now},
	}
	dirty, err := s.open()
	if err != nil {
		return nil, fmt.Errorf("open storage in %s: %w", cfg.Dir, err)
	}
	go s.write()
	if err := s.cleanLeftovers(dirty); err != nil {
		_ = s.Close()
		return nil, fmt.Errorf("open storage in %s: %w", cfg.Dir, err)
	}
	return s, nil
}

// open opens the files and returns the groups with leftover keys from an interrupted
// truncation.
func (s *Store) open() ([]*Group, error) {
	if err := durable.MakeDirs(s.cfg.Dir); err != nil {
		return nil, err
	}
	path := filepath.Join(s.cfg.Dir, nodeFileName)
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		if err := create(s.cfg, path); err != nil {
			return nil, err
		}
	} else if err != nil {
		return nil, err
	}
	db, l, err := openVerified(path, s.cfg.check)
	if err != nil {
		return nil, err
	}
	db.AllocSize = growBytes
	s.db = db
	if err := removeUnfinished(s.cfg.Dir); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	dirty := s.adopt(l)
	if err = s.openLog(); err == nil {
		if err = s.countBoot(); err != nil {
			err = fmt.Errorf("count boot: %w", err)
		}
	}
	if err != nil {
		_ = s.closeFiles()
		return nil, err
	}
	return dirty, nil
}

// check returns an error if the directory belongs to another cluster or node.
func (c Config) check(l *loaded) error {
	if l.identity.cluster != c.Cluster {
		return fmt.Errorf("%w: it was created for cluster %q, this node is configured for %q; point it at its own data directory",
			ErrForeignCluster, l.identity.cluster, c.Cluster)
	}
	if l.identity.node != c.Node {
		return &foreignNodeError{owner: l.identity.node, node: c.Node}
	}
	return nil
}

// foreignNodeError is ErrForeignNode with the name of the directory's node.
type foreignNodeError struct{ owner, node string }

func (e *foreignNodeError) Error() string {
	return fmt.Sprintf("%v: it was created for node %q, this node is %q; point it at its own data directory", ErrForeignNode, e.owner, e.node)
}

func (*foreignNodeError) Unwrap() error { return ErrForeignNode }

// Owner lets a recovery open the directory of another survivor.
func (e *foreignNodeError) Owner() string { return e.owner }

func (s *Store) adopt(l *loaded) (dirty []*Group) {
	s.identity, s.marks, s.diskMarks = l.identity, l.marks, l.marks
	if l.torn {
		s.note(1, "torn unacknowledged transaction dropped", "file", nodeFileName)
	}
	for id, lg := range l.groups {
		g := newGroup(s, id)
		g.disk, g.view = lg.logRange, lg.logRange
		g.diskStable, g.stable = lg.stable, lg.stable
		s.groups[id] = g
		if lg.leftover {
			dirty = append(dirty, g)
		}
	}
	return dirty
}

func (s *Store) countBoot() error {
	s.identity.boot++
	return s.db.Update(func(tx *bbolt.Tx) error { return putIdentity(tx, s.identity) })
}

func putIdentity(tx *bbolt.Tx, id identity) error {
	return tx.Bucket([]byte(bucketNode)).Put([]byte(keyIdentity), id.seal())
}

// create initializes the node file under a temporary name and then moves it into
// place, so a node file always has an identity.
func create(cfg Config, path string) error {
	if names, err := cfg.logFS().List(); err == nil && len(names) > 0 {
		return fmt.Errorf("%w: %s has a log but no %s; "+adviceIfIncomplete,
			ErrMissing, cfg.Dir, nodeFileName)
	}
	for _, name := range []string{journalFolder, snapshotFolder} {
		if cfg.anew && name == journalFolder {
			continue
		}
		if entries, err := os.ReadDir(filepath.Join(cfg.Dir, name)); err == nil && len(entries) > 0 {
			return fmt.Errorf("%w: %s has a %s directory but no %s; "+adviceIfIncomplete,
				ErrMissing, cfg.Dir, name, nodeFileName)
		}
	}
	// Use a unique name, because another process may be initializing the same
	// directory.
	f, err := os.CreateTemp(cfg.Dir, nodeFileName+newSuffix+"-*")
	if err != nil {
		return fmt.Errorf("create node file: %w", err)
	}
	tmp := f.Name()
	defer func() { _ = os.Remove(tmp) }() // claim has linked the file to its final name
	if err := f.Close(); err != nil {
		return fmt.Errorf("create node file: %w", err)
	}
	db, err := bbolt.Open(tmp, 0o600, boltOptions())
	if err != nil {
		return fmt.Errorf("create node file: %w", err)
	}
	db.AllocSize = growBytes
	err = db.Update(func(tx *bbolt.Tx) error {
		b, err := tx.CreateBucket([]byte(bucketNode))
		if err != nil {
			return err
		}
		if err := b.Put([]byte(keyMarks), disk.Seal(keyMarks, encodeTable(nil))); err != nil {
			return err
		}
		// The boot counter starts at 1, because 0 means that the file has no identity
		// record. Open increments the counter, so the first value that callers see is
		// 2.
		return putIdentity(tx, identity{boot: 1, cluster: cfg.Cluster, node: cfg.Node, log: cfg.Log})
	})
	if cerr := db.Close(); err == nil {
		err = cerr
	}
	if err == nil {
		err = claim(tmp, path)
	}
	if err != nil {
		return fmt.Errorf("create node file: %w", err)
	}
	return nil
}

// claim links tmp to path unless another process has created path first. A rename
// could overwrite that process's votes. The file lock then decides which process
// continues.
func claim(tmp, path string) error {
	err := os.Link(tmp, path)
	if errors.Is(err, os.ErrPermission) || errors.Is(err, errors.ErrUnsupported) { // hard links are not supported
		if _, serr := os.Stat(path); errors.Is(serr, os.ErrNotExist) {
			err = os.Rename(tmp, path)
		}
	}
	if errors.Is(err, os.ErrNotExist) { // the other process may have removed our temporary file
		if _, serr := os.Stat(path); serr == nil {
			err = nil
		}
	}
	if err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	return durable.SyncDir(filepath.Dir(path))
}

// removeUnfinished removes leftover temporary node files.
func removeUnfinished(dir string) error {
	left, err := filepath.Glob(filepath.Join(dir, nodeFileName+newSuffix+"*"))
	for _, path := range left {
		if rerr := os.Remove(path); rerr != nil && !errors.Is(rerr, os.ErrNotExist) {
			err = errors.Join(err, rerr)
		}
	}
	return err
}

// boltOptions returns the bbolt options for node.db. The freelist is not persisted,
// because it is large after a compaction. bbolt must then scan the file to rebuild it,
// but Open reads the whole file anyway to verify checksums. The initial memory map is
// large so that remapping, which waits for all readers, is rare.
func boltOptions() *bbolt.Options {
	return &bbolt.Options{
		Timeout:         lockWait,
		NoFreelistSync:  true,
		FreelistType:    bbolt.FreelistMapType,
		InitialMmapSize: 64 << 20,
		NoStatistics:    true,
	}
}

// openVerified locks and verifies the file before bbolt maps it. Corruption that
// occurs later can crash the process (bbolt issue 1225), and the next open reports it.
func openVerified(path string, check func(*loaded) error) (db *bbolt.DB, l *loaded, err error) {
	var file *os.File
	defer func() {
		if r := recover(); r != nil { // bbolt panics on pages it cannot read
			err = &DamageError{File: nodeFileName, Offset: -1, Reason: fmt.Sprint(r)}
		}
		if err != nil && file != nil {
			_ = file.Close()
		}
	}()
	opts := boltOptions()
	opts.OpenFile = func(name string, flag int, mode os.FileMode) (*os.File, error) {
		f, err := os.OpenFile(name, flag, mode)
		if err != nil {
			return nil, err
		}
		file = f
		if l, err = lockAndLoad(f); err == nil {
			err = check(l)
		}
		return f, err
	}
	db, err = bbolt.Open(path, 0o600, opts)
	return db, l, err
}

// lockAndLoad verifies the file under its lock before bbolt maps it. bbolt later takes the
// same lock, which succeeds because it uses the same file handle.
func lockAndLoad(f *os.File) (*loaded, error) {
	const pause = 50 * time.Millisecond
	for waited := time.Duration(0); ; waited += pause {
		err := filelock.Try(f)
		if err == nil {
			break
		}
		if !errors.Is(err, filelock.ErrLocked) {
			return nil, fmt.Errorf("lock node file: %w", err)
		}
		if waited >= lockWait {
			return nil, fmt.Errorf("%w: %s; stop the other process or use another data directory", ErrLocked, f.Name())
		}
		time.Sleep(pause) //nolint:forbidigo // another process holds the lock: there is nothing to wait on
	}
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	l, err := loadSettled(f, info.Size())
	if err != nil {
		return nil, err
	}
	// Preallocate space so that storing a vote on a full disk is not fatal. If this
	// fails, space is allocated on demand.
	_ = disk.Reserve(f, growBytes)
	return l, nil
}

// loadSettled loads a node file and makes the loaded state durable.
func loadSettled(f metaFile, size int64) (*loaded, error) {
	l, err := load(nodeFileName, f, size)
	if err != nil {
		return nil, err
	}
	return l, settleMetas(f, int64(l.pageSize))
}

// settleMetas rewrites and syncs both meta pages. After a failed fsync in an earlier
// process, the kernel may cache a meta page as clean even though it never reached the
// disk. The next transaction would then overwrite pages that the on-disk meta page
// still references.
func settleMetas(f metaFile, pageSize int64) error {
	b := make([]byte, 2*pageSize)
	_, err := f.ReadAt(b, 0)
	if err == nil {
		_, err = f.WriteAt(b, 0)
	}
	if err == nil {
		err = f.Sync()
	}
	if err != nil {
		return fmt.Errorf("write meta pages again: %w", err)
	}
	return nil
}

type metaFile interface {
	io.ReaderAt
	io.WriterAt
	Sync() error
}

// IsNew reports whether Open has created the directory's node file, which starts with a count of 1.
func (s *Store) IsNew() bool { return s.Boot() == 2 }

// Boot returns the boot counter, which increases every time the directory is opened.
func (s *Store) Boot() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.identity.boot
}

// Node returns the node name of the directory.
func (s *Store) Node() string { return s.cfg.Node }

// Report returns the results of the recovery done by Open.
func (s *Store) Report() Report { return s.report }

// SnapshotDir returns the directory for raft's file snapshots of a group. It is
// not created here.
func (s *Store) SnapshotDir(group uint32) string {
	return filepath.Join(s.cfg.Dir, snapshotFolder, fmt.Sprintf("%08x", group))
}

// JournalDir returns the directory for the journal of a shard. It is not created
// here.
func (s *Store) JournalDir(shard uint32) string {
	return filepath.Join(s.cfg.Dir, journalFolder, fmt.Sprintf("%08x", shard))
}

// Groups returns the sorted IDs of all groups that have a vote, log, snapshot or
// journal in the directory.
func (s *Store) Groups() ([]uint32, error) {
	var ids []uint32
	s.mu.Lock()
	for id, g := range s.groups {
		if len(g.stable) > 0 || g.view.last > 0 {
			ids = append(ids, id)
		}
	}
	s.mu.Unlock()
	for _, kind := range []string{journalFolder, snapshotFolder} {
		entries, err := os.ReadDir(filepath.Join(s.cfg.Dir, kind))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("list groups: %w", err)
		}
		for _, e := range entries {
			id, err := strconv.ParseUint(e.Name(), 16, 32)
			if err == nil && len(e.Name()) == 8 {
				ids = append(ids, uint32(id))
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}

// Mark returns the metadata value that SetMark or SetMarks last stored under key, and
// reports whether there is one. The caller must not modify the value.
func (s *Store) Mark(key string) ([]byte, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	v, ok := s.marks[key]
	return v, ok
}

// SetMark stores a metadata value under key and returns once it is durable.
func (s *Store) SetMark(key string, value []byte) error {
	return s.SetMarks(map[string][]byte{key: value})
}

// SetMarks atomically stores metadata values and returns once they are durable. Each
// change rewrites the whole table, which is meant for a few small values and is
// limited to 1 MiB. Nothing is written if no value changes.
func (s *Store) SetMarks(values map[string][]byte) error {
	change := make(map[string][]byte, len(values))
	size := 0
	s.mu.Lock()
	for k, v := range values {
		if have, ok := s.marks[k]; !ok || !bytes.Equal(have, v) {
			change[k] = slices.Clone(v)
			size += len(k) + len(v)
		}
	}
	err := s.refusedLocked()
	s.mu.Unlock()
	if err != nil || len(change) == 0 {
		return err
	}
	return s.submit(&request{
		records: len(change),
		bytes:   size,
		apply: func(tx *bbolt.Tx) error {
			next, err := withEntries(s.diskMarks, change)
			if err != nil {
				return err
			}
			s.diskMarks = next
			return tx.Bucket([]byte(bucketNode)).Put([]byte(keyMarks), disk.Seal(keyMarks, encodeTable(next)))
		},
		publish: func() {
			s.mu.Lock()
			s.marks = s.diskMarks
			s.mu.Unlock()
		},
	})
}
