package journal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

const (
	// Repair backs off between these limits while it makes no progress.
	minRepairPause = 50 * time.Millisecond
	maxRepairPause = 30 * time.Second
	// writtenOffPause is how often Repair looks for copies of written-off segments.
	writtenOffPause = 10 * time.Minute
	// repairBatch is the number of segments that Repair tries to download before it
	// looks for more urgent ones.
	repairBatch = 16
)

// SegmentSource gives a journal access to the other replicas of its shard.
type SegmentSource interface {
	// Segment downloads a segment. ctx also applies to reading the result.
	Segment(ctx context.Context, ref SegmentRef) (io.ReadCloser, error)
	// Index passes request to [Journal.ServeIndex] on one replica after the other, and
	// yields their responses.
	Index(ctx context.Context, request []byte) iter.Seq2[[]byte, error]
}

// repairer finds copies of missing and corrupt segments, verifies them and installs them.
type repairer struct {
	logger   *slog.Logger
	shape    segmentShape
	status   *journalStatus
	files    *journalFiles
	index    *segmentIndex
	table    *segmentTable
	gaps     *gapReporter
	store    *segmentStore
	archive  *archiveClient
	origin   *originClient
	scrubber *scrubber
	pruner   *pruner
	room     func(sizeBytes int64) error
	boundary func() Boundary
}

// Repair restores missing and corrupt segments from the archive or from source, newest
// first. Segments that are written off are tried at the start and then every ten minutes.
// Repair returns nil when ctx is done or the journal stops, and a *DivergenceError if the
// history that it receives contradicts the journal.
func (j *Journal) Repair(ctx context.Context, source SegmentSource) error {
	return j.repairer.run(ctx, source)
}

func (rp *repairer) run(ctx context.Context, source SegmentSource) error {
	var verifying sync.WaitGroup
	defer verifying.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	verifying.Go(func() { rp.scrubber.verifyAdopted(ctx) })
	r := repairRun{repairer: rp, source: source, cursor: math.MaxUint64}
	recheck := time.NewTicker(writtenOffPause)
	defer recheck.Stop()
	var logged time.Time
	for pause := minRepairPause; ; pause = min(2*pause, maxRepairPause) {
		if rp.gaps.takeRetry() {
			r.swept = false
		}
		before := rp.table.unavailable().Count()
		err := r.round(ctx)
		if isDivergence(err) {
			return err
		}
		if ctx.Err() != nil || rp.status.refused() != nil {
			return nil // a failure of the journal is reported through OnFatal
		}
		var retry <-chan time.Time
		wanted := r.wanted()
		if r.progressed = rp.table.unavailable().Count() < before; r.progressed {
			pause = minRepairPause / 2
			if len(wanted) == 0 {
				rp.logger.InfoContext(ctx, "missing or corrupt journal segments are restored", "shard", rp.shape.shard)
			}
			continue
		}
		if len(wanted) > 0 {
			urgent := len(wanted.Without(rp.origin.remaining()...)) > 0
			if urgent && err != nil && time.Since(logged) > time.Minute {
				logged = time.Now()
				rp.logger.WarnContext(ctx, "journal segments not fetched yet; will retry", "shard", rp.shape.shard, "sequences", wanted.String(), "error", err)
			}
			if urgent && r.cursor != math.MaxUint64 { // older segments have not been tried yet
				pause = min(pause, time.Second)
			}
			wait.For(ctx, minRepairPause) // limits the rate at which readers can cause attempts
			retry = time.After(pause - minRepairPause)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-retry:
		case <-recheck.C:
			r.swept = false
		case <-rp.gaps.wakeups():
			pause = minRepairPause / 2
		}
	}
}

func isDivergence(err error) bool {
	var diverged *DivergenceError
	return errors.As(err, &diverged)
}

// repairRun is the state of Repair. It sweeps from the newest segment to the oldest, so
// that segments which nobody has do not hold up older ones.
type repairRun struct {
	*repairer
	source SegmentSource
	cursor uint64 // the newest sequence number that this sweep has yet to try
	swept  bool   // a sweep has recently tried the written-off segments
	// progressed is set if the previous round restored a segment.
	progressed bool
}

func (r *repairRun) wanted() Ranges {
	if !r.swept {
		return r.table.unavailable()
	}
	return r.table.unavailable().Without(r.gaps.writtenOff()...)
}

