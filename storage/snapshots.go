package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

var _ raft.SnapshotStore = (*Snapshots)(nil)

// SnapshotConfig configures the snapshot store of one group.
type SnapshotConfig struct {
	Dir    string // this group's own directory, created if missing; see Store.SnapshotDir
	Keep   int    // number of snapshots to retain, 2 by default
	Now    func() time.Time
	Logger *slog.Logger
	// OnFatal is called when an fsync has failed. The process should exit.
	OnFatal func(error)
	// Room is called before each write to check for disk space. An error aborts the
	// snapshot, which leaves the remaining space to the log and journal.
	Room func() error
	FS   FS // if nil, the directory Dir is used
}

// Snapshots stores the snapshots of one Raft group. Each is a file of checksummed
// blocks that is written and read as a stream. A snapshot becomes visible only once it
// is complete and durable.
//
// Snapshots is safe for concurrent use. reaping is the lock for removing snapshots and
// is held across I/O. mu guards the fields below it and is never held during I/O.
type Snapshots struct {
	cfg   SnapshotConfig
	fs    FS
	fatal sync.Once

	reaping chan struct{}

	mu      sync.Mutex
	latest  int64           // timestamp in the most recent snapshot ID
	damaged map[string]bool // ids whose content was found damaged by a reader
}

// OpenSnapshots opens or creates the directory and removes unfinished snapshots.
func OpenSnapshots(cfg SnapshotConfig) (*Snapshots, error) {
	if cfg.Dir == "" {
		return nil, errors.New("open snapshots: Dir must be set")
	}
	if cfg.Keep == 0 {
		cfg.Keep = 2
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Room == nil {
		cfg.Room = func() error { return nil }
	}
	s := &Snapshots{cfg: cfg, fs: cfg.FS, reaping: make(chan struct{}, 1), damaged: map[string]bool{}}
	if err := s.open(); err != nil {
		return nil, fmt.Errorf("open snapshots in %s: %w", cfg.Dir, err)
	}
	return s, nil
}

func (s *Snapshots) open() error {
	if s.fs == nil {
		if err := durable.MakeDirs(s.cfg.Dir); err != nil {
			return err
		}
		s.fs = disk.Dir(s.cfg.Dir)
	}
	names, err := s.fs.List()
	if err != nil {
		return err
	}
	removed := false
	for _, name := range names {
		if strings.HasSuffix(name, snapshotSuffix+unfinishedSuffix) {
			s.cfg.Logger.Info("removing an unfinished snapshot", "file", name)
			if err := s.fs.Remove(name); err != nil {
				return err
			}
			removed = true
		}
	}
	if removed {
		return s.fs.SyncDir()
	}
	return nil
}

// List returns the usable snapshots, newest first. Corrupt files are logged and
// omitted.
func (s *Snapshots) List() ([]*raft.SnapshotMeta, error) {
	metas, _, err := s.scan()
	if err != nil {
		return nil, fmt.Errorf("list snapshots: %w", err)
	}
	return metas, nil
}

func newestFirst(a, b *raft.SnapshotMeta) int {
	return cmp.Or(cmp.Compare(b.Term, a.Term), cmp.Compare(b.Index, a.Index), cmp.Compare(len(b.ID), len(a.ID)), cmp.Compare(b.ID, a.ID))
}

// scan lists the snapshots, newest first, and the ids of those that are damaged.
func (s *Snapshots) scan() (metas []*raft.SnapshotMeta, damaged []string, err error) {
	names, err := s.fs.List()
	if err != nil {
		return nil, nil, err
	}
	for _, name := range names {
		id, ok := strings.CutSuffix(name, snapshotSuffix)
		if !ok {
			continue
		}
		if s.isDamaged(id) {
			damaged = append(damaged, id)
			continue
		}
		meta, err := s.meta(id)
		switch {
		case err == nil:
			metas = append(metas, meta)
		case errors.Is(err, os.ErrNotExist): // removed concurrently
		case disk.IsDataLoss(err):
			s.reportDamage(id, err)
			damaged = append(damaged, id)
		default:
			return nil, nil, err
		}
	}
	slices.SortStableFunc(metas, newestFirst)
	return metas, damaged, nil
}

// meta reads a snapshot's metadata from its header and trailer.
func (s *Snapshots) meta(id string) (*raft.SnapshotMeta, error) {
	f, err := s.fs.Open(id+snapshotSuffix, false)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // nothing was written
	head, _, err := readSnapshotEnds(f, id+snapshotSuffix)
	head.meta.ID = id
	return &head.meta, err
}

func (s *Snapshots) isDamaged(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.damaged[id]
}

// Damaged reports whether List or a reader has found a corrupt snapshot that has not
// been removed yet.
func (s *Snapshots) Damaged() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.damaged) > 0
}

