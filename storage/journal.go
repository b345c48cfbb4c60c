package storage

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// JournalConfig configures the journal of one shard.
type JournalConfig struct {
	Dir   string // this shard's own directory; see Store.JournalDir
	Shard uint32
	// SegmentRecords is the number of records in a sealed segment. The default is
	// 4096. It must be the same on all replicas and must never change.
	SegmentRecords uint32
	// VerifySegments is the number of sealed (full) segments, counted from the newest,
	// whose digest OpenJournal recomputes. 0 means all. For older segments,
	// OpenJournal checks only the size, the trailer and the hash chain between
	// segments. Their records are verified when they are read.
	VerifySegments int
	// SetAside makes OpenJournal move corrupt segments out of the journal instead of
	// failing. The journal then ends before the corruption. The caller must restore
	// the rest with Restore or ResetTo before appending.
	SetAside bool
	// Archive is the directory to which [Journal.Archive] moves this shard's segments.
	// Several nodes may share it. Its parent must exist.
	Archive string
	// ArchiveStore is used instead of Archive if it is set.
	ArchiveStore SegmentArchive
	// Origin, if set, supplies the segments that a restore left in its backup.
	Origin SegmentOrigin
	// WriteOffs returns the ranges that have been declared lost. It may be nil.
	WriteOffs func() []WriteOff
	// Boundary returns the boundary that the cluster has decided. Repair passes it to Prune, so
	// that it never fetches pruned records. It may be nil.
	Boundary func() Boundary
	// Room is called before a missing segment of the given size is added to the disk.
	// If it returns an error, nothing is written and the call can be retried. It may be nil.
	Room func(sizeBytes int64) error
	// OnDamage is called once for each sealed segment that is found to be corrupt or
	// unreadable while the journal is open. It must not block.
	OnDamage func(SegmentRef)
	FS       Tree // if nil, the directory Dir is used
	Logger   *slog.Logger
	OnFatal  func(error) // called once when a write or fsync has failed
	Fsync    CommitFunc  // optional fault injection around every fsync
}

// Journal is the append-only record of a shard's operations, stored in segments with a
// fixed number of records.
//
// One goroutine appends, while others may read, sync and install concurrently. A
// background goroutine syncs sealed segments as they accumulate.
//
// The newest segments are consecutive local files, and are described in memory. Older
// ones are described by the index on disk, and each is local, archived, missing or pruned.
// An indexed segment is stored in its own file or in a pack.
//
// Three channels act as locks that may be held across I/O. installing guards the
// index and the sealed files, turn guards appends, and syncing guards fsyncs
// and the sync mark. A reset needs all three. They are acquired in that order, so an
// append never waits for an installation's I/O. mu guards the fields below it and is
// never held during I/O. No lock is held during a call to the archive or a peer.
type Journal struct {
	cfg        JournalConfig
	files      Tree
	shape      segmentShape
	report     Report
	installing chan struct{}
	turn       chan struct{}
	syncing    chan struct{}
	abandoned  chan struct{}
	behind     chan struct{}   // signals that unsynced sealed segments have accumulated
	lifetime   context.Context // ends when the journal is closed
	quit       context.CancelFunc
	worker     sync.WaitGroup
	buf        []byte         // reusable append buffer; guarded by turn
	archive    SegmentArchive // may be nil
	// packArchive is archive if that can store packs, and otherwise nil.
	packArchive PackArchive

	localDirectories, archivedDirectories directoryCache
	blocks                                [cachedBlocks]atomic.Pointer[cachedBlock]

	originCache [originSlots]chan segmentCopy

	repairWanted   chan struct{}
	requested      atomic.Uint64 // first sequence of the missing segment that was last read
	copyFound      atomic.Bool   // set by RetryWrittenOff
	savedInventory []byte        // guarded by installing
	keepsDamaged   bool          // Repair removes the damaged directory once nothing is missing; guarded by installing
	resets, drafts uint64        // how many have been begun; guarded by installing

	mu sync.Mutex
	inventory
	pruning
	header        indexHeader
	indexed       uint64              // number of segments in the index
	indexedHash   [32]byte            // chain hash after them
	local         Ranges              // indexed segments that are on local disk
	loose         Ranges              // those of them that have their own files
	packs         map[uint64]packFile // by first sequence
	worn          Ranges              // local packs that must be rewritten
	localScrubbed uint64              // the last sequence number that ScrubLocal has checked
	sealed        []sealedSegment     // the segments after the index; elements never change
	notInOrigin   Ranges              // segments that cfg.Origin turned out to lack
	// unverified are segments that a reset took from the staging directory unread.
	unverified Ranges
	// sealedBytes is the total size of the sealed segments and packs on local disk.
	sealedBytes int64
	active      *activeSegment
	unsynced    []unsyncedSegment // sealed, not known to be durable, oldest first
	doubted     map[uint64]bool   // segments that failed to read during a reset; nil outside a reset
	newNames    bool              // the directory has unsynced changes
	marked      syncMark          // the durable position that was last recorded on disk
	failed      error
	closed      bool
}