// round tries the segment that a reader last asked for, and continues the sweep.
func (r *repairRun) round(ctx context.Context) error {
	if r.boundary != nil {
		_ = r.pruner.prune(r.boundary()) // the caller of DeletePruned calls it too, and reports a failure
	}
	var urgentErr, err error
	if seq := r.gaps.lastRequested(); r.wanted().Contains(seq) {
		_, urgentErr = r.batch(ctx, Ranges{r.shape.rangeOf(seq)})
	}
	if left := r.wanted().Within(Range{1, r.cursor}); len(left) > 0 {
		r.cursor, err = r.batch(ctx, left)
	}
	if len(r.wanted().Within(Range{1, r.cursor})) == 0 {
		r.cursor, r.swept = math.MaxUint64, true
	}
	return errors.Join(urgentErr, err, r.store.whileInstalling(func() error {
		r.store.dropDamaged()
		return r.store.saveInventory()
	}))
}

// batch works on the newest wanted segments within one page of the index. It returns the
// newest sequence number that it did not get to.
func (r *repairRun) batch(ctx context.Context, wanted Ranges) (next uint64, err error) {
	newest := wanted[len(wanted)-1].Last
	next = r.shape.end(r.shape.number(newest) / indexPage * indexPage)
	if !r.progressed && r.origin.remaining().Contains(newest) {
		// After a restore, no peer can describe a segment until one of them has copied it.
		next = max(next, newest-min(newest, r.shape.end(repairBatch)))
	}
	segments, indexErr := r.describe(ctx, wanted.Within(Range{next + 1, newest}))
	if isDivergence(indexErr) {
		return next, indexErr
	}
	names, listErr := r.archive.list(ctx, newest)
	writtenOff := r.gaps.writtenOff()
	var archived []Range
	segments = slices.DeleteFunc(segments, func(s sealedSegment) bool {
		// Trust the name, because reading a shared archive would take days.
		listed := names.has(s.ref) && r.table.locationOf(s.ref.First) == nowhere && !writtenOff.Contains(s.ref.First)
		if listed {
			archived = append(archived, s.ref.span())
		}
		return listed
	})
	err = r.store.whileInstalling(func() error { return r.store.noteArchived(archived...) })
	if n := len(segments) - repairBatch; n > 0 {
		next, segments = segments[n-1].ref.Last, segments[n:]
	}
	for _, s := range slices.Backward(segments) {
		if ctx.Err() != nil || isDivergence(err) {
			break
		}
		if failure := r.restore(ctx, s.ref.First, names); failure != nil {
			err = fmt.Errorf("segment %s: %w", s.ref.span(), failure)
		}
	}
	return next, errors.Join(indexErr, listErr, err)
}

// describe returns the wanted segments, after asking peers for the references that the
// index lacks. Segments may be returned along with an error.
func (r *repairRun) describe(ctx context.Context, wanted Ranges) (segments []sealedSegment, err error) {
	// Include the preceding segment, to compare it with the peer's.
	from, to := max(r.shape.number(wanted[0].First), 1)-1, r.shape.number(wanted[len(wanted)-1].Last)+1
	load := func() (complete bool) {
		all, readErr := r.table.segments(from, to)
		err = errors.Join(err, readErr)
		segments = slices.DeleteFunc(all, func(s sealedSegment) bool { return !wanted.Contains(s.ref.First) })
		return !slices.ContainsFunc(segments, func(s sealedSegment) bool { return !s.known() })
	}
	if load() {
		return segments, err
	}
	for response, failure := range r.source.Index(ctx, r.indexRequest(from, to)) {
		if failure == nil {
			failure = r.installIndex(from, to, response)
		}
		if err = errors.Join(err, failure); isDivergence(err) || load() {
			break
		}
	}
	return segments, err
}

// restore makes one segment available.
func (r *repairRun) restore(ctx context.Context, first uint64, names listing) error {
	s, err := r.table.segmentOf(first)
	if err != nil {
		return err
	}
	own, findErr := r.findCopy(ctx, s, names)
	switch {
	case findErr == nil && own.archived && r.table.locationOf(first) != onDisk:
		return r.store.whileInstalling(func() error { return r.store.adoptArchived(own.sealedSegment) })
	case findErr == nil:
		return r.install(ctx, own.ref, own.data)
	case !s.known():
		return errors.New("no voter has supplied its digest")
	}
	if err := r.checkRoom(s.ref); err != nil {
		return err
	}
	download, cancel := stall.WithTimeout(ctx, transferTimeout)
	defer cancel()
	body, err := r.source.Segment(download, s.ref)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	return r.receive(ctx, s.ref, stall.Reader(body, func() { stall.Progress(download) }))
}

