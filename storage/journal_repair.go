package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/internal/util/wait"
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

// Repair restores missing and corrupt segments from the archive or from source, newest
// first. Segments that are written off are tried at the start and then every ten minutes.
// Repair returns nil when ctx is done or the journal stops, and a *DivergenceError if the
// history that it receives contradicts the journal.
func (j *Journal) Repair(ctx context.Context, source SegmentSource) error {
	var verifying sync.WaitGroup
	defer verifying.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	verifying.Go(func() { j.verifyAdopted(ctx) })
	r := repairer{j: j, source: source, cursor: math.MaxUint64}
	recheck := time.NewTicker(writtenOffPause)
	defer recheck.Stop()
	var logged time.Time
	for pause := minRepairPause; ; pause = min(2*pause, maxRepairPause) {
		if j.copyFound.Swap(false) {
			r.swept = false
		}
		before := j.Unavailable().Count()
		err := r.round(ctx)
		if isDivergence(err) {
			return err
		}
		if ctx.Err() != nil || j.refused() != nil {
			return nil // a failure of the journal is reported through OnFatal
		}
		var retry <-chan time.Time
		wanted := r.wanted()
		if r.progressed = j.Unavailable().Count() < before; r.progressed {
			pause = minRepairPause / 2
			if len(wanted) == 0 {
				j.cfg.Logger.InfoContext(ctx, "missing or corrupt journal segments are restored", "shard", j.cfg.Shard)
			}
			continue
		}
		if len(wanted) > 0 {
			urgent := len(wanted.Without(j.InOrigin()...)) > 0
			if urgent && err != nil && time.Since(logged) > time.Minute {
				logged = time.Now()
				j.cfg.Logger.WarnContext(ctx, "journal segments not fetched yet; will retry", "shard", j.cfg.Shard, "sequences", wanted.String(), "error", err)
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
		case <-j.repairWanted:
			pause = minRepairPause / 2
		}
	}
}

// verifyAdopted checks the segments that were set aside at startup and then restored. A
// call of VerifyLocal in between does not see them.
func (j *Journal) verifyAdopted(ctx context.Context) {
	j.mu.Lock()
	unverified := j.unverified
	j.unverified = nil
	j.mu.Unlock()
	_ = j.VerifyRanges(ctx, unverified, func(ctx context.Context) error { // marks what is corrupt
		wait.For(ctx, minRepairPause)
		return ctx.Err()
	})
}

func isDivergence(err error) bool {
	var diverged *DivergenceError
	return errors.As(err, &diverged)
}

// RetryWrittenOff makes Repair try the written-off segments now, because a peer has a copy.
func (j *Journal) RetryWrittenOff() {
	j.copyFound.Store(true)
	j.wakeRepair()
}

func (j *Journal) wakeRepair() {
	select {
	case j.repairWanted <- struct{}{}:
	default:
	}
}

// repairer is the state of Repair. It sweeps from the newest segment to the oldest, so
// that segments which nobody has do not hold up older ones.
type repairer struct {
	j      *Journal
	source SegmentSource
	cursor uint64 // the newest sequence number that this sweep has yet to try
	swept  bool   // a sweep has recently tried the written-off segments
	// progressed is set if the previous round restored a segment.
	progressed bool
}

func (r *repairer) wanted() Ranges {
	if !r.swept {
		return r.j.Unavailable()
	}
	return r.j.Unavailable().Without(r.j.WrittenOff()...)
}

// round tries the segment that a reader last asked for, and continues the sweep.
func (r *repairer) round(ctx context.Context) error {
	j := r.j
	if j.cfg.Boundary != nil {
		_ = j.Prune(j.cfg.Boundary()) // the caller of DeletePruned calls it too, and reports a failure
	}
	var urgentErr, err error
	if seq := j.requested.Load(); r.wanted().Contains(seq) {
		_, urgentErr = r.batch(ctx, Ranges{j.shape.rangeOf(seq)})
	}
	if left := r.wanted().Within(Range{1, r.cursor}); len(left) > 0 {
		r.cursor, err = r.batch(ctx, left)
	}
	if len(r.wanted().Within(Range{1, r.cursor})) == 0 {
		r.cursor, r.swept = math.MaxUint64, true
	}
	return errors.Join(urgentErr, err, j.whileInstalling(func() error {
		if len(j.Unavailable()) == 0 && j.keepsDamaged {
			j.keepsDamaged = j.drop(damagedName) != nil
		}
		return j.saveInventory()
	}))
}

// batch works on the newest wanted segments within one page of the index. It returns the
// newest sequence number that it did not get to.
func (r *repairer) batch(ctx context.Context, wanted Ranges) (next uint64, err error) {
	j, newest := r.j, wanted[len(wanted)-1].Last
	next = j.shape.end(j.shape.number(newest) / indexPage * indexPage)
	if !r.progressed && j.InOrigin().Contains(newest) {
		// After a restore, no peer can describe a segment until one of them has copied it.
		next = max(next, newest-min(newest, j.shape.end(repairBatch)))
	}
	segments, indexErr := r.describe(ctx, wanted.Within(Range{next + 1, newest}))
	if isDivergence(indexErr) {
		return next, indexErr
	}
	names, listErr := j.listArchive(ctx, newest)
	writtenOff := j.WrittenOff()
	var archived []Range
	segments = slices.DeleteFunc(segments, func(s sealedSegment) bool {
		// Trust the name, because reading a shared archive would take days.
		listed := names.has(s.ref) && j.locationOf(s.ref.First) == nowhere && !writtenOff.Contains(s.ref.First)
		if listed {
			archived = append(archived, s.ref.span())
		}
		return listed
	})
	err = j.whileInstalling(func() error { return j.noteArchived(archived...) })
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
func (r *repairer) describe(ctx context.Context, wanted Ranges) (segments []sealedSegment, err error) {
	j := r.j
	// Include the preceding segment, to compare it with the peer's.
	from, to := max(j.shape.number(wanted[0].First), 1)-1, j.shape.number(wanted[len(wanted)-1].Last)+1
	load := func() (complete bool) {
		all, readErr := j.segments(from, to)
		err = errors.Join(err, readErr)
		segments = slices.DeleteFunc(all, func(s sealedSegment) bool { return !wanted.Contains(s.ref.First) })
		return !slices.ContainsFunc(segments, func(s sealedSegment) bool { return !s.known() })
	}
	if load() {
		return segments, err
	}
	for response, failure := range r.source.Index(ctx, j.indexRequest(from, to)) {
		if failure == nil {
			failure = j.installIndex(from, to, response)
		}
		if err = errors.Join(err, failure); isDivergence(err) || load() {
			break
		}
	}
	return segments, err
}

// restore makes one segment available.
func (r *repairer) restore(ctx context.Context, first uint64, names listing) error {
	j := r.j
	s, err := j.segmentOf(first)
	if err != nil {
		return err
	}
	own, findErr := j.findCopy(ctx, s, names)
	switch {
	case findErr == nil && own.archived && j.locationOf(first) != onDisk:
		return j.whileInstalling(func() error { return j.adoptArchived(own.sealedSegment) })
	case findErr == nil:
		return j.install(ctx, own.ref, own.data)
	case !s.known():
		return errors.New("no voter has supplied its digest")
	}
	if err := j.checkRoom(s.ref); err != nil {
		return err
	}
	download, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	body, err := r.source.Segment(download, s.ref)
	if err != nil {
		return err
	}
	defer func() { _ = body.Close() }()
	return j.receive(ctx, s.ref, body)
}

// adoptArchived records a verified segment of the archive. The caller holds installing.
func (j *Journal) adoptArchived(s sealedSegment) error {
	if j.locationOf(s.ref.First) == onDisk { // changed by a reset
		return nil
	}
	if err := j.addToIndex(s); err != nil {
		return j.fail(err)
	}
	j.markRepaired(s.ref)
	return j.noteArchived(s.ref.span())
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
func (j *Journal) findCopy(ctx context.Context, want sealedSegment, names listing) (found segmentCopy, err error) {
	err = ErrNotFound
	matches := func(data []byte, failure error) bool {
		if found.data = data; failure == nil {
			found.sealedSegment, failure = j.checkSegment(found.data, want.ref)
		}
		if failure != nil && !isDataLoss(failure) {
			err = failure
		}
		return failure == nil && joins(want.before, found.before) && joins(want.after, found.after)
	}
	first := want.ref.First
	if matches(j.readFile(segmentName(first))) {
		return found, nil
	}
	if p, ok := j.packFileOf(first); ok && matches(j.unpackFile(p, first)) {
		return found, nil
	}
	found.archived = true
	span := j.shape.packOf(first)
	// Without a reference, the chain hash identifies the segment. The hash is unknown
	// just before another lost segment, and then only a sole candidate is accepted.
	identifiable := want.known() || want.after != [32]byte{} || len(names.digests[first])+len(names.packs[span.First]) == 1
	for _, digest := range names.digests[first] {
		ref := SegmentRef{first, want.ref.Last, digest, want.ref.Bytes}
		candidate := ref == want.ref || !want.known() && identifiable
		if candidate && matches(readAndClose(j.searchArchive(ctx, ref))) && found.ref.Digest == digest {
			return found, nil
		}
	}
	for _, name := range names.packs[span.First] {
		if !identifiable {
			break
		}
		if data, pack, failure := j.archivedPack(ctx, name, span).unpack(first); matches(data, failure) {
			j.archivedDirectories.put(span, pack)
			return found, nil
		}
	}
	return segmentCopy{}, err
}

// ConfirmLost reads the disk and the archive, and returns nil only if neither has an
// intact copy of any segment in r. r must consist of whole sealed segments.
func (j *Journal) ConfirmLost(ctx context.Context, r Range) error {
	if sealed := j.shape.end(j.sealedCount()); r.First == 0 || r.Last < r.First || r.Last > sealed {
		return fmt.Errorf("its sealed segments hold sequences 1 to %d", sealed)
	}
	if whole := (Range{j.shape.firstOf(r.First), j.shape.rangeOf(r.Last).Last}); r != whole {
		return fmt.Errorf("the range must consist of whole segments, such as %s", whole)
	}
	if b := j.Boundary(); r.First <= b.Seq {
		return fmt.Errorf("sequences 1 to %d have been pruned", b.Seq)
	}
	if kept := j.InOrigin().Within(r); len(kept) > 0 {
		return fmt.Errorf("sequences %s may be in the restored backup; if that is gone, remove restored_from from node.yaml", kept)
	}
	if j.archive == nil && len(j.archivedRanges().Within(r)) > 0 {
		return j.callArchive(ctx, nil)
	}
	var names listing
	for first := range j.shape.firsts(Ranges{r}) {
		s, err := j.segmentOf(first)
		if err == nil && (first == r.First || j.shape.number(first)%archivePerFolder == 0) {
			names, err = j.listArchive(ctx, first)
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		if _, err = j.findCopy(ctx, s, names); err == nil {
			j.wakeRepair()
			return fmt.Errorf("its disk or archive has an intact copy of sequences %s", s.ref.span())
		} else if !errors.Is(err, ErrNotFound) {
			return err
		}
		_ = j.markCorrupt(first, j.damage(first, first, -1, errors.New("there is no intact copy")))
	}
	return nil
}