// sealedSegment describes a segment. For one that this replica has never read, the hashes,
// the digest and the size can be unknown, and are then zero.
type sealedSegment struct {
	ref           SegmentRef
	before, after [32]byte
}

func (s sealedSegment) known() bool { return s.ref.Bytes != 0 }

// joins reports whether two chain hashes are equal, or one of them is unknown.
func joins(a, b [32]byte) bool { return a == b || a == [32]byte{} || b == [32]byte{} }

// activeSegment is the unsealed segment. offsets only grows and its elements
// never change, so a reader may use a copy of the slice without the lock.
type activeSegment struct {
	file File
	run
	synced int64     // bytes known to be durable
	digest hash.Hash // running hash of the file; guarded by turn
}

const defaultSegmentRecords = 4096

// maxBuffer is the largest append buffer that is kept for reuse.
const maxBuffer = 1 << 20

// OpenJournal opens or creates a journal. A torn, unsynced tail is truncated and
// reported. Corruption before the tail returns a *DamageError.
func OpenJournal(cfg JournalConfig) (*Journal, error) {
	if cfg.Dir == "" {
		return nil, errors.New("open journal: Dir must be set")
	}
	if cfg.SegmentRecords == 0 {
		cfg.SegmentRecords = defaultSegmentRecords
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Fsync == nil {
		cfg.Fsync = func(_ <-chan struct{}, sync func() error) error { return sync() }
	}
	j := &Journal{
		cfg:          cfg,
		files:        cfg.FS,
		shape:        segmentShape{cfg.Shard, cfg.SegmentRecords},
		installing:   make(chan struct{}, 1),
		turn:         make(chan struct{}, 1),
		syncing:      make(chan struct{}, 1),
		abandoned:    make(chan struct{}),
		behind:       make(chan struct{}, 1),
		archive:      cfg.ArchiveStore,
		repairWanted: make(chan struct{}, 1),
	}
	if j.archive == nil && cfg.Archive != "" {
		j.archive = dirArchive{filepath.Clean(cfg.Archive), func(f *os.File) error { return j.fsync(f.Sync) }}
	}
	j.packArchive, _ = j.archive.(PackArchive)
	for i := range j.originCache {
		j.originCache[i] = make(chan segmentCopy, 1)
		j.originCache[i] <- segmentCopy{}
	}
	j.lifetime, j.quit = context.WithCancel(context.Background())
	if err := j.open(); err != nil {
		j.quit()
		return nil, fmt.Errorf("open journal of shard %d: %w", cfg.Shard, errors.Join(err, j.closeFiles()))
	}
	j.worker.Go(j.syncBehind)
	return j, nil
}

// Report returns the results of the recovery done by OpenJournal.
func (j *Journal) Report() Report {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.report
}

// Last returns the last sequence and the chain hash after it; zeros when the
// journal is empty.
func (j *Journal) Last() (seq uint64, hash [32]byte) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.lastLocked()
}

func (j *Journal) lastLocked() (uint64, [32]byte) {
	if j.active != nil {
		return j.active.next() - 1, j.active.after
	}
	return j.lastSealedLocked()
}

func (j *Journal) lastSealedLocked() (uint64, [32]byte) {
	if n := len(j.sealed); n > 0 {
		return j.sealed[n-1].ref.Last, j.sealed[n-1].after
	}
	return j.shape.end(j.indexed), j.indexedHash
}

