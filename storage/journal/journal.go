package journal

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// Config configures the journal of one shard.
type Config struct {
	Dir   string // this shard's own directory; see Store.JournalDir
	Shard uint32
	// SegmentRecords is the number of records in a sealed segment. The default is
	// 4096. It must be the same on all replicas and must never change.
	SegmentRecords uint32
	// VerifySegments is the number of sealed (full) segments, counted from the newest,
	// whose digest Open recomputes. 0 means all. For older segments,
	// Open checks only the size, the trailer and the hash chain between
	// segments. Their records are verified when they are read.
	VerifySegments int
	// SetAside makes Open move corrupt segments out of the journal instead of
	// failing. The journal then ends before the corruption. The caller must restore
	// the rest with Restore before appending.
	SetAside bool
	// Archive is the directory to which [Journal.ArchiveContext] moves this shard's segments.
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
	FS       disk.Tree // if nil, the directory Dir is used
	Logger   *slog.Logger
	OnFatal  func(error)     // called once when a write or fsync has failed
	Fsync    disk.CommitFunc // optional fault injection around every fsync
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
type Journal struct {
	cfg      Config
	shape    segmentShape
	lifetime context.Context // ends when the journal is closed
	quit     context.CancelFunc
	worker   sync.WaitGroup
	// stopReading implements StopReadingArchive.
	stopReading context.CancelFunc

	// Each part uses only parts that are listed before it. DESIGN.md gives the order of their locks.
	status   *journalStatus
	files    *journalFiles
	index    *segmentIndex
	table    *segmentTable
	head     *journalHead
	gaps     *gapReporter
	store    *segmentStore
	archive  *archiveClient
	origin   *originClient
	reader   *journalReader
	scrubber *scrubber
	packer   *packer
	pruner   *pruner
	loader   *journalLoader
	resetter *resetter
	repairer *repairer
}

const defaultSegmentRecords = 4096

// Open opens or creates a journal. A torn, unsynced tail is truncated and
// reported. Corruption before the tail returns a *DamageError.
func Open(cfg Config) (*Journal, error) {
	if cfg.Dir == "" {
		return nil, errors.New("open journal: Dir must be set")
	}
	j := newJournal(cfg)
	if err := j.open(); err != nil {
		j.quit()
		return nil, fmt.Errorf("open journal of shard %d: %w", cfg.Shard, errors.Join(err, j.head.closeFiles()))
	}
	j.worker.Go(func() { j.head.syncBehind(j.lifetime) })
	return j, nil
}

// Report returns the results of the recovery done by Open.
func (j *Journal) Report() disk.Report { return j.status.currentReport() }

// Last returns the last sequence and the chain hash after it; zeros when the
// journal is empty.
func (j *Journal) Last() (seq uint64, hash [32]byte) { return j.head.last() }

// SegmentAt returns the sealed segment that starts at sequence number first, if its
// reference is known.
func (j *Journal) SegmentAt(first uint64) (SegmentRef, bool) { return j.table.refAt(first) }

// Sealed returns the sealed segments in order, except those whose references have not been
// fetched or cannot be read. It reads the whole index; SegmentAt reads one item.
func (j *Journal) Sealed() []SegmentRef {
	refs, _ := j.table.knownRefs(j.table.sealedCount())
	return refs
}

// Bytes returns the journal's size on local disk, excluding archived segments.
func (j *Journal) Bytes() int64 { return j.head.totalBytes() }

// Append writes records without an fsync. They are readable immediately and durable
// after the next Sync, which also runs automatically every few segments.
//
// A record that is already present is skipped, so replaying the log is safe. If it
// differs from the stored record, Append returns a *DivergenceError. A gap in the
// sequence is an error. The first record of an empty journal may have any Prev, which
// becomes the origin of the hash chain.
func (j *Journal) Append(recs []Record) error {
	return j.head.append(recs, j.reader.skipPresent)
}

// SegmentRecords returns the number of records in a sealed segment.
func (j *Journal) SegmentRecords() uint32 { return j.cfg.SegmentRecords }

// Close syncs and releases the files. It is idempotent.
func (j *Journal) Close() error {
	err := j.Sync()
	if errors.Is(err, disk.ErrClosed) {
		return nil
	}
	if rerr := j.release(-1); err == nil {
		err = rerr
	}
	return err
}

// Abandon simulates a crash by closing the journal without syncing. keepUnsynced is
// the number of bytes that survive from the start of the unsynced data. If it is
// negative, all data survives. Later operations on the journal fail. The directory can
// be reopened immediately.
func (j *Journal) Abandon(keepUnsynced int64) {
	if wasOpen := j.status.markClosed(); !wasOpen {
		return
	}
	j.files.abandon()
	_ = j.release(keepUnsynced)
}

func (j *Journal) release(keepUnsynced int64) error {
	j.store.lock()
	j.head.pause()
	j.status.markClosed()
	if keepUnsynced >= 0 {
		j.head.lose(keepUnsynced)
	}
	err := j.head.closeFiles()
	j.head.resume()
	j.store.unlock()
	j.quit()
	j.worker.Wait()
	return err
}
