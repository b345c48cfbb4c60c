package shipper

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/journal"
)

// This file finds and replaces the objects that have vanished from the target. A periodic
// check of an intact shard costs two listings, whatever the ledger's age.

// segmentsPerCheck makes the segments of one check fit into one page of a listing.
const segmentsPerCheck = 450

// Search is the state of a search for vanished segments or blobs, which can span many tasks.
type Search struct {
	// Seq is the sequence number after which the search continues.
	Seq uint64
	// All extends the search from one page to the end of the history.
	All bool
	// Found is called before an object is replaced.
	Found func()
	// lost is why this node could not replace an object.
	lost error
}

// repair is a group's progress in checking its objects.
type repair struct {
	search Search
	// chainDue and historyDue are the unfinished parts of the current check.
	chainDue, historyDue bool
	// requestMS is the request that the current check answers, and checkedMS is the last
	// that was answered.
	requestMS, checkedMS int64
	// broken is a snapshot from which the latest state can no longer be restored.
	broken     string
	retryAfter time.Time
	// err is the failure of the last attempt, and lost is that of the last finished search.
	err, lost error
}

// begin starts a periodic check, or a full one for a new request.
func (r *repair) begin(head backup.Head, requestMS int64) {
	if requestMS > max(r.requestMS, head.CheckedMS) {
		r.search, r.requestMS, r.retryAfter = Search{All: true}, requestMS, time.Time{}
	} else if !r.historyDue {
		r.search = Search{Seq: head.CheckedSeq, All: r.lost != nil}
	}
	r.chainDue, r.historyDue = true, true
}

func (t *task) check(ctx context.Context) error {
	r := &t.repair
	if (r.chainDue || r.historyDue) && !time.Now().Before(r.retryAfter) {
		if r.err = t.continueCheck(ctx); r.err != nil {
			r.retryAfter = time.Now().Add(t.idleEvery())
		}
	}
	return cmp.Or(r.err, r.lost)
}

func (t *task) continueCheck(ctx context.Context) error {
	r := &t.repair
	if r.chainDue {
		if err := cmp.Or(t.checkKeys(ctx), t.checkChain(ctx)); err != nil {
			return err
		}
		r.chainDue = false
	}
	r.search.Found = func() {
		if !t.replacing.Swap(true) {
			t.Log.Warn("segments or other files are no longer in the backup; uploading them again", "group", t.id)
		}
	}
	done, err := t.source.ReplaceHistory(ctx, t.Writer, t.history, &r.search, whileHistoryTime(ctx))
	if done && err == nil {
		r.historyDue, r.checkedMS, r.lost = false, r.requestMS, r.search.lost
		t.replacing.Store(r.lost != nil)
	}
	return err
}