func (j *Journal) sealedCountLocked() uint64 { return j.indexed + uint64(len(j.sealed)) }

func (j *Journal) sealedCount() uint64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.sealedCountLocked()
}

func (j *Journal) indexedCount() uint64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.indexed
}

// Sealed returns the sealed segments in order, except those whose references have not been
// fetched or cannot be read. It reads the whole index; SegmentAt reads one item.
func (j *Journal) Sealed() []SegmentRef {
	refs, _ := j.knownRefs(j.sealedCount())
	return refs
}

// knownRefs returns the known references among the first count segments.
func (j *Journal) knownRefs(count uint64) ([]SegmentRef, error) {
	refs := make([]SegmentRef, 0, count)
	for from := uint64(0); from < count; from += indexPage {
		page, err := j.segments(from, min(from+indexPage, count))
		if err != nil {
			return refs, err
		}
		for _, s := range page {
			if s.known() {
				refs = append(refs, s.ref)
			}
		}
	}
	return refs, nil
}

// Bytes returns the journal's size on local disk, excluding archived segments.
func (j *Journal) Bytes() int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.active != nil {
		return j.sealedBytes + j.active.end
	}
	return j.sealedBytes
}

// Append writes records without an fsync. They are readable immediately and durable
// after the next Sync, which also runs automatically every few segments.
//
// A record that is already present is skipped, so replaying the log is safe. If it
// differs from the stored record, Append returns a *DivergenceError. A gap in the
// sequence is an error. The first record of an empty journal may have any Prev, which
// becomes the origin of the hash chain.
func (j *Journal) Append(recs []Record) error {
	j.turn <- struct{}{}
	defer func() { <-j.turn }()
	if err := j.refused(); err != nil {
		return err
	}
	skip, err := j.skipPresent(recs)
	if err != nil {
		return fmt.Errorf("append to journal: %w", err)
	}
	if err := j.keepUp(); err != nil {
		return err
	}
	for recs = recs[skip:]; len(recs) > 0; {
		n, err := j.appendSome(recs)
		if err != nil {
			return fmt.Errorf("append to journal of shard %d: %w", j.cfg.Shard, err)
		}
		recs = recs[n:]
	}
	return nil
}

func (j *Journal) refused() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.closed {
		return ErrClosed
	}
	if j.failed != nil {
		return fmt.Errorf("%w: %w", ErrFailed, j.failed)
	}
	return nil
}

// skipPresent returns how many records are already present, byte for byte, and
// checks that the others continue the journal.
func (j *Journal) skipPresent(recs []Record) (int, error) {
	seq, after := j.Last()
	skip := 0
	for skip < len(recs) && recs[skip].Seq <= seq {
		n, err := j.present(recs[skip:], seq)
		if err != nil {
			return 0, err
		}
		skip += n
	}
	for i := skip; i < len(recs); i++ {
		if recs[i].Seq != seq+1 {
			return 0, fmt.Errorf("shard %d: sequence %d does not follow %d", j.cfg.Shard, recs[i].Seq, seq)
		}
		if seq > 0 && recs[i].Prev != after {
			return 0, &DivergenceError{j.cfg.Shard, recs[i].Seq, "its previous hash does not match the preceding record"}
		}
		seq, after = recs[i].Seq, recs[i].Hash()
	}
	return skip, nil
}

// appendSome appends as many records as fit in the active segment and returns their
// number.
func (j *Journal) appendSome(recs []Record) (int, error) {
	a, err := j.activeFor(&recs[0])
	if err != nil {
		return 0, j.fail(err)
	}
	n := min(len(recs), int(j.cfg.SegmentRecords)-len(a.offsets))
	buf := j.buf[:0] // reuse the previous batch's buffer
	offsets := a.offsets
	for i := range n {
		offsets = append(offsets, a.end+int64(len(buf)))
		if buf, err = j.shape.appendRecord(buf, &recs[i]); err != nil {
			return 0, err
		}
	}
	if j.buf = buf; cap(buf) > maxBuffer {
		j.buf = nil
	}
	if err := j.writeAt(a.file, buf, a.end); err != nil {
		return 0, j.fail(err)
	}
	_, _ = a.digest.Write(buf)
	j.mu.Lock()
	if len(a.offsets) == 0 {
		a.before = recs[0].Prev
	}
	a.offsets, a.end, a.after = offsets, a.end+int64(len(buf)), recs[n-1].Hash()
	j.mu.Unlock()
	if len(offsets) == int(j.cfg.SegmentRecords) {
		if err := j.seal(a); err != nil {
			return 0, j.fail(err)
		}
	}
	return n, nil
}

