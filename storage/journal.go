package storage

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"log/slog"
	"sync"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// JournalConfig says where the journal of one shard lies.
type JournalConfig struct {
	Dir   string // folder of this shard alone, see Store.JournalDir
	Shard uint32
	// SegmentRecords is the number of records in a sealed segment, 4096 by
	// default. It must be the same on all replicas and for ever.
	SegmentRecords uint32
	// VerifySegments bounds how many of the newest sealed segments have their
	// digest recomputed at open; 0 is all of them. The others are checked for
	// size, trailer and chain, and record by record when they are read.
	VerifySegments int
	// SetAside opens a journal that is damaged below what was synced, too. It ends
	// before the damage then, and has to be completed with InstallSegment and ResetTo
	// before anything is appended. Without it such a journal is refused.
	SetAside bool
	// Archive is the folder for segments that Archive moves away, of this shard alone.
	// Several nodes may share it. Its parent must exist.
	Archive string
	// Room is called before InstallSegment adds a segment of the given size to the disk.
	// If it returns an error, nothing is written and the call can be retried. It may be nil.
	Room func(sizeBytes int64) error
	// OnDamage hears once of each sealed segment that turns out to be damaged or
	// unreadable while the journal is open. It must return at once.
	OnDamage func(SegmentRef)
	FS       Tree // nil is the folder Dir
	Logger   *slog.Logger
	OnFatal  func(error) // called once when a write or fsync has failed
	Fsync    CommitFunc  // fault injection around every fsync; nil syncs
}

// Journal is the append-only record of a shard's operations, in segments of a
// fixed number of records.
//
// One goroutine appends; others may read, sync and install at the same time.
// installing is the right to bring in a peer's segments, turn the right to append,
// syncing the right to fsync files and to write the mark of what is synced; a reset
// needs all three. They are held across I/O, so they are channels, and are taken in
// this order: an append never waits for the disk of an install. mu guards the
// fields below it and never spans I/O. A goroutine of the Journal's own syncs
// when sealed segments pile up.
type Journal struct {
	cfg        JournalConfig
	files      Tree
	shape      segmentShape
	report     Report
	installing chan struct{}
	turn       chan struct{}
	syncing    chan struct{}
	abandoned  chan struct{}
	behind     chan struct{} // one slot: sealed segments pile up
	quit       chan struct{}
	quitOnce   sync.Once
	worker     sync.WaitGroup
	buf        []byte // of the batch before; used by the holder of turn only
	indexed    int    // segments in the index of archived ones; used by the holder of installing only

	mu     sync.Mutex
	sealed []sealedSegment
	// sealedBytes is their size.
	sealedBytes int64
	// archived is how many of them, from the first on, lie in an archive alone, and
	// archivedTo is that archive.
	archived   uint64
	archivedTo string
	active     *activeSegment
	unsynced   []unsyncedSegment // sealed, not known to be durable, oldest first
	rotten     map[uint64]bool   // first sequences of sealed segments that cannot be read
	doubted    map[uint64]bool   // those that could not be read while a reset replaced files; nil while none does
	newNames   bool              // names in the folder that are not known to be durable
	marked     syncMark          // as last written
	failed     error
	closed     bool
}

type sealedSegment struct {
	ref           SegmentRef
	before, after [32]byte
}

// activeSegment is the unsealed segment. offsets only grows and its elements
// never change, so a reader may use a copy of the slice without the lock.
type activeSegment struct {
	file File
	run
	synced int64     // bytes known to be durable
	digest hash.Hash // of the bytes so far; used by the holder of turn only
}

// maxBuffer is what an appender keeps for its next batch.
const maxBuffer = 1 << 20

// OpenJournal opens or creates a journal. A torn unsynced tail is truncated and
// reported; damage before it is refused with a *DamageError.
func OpenJournal(cfg JournalConfig) (*Journal, error) {
	if cfg.Dir == "" {
		return nil, errors.New("open journal: Dir must be set")
	}
	if cfg.SegmentRecords == 0 {
		cfg.SegmentRecords = 4096
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Fsync == nil {
		cfg.Fsync = func(_ <-chan struct{}, sync func() error) error { return sync() }
	}
	j := &Journal{
		cfg:        cfg,
		files:      cfg.FS,
		shape:      segmentShape{cfg.Shard, cfg.SegmentRecords},
		installing: make(chan struct{}, 1),
		turn:       make(chan struct{}, 1),
		syncing:    make(chan struct{}, 1),
		abandoned:  make(chan struct{}),
		behind:     make(chan struct{}, 1),
		quit:       make(chan struct{}),
		rotten:     map[uint64]bool{},
	}
	if err := j.open(); err != nil {
		return nil, fmt.Errorf("open journal of shard %d: %w", cfg.Shard, errors.Join(err, j.closeFiles()))
	}
	j.worker.Go(j.syncBehind)
	return j, nil
}

// Report returns what OpenJournal found and did.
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
	if n := len(j.sealed); n > 0 {
		return j.sealed[n-1].ref.Last, j.sealed[n-1].after
	}
	return 0, [32]byte{}
}

// Sealed returns the sealed segments in order.
func (j *Journal) Sealed() []SegmentRef {
	j.mu.Lock()
	defer j.mu.Unlock()
	refs := make([]SegmentRef, len(j.sealed))
	for i, s := range j.sealed {
		refs[i] = s.ref
	}
	return refs
}

// Bytes is the size of all its records here, without those that are archived alone.
func (j *Journal) Bytes() int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.active != nil {
		return j.sealedBytes + j.active.end
	}
	return j.sealedBytes
}

// Append adds records with one write and no fsync. They are readable when it
// returns and durable after the next Sync, which comes by itself behind every
// few segments. A record
// whose sequence is already present must be the same, which makes replaying a
// log harmless; a different one is a *DivergenceError. A gap is an error. The
// first record of an empty journal may carry any Prev: it is the log's origin.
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
			return 0, &DivergenceError{j.cfg.Shard, recs[i].Seq, "its previous hash is not the hash of the record before"}
		}
		seq, after = recs[i].Seq, recs[i].Hash()
	}
	return skip, nil
}

// appendSome appends what fits into the active segment.
func (j *Journal) appendSome(recs []Record) (int, error) {
	a, err := j.activeFor(&recs[0])
	if err != nil {
		return 0, j.fail(err)
	}
	n := min(len(recs), int(j.cfg.SegmentRecords)-len(a.offsets))
	buf := j.buf[:0] // used again: the bytes of a batch are as good as the next's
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

// seal ends a full segment: index, trailer, read-only. It is synced later, and
// the next segment begins at once.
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

// writeAt waits for room where the disk is full.
func (j *Journal) writeAt(f io.WriterAt, b []byte, at int64) error {
	return disk.WhenFull(j.abandoned, func() error {
		_, err := f.WriteAt(b, at)
		return err
	})
}

func segmentName(first uint64) string { return fmt.Sprintf("%020d.seg", first) }

// fsync makes a file or the names in a folder durable.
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

// fail refuses all later writes and returns err.
func (j *Journal) fail(err error) error {
	j.mu.Lock()
	first := j.failed == nil && !j.closed
	if first {
		j.failed = err
	}
	j.mu.Unlock()
	if first {
		j.cfg.Logger.Error("journal write failed, no more writes are taken", "shard", j.cfg.Shard, "error", err)
		if j.cfg.OnFatal != nil {
			j.cfg.OnFatal(err)
		}
	}
	return fmt.Errorf("%w: %w", ErrFailed, err)
}