// checkKeys deletes the manifests of vanished key bundles. A restore could otherwise choose
// another node's lost bundle instead of this node's.
func (t *task) checkKeys(ctx context.Context) error {
	if t.id != backup.Registry {
		return nil
	}
	if _, err := t.uploadKeys(ctx); err != nil {
		return err
	}
	for l, err := range t.Writer.Inventory(ctx, backup.KindKeys, t.id, 0) {
		if err == nil && !l.Whole {
			err = t.Writer.Store.Delete(ctx, l.Name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkChain looks for the marker, the newest snapshot and the entries after it. Batches need
// no check, because their entries are uploaded again just as often.
func (t *task) checkChain(ctx context.Context) error {
	if t.head.Serial > 0 {
		if err := t.Writer.EnsureMarker(ctx, t.id); err != nil {
			return err
		}
	}
	snapshot := t.head.Snapshot
	if snapshot == nil {
		return nil
	}
	_, err := t.Writer.Stored(ctx, snapshot.Name)
	if backup.IsDamage(err) {
		t.Log.Warn("the backup's snapshot is no longer in the target; uploading a new one", "group", t.id, "error", err)
		t.repair.broken, t.repair.search = snapshot.Name, Search{All: true}
		return t.Writer.Store.Delete(ctx, snapshot.Name)
	}
	if err != nil {
		return err
	}
	if err := t.replaceEntries(ctx, snapshot); !errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	t.repair.broken = snapshot.Name
	return nil
}

func (t *task) replaceEntries(ctx context.Context, snapshot *backup.Manifest) error {
	end, want := snapshot.Index, cmp.Or(t.head.Batched.First, t.head.Index+1)-1
	if end >= want {
		return nil
	}
	for l, err := range t.Writer.Inventory(ctx, backup.KindEntries, t.id, end+1) {
		if err == nil && !l.Whole { // a reader would prefer this manifest to its replacement
			err = t.Writer.Store.Delete(ctx, l.Name)
		}
		if err != nil {
			return err
		}
		if last, first := l.Numbers()[0], l.Numbers()[1]; l.Whole && first <= end+1 {
			end = max(end, last)
		}
	}
	if end >= want {
		return nil
	}
	t.Log.Warn("entries are no longer in the backup; replacing them", "group", t.id, "first", end+1)
	keys, err := t.uploadKeys(ctx)
	if err == nil {
		m := backup.Manifest{Group: t.id, Position: t.head.Position, First: end + 1, Since: t.head.Since, KeyIDs: keys.KeyIDs}
		_, err = t.Writer.PutEntries(ctx, m, t.source.Entry)
	}
	return err
}

// ReplaceHistory implements [Source]. A vanished segment extends the search to all of them.
func (s Shard) ReplaceHistory(ctx context.Context, w *backup.Writer, h History, search *Search, more func() bool) (done bool, err error) {
	for search.Seq = max(search.Seq, s.Journal.Boundary().Seq); search.Seq < h.Seq; {
		page := journal.Range{First: search.Seq + 1, Last: min(h.Seq, search.Seq+segmentsPerCheck*s.segmentRecords())}
		absent, err := s.absentSegments(ctx, w, page)
		if err != nil {
			return false, err
		}
		for _, r := range absent.Without(h.WrittenOff...) {
			if search.Found(); !search.All {
				search.Seq, search.All = 0, true
				return false, nil
			}
			for first := r.First; first <= r.Last; first += s.segmentRecords() {
				missing, err := s.uploadSegment(ctx, w, first)
				if err != nil {
					return false, err
				}
				if !s.Journal.WrittenOff().Contains(first) {
					search.lost = cmp.Or(search.lost, missing)
				}
				if search.Seq = s.segmentRange(first).Last; !more() {
					return false, nil
				}
			}
		}
		if search.Seq = page.Last; search.Seq < h.Seq && (!search.All || !more()) {
			return !search.All, nil
		}
	}
	if done, err = s.replaceKeyFiles(ctx, w, h, search, more); done {
		search.Seq = 0
	}
	return done, err
}

func (s Shard) absentSegments(ctx context.Context, w *backup.Writer, page journal.Range) (journal.Ranges, error) {
	absent := journal.Ranges{page}
	for l, err := range w.Inventory(ctx, backup.KindSegment, s.ID, page.First) {
		if err != nil || l.Numbers()[0] > page.Last {
			return absent, err
		}
		if l.Whole {
			absent = absent.Without(s.segmentRange(l.Numbers()[0]))
		}
	}
	return absent, nil
}

// ReplaceHistory implements [Source].
func (r Registry) ReplaceHistory(ctx context.Context, w *backup.Writer, h History, search *Search, more func() bool) (done bool, err error) {
	whole := map[string]bool{}
	for l, err := range w.Inventory(ctx, backup.KindBlob, backup.Registry, 0) {
		if err != nil {
			return false, err
		}
		whole[l.Name] = l.Whole
	}
	state := r.State()
	for _, digest := range r.wantedBlobs(state) {
		m := backup.BlobManifest(digest)
		// UploadHistory is still to reach a blob that it has not seen.
		if whole[w.NameOf(m)] || h.Seq < state.Seq() && !h.blobs[digest] {
			continue
		}
		search.Found()
		_, failed := w.Put(ctx, m, func(out io.Writer) error { return r.copyBlob(out, digest) })
		if err = cmp.Or(err, failed); !more() {
			return false, err
		}
	}
	return true, err
}
