package journal

import (
	"cmp"
	"errors"
	"sync"
)

// segmentTable knows which segments are sealed and where each is stored. Its fields share one
// mutex, so that a segment which is being moved never appears to be missing. It writes no files.
type segmentTable struct {
	shape segmentShape
	index *segmentIndex

	mu sync.Mutex
	inventory
	pruning
	indexed     uint64              // number of segments in the index
	indexedHash [32]byte            // chain hash after them
	sealed      []sealedSegment     // the segments after the index; elements never change
	local       Ranges              // indexed segments that are on local disk
	loose       Ranges              // those of them that have their own files
	packs       map[uint64]packFile // by first sequence
	worn        Ranges              // local packs that must be rewritten
	sealedBytes int64               // total size of the sealed segments and packs on local disk
	doubted     map[uint64]bool     // segments that failed to read during a reset; nil outside a reset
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

func (t *segmentTable) lastSealed() (uint64, [32]byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n := len(t.sealed); n > 0 {
		return t.sealed[n-1].ref.Last, t.sealed[n-1].after
	}
	return t.shape.end(t.indexed), t.indexedHash
}

func (t *segmentTable) sealedCount() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.sealedCountLocked()
}

func (t *segmentTable) sealedCountLocked() uint64 { return t.indexed + uint64(len(t.sealed)) }

func (t *segmentTable) indexedCount() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.indexed
}

func (t *segmentTable) localBytes() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.sealedBytes
}

// segments returns the sealed segments with numbers in [from, to), or fewer if the
// journal ends earlier.
func (t *segmentTable) segments(from, to uint64) ([]sealedSegment, error) {
	t.mu.Lock()
	indexed, recent := t.indexed, t.sealed
	to = min(to, t.sealedCountLocked())
	t.mu.Unlock()
	var found []sealedSegment
	if from < min(to, indexed) {
		start := max(from, 1) - 1
		items, err := t.index.lookUpItems(start, min(to, indexed))
		if err != nil {
			return nil, err
		}
		for i := 1; i < len(items); i++ {
			items[i].before = items[i-1].after
		}
		found = items[from-start:]
	}
	if from = max(from, indexed); from < to {
		found = append(found, recent[from-indexed:to-indexed]...)
	}
	return found, nil
}

// segmentOf returns the sealed segment that holds seq, or ErrNotFound.
func (t *segmentTable) segmentOf(seq uint64) (sealedSegment, error) {
	found, err := t.segments(t.shape.number(seq), t.shape.number(seq)+1)
	if len(found) == 0 {
		return sealedSegment{}, cmp.Or(err, ErrNotFound)
	}
	return found[0], nil
}

// refAt implements [Journal.SegmentAt].
func (t *segmentTable) refAt(first uint64) (SegmentRef, bool) {
	s, ok := t.sealedAt(first)
	return s.ref, ok
}

// sealedAt is like refAt, but includes the chain hashes.
func (t *segmentTable) sealedAt(first uint64) (sealedSegment, bool) {
	if s, err := t.segmentOf(first); err == nil && s.known() && s.ref.First == first {
		return s, true
	}
	return sealedSegment{}, false
}

// knownRefs returns the known references among the first count segments.
func (t *segmentTable) knownRefs(count uint64) ([]SegmentRef, error) {
	refs := make([]SegmentRef, 0, count)
	for from := uint64(0); from < count; from += indexPage {
		page, err := t.segments(from, min(from+indexPage, count))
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

// checkHashAt fails if a sealed segment ends at seq with a different chain hash.
func (t *segmentTable) checkHashAt(seq uint64, hash [32]byte) error {
	s, err := t.segmentOf(seq)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	if !joins(s.after, hash) {
		return &DivergenceError{t.shape.shard, seq + 1, "chain hash does not continue the previous segment"}
	}
	return nil
}

// unindexedThrough returns the segments up to lastSeq that the index lacks, and the inventory.
func (t *segmentTable) unindexedThrough(lastSeq uint64) ([]sealedSegment, inventory) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.sealed[:max(t.shape.number(lastSeq)+1, t.indexed)-t.indexed], t.inventory
}

// location says where a segment's file is expected.
type location int

const (
	onDisk location = iota
	inArchive
	nowhere
)

func (t *segmentTable) locationOf(seq uint64) location {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.shape.number(seq) >= t.indexed || t.local.Contains(seq):
		return onDisk
	case t.unarchived.Contains(seq), seq <= t.boundary.Seq:
		return nowhere
	}
	return inArchive
}

// localRanges returns the sealed records on local disk.
func (t *segmentTable) localRanges() Ranges {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.localRangesLocked()
}

func (t *segmentTable) localRangesLocked() Ranges {
	return t.local.With(Range{t.shape.end(t.indexed) + 1, t.shape.end(t.sealedCountLocked())})
}

// intactLocal returns the sealed records on local disk that are not known to be corrupt.
func (t *segmentTable) intactLocal() Ranges {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.localRangesLocked().Without(t.corrupt...)
}

// archivedRanges returns the records that are only in the archive.
func (t *segmentTable) archivedRanges() Ranges {
	t.mu.Lock()
	defer t.mu.Unlock()
	return Ranges{}.With(Range{t.boundary.Seq + 1, t.shape.end(t.indexed)}).Without(t.unarchived.With(t.local...)...)
}

// absent returns the sealed records that are neither local, archived nor pruned.
func (t *segmentTable) absent() Ranges {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.unarchived.Without(t.local...).Without(t.prunedLocked())
}

// unavailable implements [Journal.Unavailable].
func (t *segmentTable) unavailable() Ranges {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.unarchived.Without(t.local...).With(t.corrupt...).Without(t.prunedLocked())
}

func (t *segmentTable) isCorrupt(first uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.corrupt.Contains(first)
}

// packFileOf returns the local pack that seq belongs in.
func (t *segmentTable) packFileOf(seq uint64) (packFile, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p, ok := t.packs[t.shape.packOf(seq).First]
	return p, ok
}

// nextToPack returns the oldest pack whose segments are all intact and local, and that has yet
// to be written or rewritten.
func (t *segmentTable) nextToPack() (Range, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	intact := t.localRangesLocked().Without(t.corrupt...)
	for _, r := range t.unpackedLocked() {
		for span := t.shape.packOf(r.First); span.First <= r.Last; span = t.shape.packOf(span.Last + 1) {
			if intact.covers(span) {
				return span, true
			}
		}
	}
	return Range{}, false
}

// isIntactPack reports whether span is a local pack that needs no repair or rewrite.
func (t *segmentTable) isIntactPack(span Range) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	_, packed := t.packs[span.First]
	return packed && t.local.Without(t.corrupt...).Without(t.unpackedLocked()...).covers(span)
}

// unpackedLocked returns the sealed segments that have their own files or are in worn packs.
func (t *segmentTable) unpackedLocked() Ranges {
	return t.loose.With(t.worn...).With(Range{t.shape.end(t.indexed) + 1, t.shape.end(t.sealedCountLocked())})
}

func (t *segmentTable) currentInventory() inventory {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.inventory
}

func (t *segmentTable) inventoryToSave() inventory {
	t.mu.Lock()
	defer t.mu.Unlock()
	v := t.inventory
	v.corrupt = v.corrupt.upTo(t.shape.end(t.indexed)) // newer segments are verified after every start
	return v
}

// currentBoundary implements [Journal.Boundary].
func (t *segmentTable) currentBoundary() Boundary {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.boundary
}

func (t *segmentTable) currentPruning() pruning {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.pruning
}

func (t *segmentTable) prunedLocked() Range { return Range{1, t.boundary.Seq} }
