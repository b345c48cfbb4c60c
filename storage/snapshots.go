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

// SnapshotConfig says where the snapshots of one group lie.
type SnapshotConfig struct {
	Dir    string // folder of this group alone, see Store.SnapshotDir; created when missing
	Keep   int    // how many of the newest stay, 2 by default
	Now    func() time.Time
	Logger *slog.Logger
	// OnFatal is called when an fsync has failed. The process should exit.
	OnFatal func(error)
	// Room is asked before each step of a new snapshot whether the disk has room for
	// more of it. Its error ends the snapshot: the ledger needs the room more.
	Room func() error
	FS   FS // nil is the folder Dir
}

// Snapshots keeps the snapshots of one Raft group, each in one file that is
// written and read as a stream, in blocks with checksums of their own. A
// snapshot appears under its name when it is whole and durable, or not at all.
//
// reaping is the right to remove snapshots and is held across I/O; mu guards the
// fields below it and never spans I/O. A Snapshots is safe for concurrent use.
type Snapshots struct {
	cfg   SnapshotConfig
	fs    FS
	fatal sync.Once

	reaping chan struct{}

	mu      sync.Mutex
	latest  int64           // the time in the last id given out
	damaged map[string]bool // ids whose content was found damaged by a reader
}

// OpenSnapshots opens or creates the folder and removes what was never
// finished.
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

// List returns what can be opened, newest first. A file that is not whole is
// reported and left out.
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
		case errors.Is(err, os.ErrNotExist): // removed since
		case unsound(err):
			s.reportDamage(id, err)
			damaged = append(damaged, id)
		default:
			return nil, nil, err
		}
	}
	slices.SortStableFunc(metas, newestFirst)
	return metas, damaged, nil
}

// meta reads the ends of a snapshot.
func (s *Snapshots) meta(id string) (*raft.SnapshotMeta, error) {
	f, err := s.fs.Open(id+snapshotSuffix, false)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // only read
	head, _, err := readSnapshotEnds(f, id+snapshotSuffix)
	head.meta.ID = id
	return &head.meta, err
}

func (s *Snapshots) isDamaged(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.damaged[id]
}

// Damaged says whether a snapshot was found damaged since the folder was opened, by List
// or by a reader.
func (s *Snapshots) Damaged() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.damaged) > 0
}

// reportDamage leaves a snapshot out from now on, so that raft starts from the one
// before and a leader sends that.
func (s *Snapshots) reportDamage(id string, err error) {
	s.mu.Lock()
	known := s.damaged[id]
	s.damaged[id] = true
	s.mu.Unlock()
	if !known {
		s.cfg.Logger.Error("snapshot is damaged and left out", "snapshot", id, "error", err)
	}
}

// Open returns a snapshot as a stream. What is read is checked block by block:
// damage ends the stream with a *DamageError instead of the end of file.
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
		return nil, fmt.Errorf("create snapshot: raft's version %d is not known", version)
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

// newID names a snapshot by term, index and time. The time sets it apart from
// earlier ones of the same state and is later than theirs, whatever the clock says.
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

// install gives a whole and durable file its name and lets old ones go.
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
	if err := s.reap(); err != nil { // the snapshot stands; the room is won back next time
		s.cfg.Logger.Warn("old snapshots are still there", "error", err)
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

// reap removes all but the newest snapshots. Once enough of them stand, damaged ones
// are of no use to anybody.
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
