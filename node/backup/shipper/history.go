package shipper

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/storage/journal"
)

// missingRetry is the time between two attempts to read a segment that was unavailable.
const missingRetry = 10 * time.Second

// History tracks the upload of a shard's segments or the registry's blobs.
type History struct {
	// Seq is the sequence number up to which everything is in the target, except for
	// pruned segments and the ranges in WrittenOff.
	Seq        uint64
	WrittenOff journal.Ranges
	// wantSeq, if set, is the value that Seq must reach for the history to be complete.
	wantSeq uint64

	// While the segment after Seq is unavailable, missing is the reason, and the later
	// segments have been tried up to aheadSeq.
	missing    error
	retryAfter time.Time
	aheadSeq   uint64
	// inOrigin means that it has yet to be copied from the restored backup, which is no failure.
	inOrigin bool

	// blobs and the first keyFiles key files are known to be in the target.
	blobs    map[blobs.Digest]bool
	keyFiles int
	// checkedSeq is the last state of the registry all of whose files are in blobs.
	checkedSeq uint64
	// lacksKeyFiles is true if the last upload did not reach the shard's newest key file.
	lacksKeyFiles bool
}

// UploadHistory uploads the key files first, because the shard's entries wait for them.
func (s Shard) UploadHistory(ctx context.Context, w *backup.Writer, h *History, more func() bool) error {
	return cmp.Or(s.uploadKeyFiles(ctx, w, h, more), s.uploadSegments(ctx, w, h, more))
}

// uploadSegments uploads sealed segments in order. It continues past an unavailable one.
func (s Shard) uploadSegments(ctx context.Context, w *backup.Writer, h *History, more func() bool) error {
	last, _ := s.Journal.Last()
	h.skipPruned(s.Journal.Boundary())
	for h.Seq < s.sealedSeq(last) && !time.Now().Before(h.retryAfter) && more() {
		var err error
		h.inOrigin = s.Journal.InOrigin().Contains(h.Seq + 1)
		if h.missing, err = s.uploadSegment(ctx, w, h.Seq+1); err != nil {
			return err
		}
		if h.missing != nil && s.Journal.WrittenOff().Contains(h.Seq+1) {
			h.missing, h.WrittenOff = nil, h.WrittenOff.With(s.segmentRange(h.Seq+1))
		}
		if h.missing != nil {
			h.retryAfter = time.Now().Add(missingRetry)
			break
		}
		h.Seq += s.segmentRecords()
	}
	if h.Seq >= s.sealedSeq(last) {
		h.missing = nil // another node has uploaded it
	}
	for h.aheadSeq = max(h.aheadSeq, h.Seq); h.missing != nil && h.aheadSeq < s.sealedSeq(last) && more(); h.aheadSeq += s.segmentRecords() {
		if _, err := s.uploadSegment(ctx, w, h.aheadSeq+1); err != nil {
			return err
		}
	}
	if err := s.uploadRecovered(ctx, w, h, more); err != nil || h.inOrigin {
		return err
	}
	return h.missing
}

// uploadRecovered uploads the written-off segments that have become available again.
func (s Shard) uploadRecovered(ctx context.Context, w *backup.Writer, h *History, more func() bool) error {
	for _, r := range h.WrittenOff.Without(s.Journal.Unavailable()...) {
		for first := r.First; first <= r.Last && more(); first += s.segmentRecords() {
			if missing, err := s.uploadSegment(ctx, w, first); missing != nil || err != nil {
				return err
			}
			h.WrittenOff = h.WrittenOff.Without(s.segmentRange(first))
		}
	}
	return nil
}

func (s Shard) segmentRange(first uint64) journal.Range {
	return journal.Range{First: first, Last: first + s.segmentRecords() - 1}
}

// uploadSegment returns local failures as missing, and those of the target as err.
func (s Shard) uploadSegment(ctx context.Context, w *backup.Writer, first uint64) (missing, err error) {
	ref, ok := s.Journal.SegmentAt(first)
	if !ok {
		return fmt.Errorf("this node does not have the journal segment from sequence %d yet", first), nil
	}
	_, err = w.Ensure(ctx, backup.SegmentManifest(s.ID, ref), func(out io.Writer) error {
		var content []byte
		if content, missing = s.readSegment(ref); missing != nil {
			return missing
		}
		_, err := out.Write(content)
		return err
	})
	if missing != nil {
		return missing, nil
	}
	return nil, err
}

// readSegment returns a segment that matches its digest. After a failure it has the
// journal verify the segment, which starts a repair.
func (s Shard) readSegment(ref journal.SegmentRef) ([]byte, error) {
	r, err := s.Journal.OpenSegment(ref)
	if err != nil {
		return nil, cmp.Or(s.Journal.VerifySegment(ref), err)
	}
	defer r.Close()
	content := make([]byte, ref.Bytes)
	if _, err = io.ReadFull(r, content); err == nil {
		err = ref.Check(content)
	}
	if err != nil {
		return nil, cmp.Or(s.Journal.VerifySegment(ref), err)
	}
	return content, nil
}

// UploadHistory uploads the modules and documents of all releases.
func (r Registry) UploadHistory(ctx context.Context, w *backup.Writer, h *History, more func() bool) (failed error) {
	state := r.State()
	if h.wantSeq = state.Seq(); h.Seq >= h.wantSeq {
		return nil
	}
	if h.blobs == nil {
		h.blobs = map[blobs.Digest]bool{}
	}
	for _, digest := range r.wantedBlobs(state.EditedAfter(h.checkedSeq)) {
		if h.blobs[digest] {
			continue
		}
		if !more() {
			return failed
		}
		_, err := w.Ensure(ctx, backup.BlobManifest(digest), func(out io.Writer) error { return r.copyBlob(out, digest) })
		h.blobs[digest], failed = err == nil, cmp.Or(failed, err)
	}
	if failed == nil {
		h.Seq, h.checkedSeq = h.wantSeq, h.wantSeq
	}
	return failed
}

// wantedBlobs lists the files in use first, because the registry's backup waits for them.
func (r Registry) wantedBlobs(state *registry.State) (wanted []blobs.Digest) {
	all := slices.Concat(filesInUse(state), state.Hold().Blobs)
	for _, release := range state.Releases("") {
		// Only some nodes have the report of a rejected release.
		if r.Blobs.Has(blobs.Digest(release.Report)) {
			all = append(all, release.Report)
		}
	}
	seen := map[registry.Digest]bool{}
	for _, digest := range all {
		if !seen[digest] {
			wanted, seen[digest] = append(wanted, blobs.Digest(digest)), true
		}
	}
	return wanted
}

// copyBlob writes a blob to out. It moves a corrupt blob aside, which makes the node
// fetch an intact copy from a peer.
func (r Registry) copyBlob(out io.Writer, digest blobs.Digest) error {
	f, err := r.Blobs.Open(digest)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // only read
	sum := sha256.New()
	if _, err := io.Copy(io.MultiWriter(out, sum), f); err != nil {
		return err
	}
	if got := blobs.Digest(sum.Sum(nil)); got != digest {
		return r.Blobs.MoveAside(digest, got)
	}
	return nil
}