// reportDamage excludes a snapshot from List, so that Raft restores and sends the
// previous one instead.
func (s *Snapshots) reportDamage(id string, err error) {
	s.mu.Lock()
	known := s.damaged[id]
	s.damaged[id] = true
	s.mu.Unlock()
	if !known {
		s.cfg.Logger.Error("snapshot is damaged and will be ignored", "snapshot", id, "error", err)
	}
}

// Open returns a reader for a snapshot. The reader verifies each block and returns a
// *DamageError if one is corrupt.
func (s *Snapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	name := id + snapshotSuffix
	f, err := s.fs.Open(name, false)
	if err != nil {
		return nil, nil, fmt.Errorf("open snapshot %s: %w", id, err)
	}
	head, size, err := readSnapshotEnds(f, name)
	if err != nil {
		_ = f.Close()
		return nil, nil, fmt.Errorf("open snapshot %s: %w", id, err)
	}
	head.meta.ID = id
	r := newSnapshotReader(f, name, head, size)
	r.onDamage = func(err error) { s.reportDamage(id, err) }
	return &head.meta, r, nil
}

// Create begins a snapshot.
func (s *Snapshots) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration,
	configurationIndex uint64, _ raft.Transport,
) (raft.SnapshotSink, error) {
	if version != 1 {
		return nil, fmt.Errorf("create snapshot: unsupported Raft snapshot version %d", version)
	}
	id, err := s.newID(term, index)
	if err != nil {
		return nil, fmt.Errorf("create snapshot: %w", err)
	}
	meta := raft.SnapshotMeta{
		Version: version, ID: id, Index: index, Term: term,
		Configuration: configuration, ConfigurationIndex: configurationIndex,
	}
	f, err := s.fs.Open(meta.ID+snapshotSuffix+unfinishedSuffix, true)
	if err != nil {
		return nil, fmt.Errorf("create snapshot: %w", err)
	}
	k := newSnapshotSink(s, f, meta)
	if err := k.begin(); err != nil {
		return nil, errors.Join(fmt.Errorf("create snapshot: %w", err), k.Cancel())
	}
	return k, nil
}

// newID returns an ID made of term, index and timestamp. The timestamp is greater than
// that of any earlier snapshot with the same term and index, even if the clock has
// gone back.
func (s *Snapshots) newID(term, index uint64) (string, error) {
	state := fmt.Sprintf("%d-%d-", term, index)
	names, err := s.fs.List()
	if err != nil {
		return "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	at := max(s.cfg.Now().UnixMilli(), s.latest+1)
	for _, name := range names {
		if rest, ok := strings.CutPrefix(strings.TrimSuffix(name, snapshotSuffix), state); ok {
			if other, err := strconv.ParseInt(rest, 10, 64); err == nil {
				at = max(at, other+1)
			}
		}
	}
	s.latest = at
	return state + strconv.FormatInt(at, 10), nil
}

// install renames a complete, synced snapshot to its final name and removes old
// snapshots.
func (s *Snapshots) install(id string) error {
	name := id + snapshotSuffix
	if err := s.fs.Rename(name+unfinishedSuffix, name); err != nil {
		if rerr := s.fs.Remove(name + unfinishedSuffix); rerr != nil && !errors.Is(rerr, os.ErrNotExist) {
			err = errors.Join(err, rerr)
		}
		return err
	}
	if err := s.fs.SyncDir(); err != nil {
		return s.failed(err)
	}
	if err := s.reap(); err != nil { // the new snapshot is safe, and the next one retries the cleanup
		s.cfg.Logger.Warn("failed to remove old snapshots", "error", err)
	}
	return nil
}

// failed reports a failed fsync.
func (s *Snapshots) failed(err error) error {
	s.fatal.Do(func() {
		s.cfg.Logger.Error("sync of a snapshot failed", "error", err)
		if s.cfg.OnFatal != nil {
			s.cfg.OnFatal(err)
		}
	})
	return fmt.Errorf("%w: %w", ErrFailed, err)
}

// reap removes all but the newest Keep snapshots. It removes corrupt ones only once
// Keep valid snapshots exist.
func (s *Snapshots) reap() error {
	s.reaping <- struct{}{}
	defer func() { <-s.reaping }()
	metas, gone, err := s.scan()
	if err != nil || len(metas) < s.cfg.Keep {
		return err
	}
	for _, m := range metas[s.cfg.Keep:] {
		gone = append(gone, m.ID)
	}
	for _, id := range gone {
		if err := s.fs.Remove(id + snapshotSuffix); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	s.mu.Lock()
	for _, id := range gone {
		delete(s.damaged, id)
	}
	s.mu.Unlock()
	return nil
}