// activeFor returns the active segment, created for r when there is none.
func (j *Journal) activeFor(r *Record) (*activeSegment, error) {
	j.mu.Lock()
	a := j.active
	j.mu.Unlock()
	if a != nil {
		return a, nil
	}
	header := j.shape.header(r.Seq)
	var f File
	err := disk.WhenFull(j.abandoned, func() (err error) {
		f, err = j.files.Open(segmentName(r.Seq), true)
		return err
	})
	if err != nil {
		return nil, err
	}
	if err := j.writeAt(f, header, 0); err != nil {
		_ = f.Close()
		return nil, err
	}
	offsets := make([]int64, 0, j.cfg.SegmentRecords)
	a = &activeSegment{file: f, digest: sha256.New(), run: run{first: r.Seq, before: r.Prev, after: r.Prev, end: segmentHeader, offsets: offsets}}
	_, _ = a.digest.Write(header)
	j.mu.Lock()
	j.active, j.newNames = a, true
	j.mu.Unlock()
	return a, nil
}

// seal writes the index and trailer of a full segment and makes it read-only. The
// segment is synced later, so the next one can start immediately.
func (j *Journal) seal(a *activeSegment) error {
	index := j.shape.appendIndex(nil, a.offsets)
	_, _ = a.digest.Write(index)
	t := trailer{first: a.first, last: a.next() - 1, before: a.before, after: a.after}
	a.digest.Sum(t.digest[:0])
	buf := j.shape.appendTrailer(index, t)
	if err := j.writeAt(a.file, buf, a.end); err != nil {
		return err
	}
	if err := setMode(a.file, 0o400); err != nil {
		return err
	}
	size := a.end + int64(len(buf))
	j.mu.Lock()
	j.sealed = append(j.sealed, sealedSegment{
		ref:    SegmentRef{t.first, t.last, t.digest, size},
		before: t.before, after: t.after,
	})
	j.sealedBytes += size
	j.active = nil
	j.unsynced = append(j.unsynced, unsyncedSegment{a.file, a.first, size, a.synced})
	behind := len(j.unsynced)
	j.mu.Unlock()
	if behind >= kickBehind {
		select {
		case j.behind <- struct{}{}:
		default:
		}
	}
	return nil
}

// writeAt writes b at the given offset, and waits for space if the disk is full.
func (j *Journal) writeAt(f io.WriterAt, b []byte, at int64) error {
	return disk.WhenFull(j.abandoned, func() error {
		_, err := f.WriteAt(b, at)
		return err
	})
}

func segmentName(first uint64) string { return fmt.Sprintf("%020d.seg", first) }

// fsync runs a file or directory sync through the fault injection hook.
func (j *Journal) fsync(sync func() error) error {
	return j.cfg.Fsync(j.abandoned, func() error {
		select {
		case <-j.abandoned:
			return ErrClosed
		default:
			return sync()
		}
	})
}

// fail makes the journal reject all later writes, and returns err wrapped in
// ErrFailed.
func (j *Journal) fail(err error) error {
	j.mu.Lock()
	first := j.failed == nil && !j.closed
	if first {
		j.failed = err
	}
	j.mu.Unlock()
	if first {
		j.cfg.Logger.Error("journal write failed, rejecting all further writes", "shard", j.cfg.Shard, "error", err)
		if j.cfg.OnFatal != nil {
			j.cfg.OnFatal(err)
		}
	}
	return fmt.Errorf("%w: %w", ErrFailed, err)
}

// failOn calls fail unless err is nil.
func (j *Journal) failOn(err error) error {
	if err != nil {
		return j.fail(err)
	}
	return nil
}