// segmentCopy is a verified copy of a segment.
type segmentCopy struct {
	sealedSegment
	data     []byte
	archived bool
}

// findCopy looks for an intact copy of a segment in the journal's directory, where an
// administrator may have put it, and among the listed files of the archive. It returns
// ErrNotFound only if it is certain that there is none.
func (rp *repairer) findCopy(ctx context.Context, want sealedSegment, names listing) (found segmentCopy, err error) {
	err = ErrNotFound
	matches := func(data []byte, failure error) bool {
		if found.data = data; failure == nil {
			found.sealedSegment, failure = rp.shape.checkSegment(found.data, want.ref)
		}
		if failure != nil && !disk.IsDataLoss(failure) {
			err = failure
		}
		return failure == nil && joins(want.before, found.before) && joins(want.after, found.after)
	}
	first := want.ref.First
	if matches(rp.files.readFile(segmentName(first))) {
		return found, nil
	}
	if p, ok := rp.table.packFileOf(first); ok && matches(rp.files.unpackFile(p, first)) {
		return found, nil
	}
	found.archived = true
	span := rp.shape.packOf(first)
	// Without a reference, the chain hash identifies the segment. The hash is unknown
	// just before another lost segment, and then only a sole candidate is accepted.
	identifiable := want.known() || want.after != [32]byte{} || len(names.digests[first])+len(names.packs[span.First]) == 1
	for _, digest := range names.digests[first] {
		ref := SegmentRef{first, want.ref.Last, digest, want.ref.Bytes}
		candidate := ref == want.ref || !want.known() && identifiable
		if candidate && matches(readAndClose(rp.archive.search(ctx, ref))) && found.ref.Digest == digest {
			return found, nil
		}
	}
	for _, name := range names.packs[span.First] {
		if !identifiable {
			break
		}
		if data, pack, failure := rp.archive.packReader(ctx, name, span).unpack(first); matches(data, failure) {
			rp.archive.rememberPack(span, pack)
			return found, nil
		}
	}
	return segmentCopy{}, err
}

// ConfirmLost reads the disk and the archive, and returns nil only if neither has an
// intact copy of any segment in r. r must consist of whole sealed segments.
func (j *Journal) ConfirmLost(ctx context.Context, r Range) error {
	return j.repairer.confirmLost(ctx, r)
}

func (rp *repairer) confirmLost(ctx context.Context, r Range) error {
	if sealed := rp.shape.end(rp.table.sealedCount()); r.First == 0 || r.Last < r.First || r.Last > sealed {
		return fmt.Errorf("its sealed segments hold sequences 1 to %d", sealed)
	}
	if whole := (Range{rp.shape.firstOf(r.First), rp.shape.rangeOf(r.Last).Last}); r != whole {
		return fmt.Errorf("the range must consist of whole segments, such as %s", whole)
	}
	if b := rp.table.currentBoundary(); r.First <= b.Seq {
		return fmt.Errorf("sequences 1 to %d have been pruned", b.Seq)
	}
	if kept := rp.origin.remaining().Within(r); len(kept) > 0 {
		return fmt.Errorf("sequences %s may be in the restored backup; if that is gone, remove restored_from from node.yaml", kept)
	}
	if !rp.archive.configured() && len(rp.table.archivedRanges().Within(r)) > 0 {
		return rp.archive.notConfigured()
	}
	var names listing
	for first := range rp.shape.firsts(Ranges{r}) {
		s, err := rp.table.segmentOf(first)
		if err == nil && (first == r.First || rp.shape.number(first)%archivePerFolder == 0) {
			names, err = rp.archive.list(ctx, first)
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		if _, err = rp.findCopy(ctx, s, names); err == nil {
			rp.gaps.wakeRepair()
			return fmt.Errorf("its disk or archive has an intact copy of sequences %s", s.ref.span())
		} else if !errors.Is(err, ErrNotFound) {
			return err
		}
		_ = rp.gaps.markCorrupt(first, rp.shape.damage(first, first, -1, errors.New("there is no intact copy")))
	}
	return nil
}
