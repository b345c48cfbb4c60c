package storage

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"
)

const (
	// prunedName is the file that stores the boundary, and how far the archive has been cleared.
	prunedName = "pruned"
	// deleteBatch limits the local files that one call of DeletePruned removes.
	deleteBatch = 256
)

// Boundary is the end of a journal's pruned records. The zero value means that there are none.
type Boundary struct {
	// Seq is the end of a segment, and Hash is the chain hash after it.
	Seq  uint64
	Hash [32]byte
	// BeginsMS is the time of the record after Seq. The journal only stores it.
	BeginsMS int64
}

// pruning is the boundary and the progress of deleting what precedes it.
type pruning struct {
	boundary Boundary
	// diskCleared and archiveCleared are the boundaries up to which the files are gone. The
	// former is not stored, so that a start finds the files whose removal a crash has undone.
	diskCleared, archiveCleared uint64
	// lateUploads counts the writes to the archive that the boundary has overtaken.
	lateUploads uint64
}

// IsPruned reports whether err means that a record precedes the journal's boundary.
func IsPruned(err error) bool {
	missing, ok := errors.AsType[*MissingError](err)
	return ok && missing.Pruned
}

// Boundary returns the end of the pruned records.
func (j *Journal) Boundary() Boundary {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.boundary
}

func (j *Journal) prunedLocked() Range { return Range{1, j.boundary.Seq} }

// Prune durably gives up the records through b.Seq. They can then no longer be read, and are
// neither missing nor fetched. DeletePruned removes their files.
//
// Prune does nothing if the boundary is at least as far already, or if the journal has not
// reached it yet. It returns a *DivergenceError if b belongs to another history.
func (j *Journal) Prune(b Boundary) error {
	applies := func() bool { return b.Seq > j.Boundary().Seq && b.Seq <= j.shape.end(j.sealedCount()) }
	if !applies() {
		return nil
	}
	err := j.whileInstalling(func() error {
		if !applies() {
			return nil
		}
		return j.moveBoundary(b)
	})
	if err != nil {
		return fmt.Errorf("prune shard %d through sequence %d: %w", j.cfg.Shard, b.Seq, err)
	}
	return nil
}

func (j *Journal) moveBoundary(b Boundary) error {
	last := j.shape.rangeOf(b.Seq)
	if last.Last != b.Seq || b.Hash == [32]byte{} {
		return errors.New("a boundary needs the end of a segment and its chain hash")
	}
	if err := j.checkHashAt(b.Seq, b.Hash); err != nil {
		return err
	}
	// The index comes first, because only indexed segments may be absent. With the hash, it can
	// check the first segment that stays even if this replica never had the one before.
	if err := j.indexThrough(b.Seq); err != nil {
		return err
	}
	if err := j.addToIndex(sealedSegment{ref: SegmentRef{First: last.First, Last: last.Last}, after: b.Hash}); err != nil {
		return j.fail(err)
	}
	if err := j.savePruning(b); err != nil {
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.boundary = b
	j.forgetPrunedLocked()
	return nil
}

func (j *Journal) forgetPrunedLocked() {
	pruned := j.prunedLocked()
	j.local, j.corrupt = j.local.Without(pruned), j.corrupt.Without(pruned)
}

// savePruning stores a boundary. The caller holds installing.
func (j *Journal) savePruning(b Boundary) error {
	j.mu.Lock()
	cleared := j.archiveCleared
	j.mu.Unlock()
	payload := append(binary.BigEndian.AppendUint64(nil, b.Seq), b.Hash[:]...)
	payload = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(payload, uint64(b.BeginsMS)), cleared)
	return j.failOn(j.writeFile(prunedName, seal(prunedName, payload)))
}

// readPruning returns the stored boundary. It discards one that is corrupt or beyond the index.
// The pruned records then count as missing until Prune is called again.
func (j *Journal) readPruning(indexed uint64) (pruning, error) {
	raw, err := j.readFile(prunedName)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return pruning{}, nil
	case err != nil && !isDataLoss(err):
		return pruning{}, err
	}
	payload, err := unseal(prunedName, raw)
	d := decoder{b: payload}
	p := pruning{boundary: Boundary{d.uint64(), d.hash(), int64(d.uint64())}, archiveCleared: d.uint64()}
	if err == nil && d.finish() == nil && p.boundary.Seq <= j.shape.end(indexed) {
		return p, nil
	}
	j.note(0, "discarding the journal's damaged or outdated pruning boundary", "shard", j.cfg.Shard)
	return pruning{}, errors.Join(j.removeFile(prunedName), j.syncNames("."))
}

// Deleting reports whether DeletePruned has work left.
func (j *Journal) Deleting() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.diskCleared < j.boundary.Seq || j.packArchive != nil && j.archiveCleared < j.boundary.Seq
}

// DeletePruned removes some of the files and archived objects that hold only pruned records. Call
// it until Deleting returns false. A pack stays until its last segment has been pruned. After an
// error or a crash, the next call continues. One goroutine may call it.
func (j *Journal) DeletePruned(ctx context.Context) error {
	err := j.whileInstalling(j.deleteFromDisk)
	if err == nil && j.packArchive != nil {
		err = j.deleteFromArchive(ctx)
	}
	if err != nil {
		return fmt.Errorf("delete the pruned history of shard %d: %w", j.cfg.Shard, err)
	}
	return nil
}

// deleteFromDisk requires that the caller holds installing.
func (j *Journal) deleteFromDisk() error {
	j.mu.Lock()
	end, cleared := j.boundary.Seq, j.diskCleared
	j.mu.Unlock()
	if cleared >= end {
		return nil
	}
	firsts, listErr := j.listSegments()
	packs, err := j.listPacks()
	if err = errors.Join(listErr, err); err != nil {
		return err
	}
	firsts = slices.DeleteFunc(firsts, func(first uint64) bool { return first > end })
	packs = slices.DeleteFunc(packs, func(p packFile) bool { return j.shape.packOf(p.first).Last > end })
	for _, first := range firsts[:min(len(firsts), deleteBatch)] {
		if err := j.removeLoose(j.shape.rangeOf(first)); err != nil {
			return err
		}
	}
	for _, p := range packs[:min(len(packs), deleteBatch)] {
		if err := j.removePack(p); err != nil {
			return err
		}
	}
	if err := j.syncNames("."); err != nil || max(len(firsts), len(packs)) > deleteBatch {
		return j.failOn(err)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.diskCleared = end
	return nil
}

func (j *Journal) removePack(p packFile) error {
	if err := j.removeFile(p.name()); err != nil {
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.packs[p.first] == p {
		delete(j.packs, p.first)
		j.worn, j.sealedBytes = j.worn.Without(j.shape.packOf(p.first)), j.sealedBytes-p.size
	}
	return nil
}

// deleteFromArchive clears the oldest directory of the archive that may hold pruned records.
func (j *Journal) deleteFromArchive(ctx context.Context) error {
	j.mu.Lock()
	before := j.pruning
	j.mu.Unlock()
	if before.archiveCleared >= before.boundary.Seq {
		return nil
	}
	folder := j.shape.number(before.archiveCleared+1) / archivePerFolder
	span := Range{j.shape.end(folder*archivePerFolder) + 1, min(before.boundary.Seq, j.shape.end((folder+1)*archivePerFolder))}
	names, err := j.archivedNames(ctx, span)
	for _, name := range names {
		if err == nil {
			err = j.callArchive(ctx, func(ctx context.Context) error { return j.packArchive.Delete(ctx, name) })
		}
	}
	if err != nil {
		return err
	}
	return j.whileInstalling(func() error {
		j.mu.Lock()
		current := j.boundary == before.boundary && j.lateUploads == before.lateUploads
		if current {
			j.archiveCleared = span.Last
		}
		j.mu.Unlock()
		if !current {
			return nil // the next call lists the directory again
		}
		return j.savePruning(before.boundary)
	})
}

// archivedNames lists the objects that lie within span and hold this journal's segments. It omits
// those of other histories, because another cluster may share the archive.
func (j *Journal) archivedNames(ctx context.Context, span Range) (names []string, err error) {
	listed, err := j.listArchive(ctx, span.First)
	if err != nil {
		return nil, err
	}
	segments, err := j.segments(j.shape.number(span.First), j.shape.number(span.Last)+1)
	if err != nil {
		return nil, err
	}
	for _, s := range segments {
		if slices.Contains(listed.digests[s.ref.First], s.ref.Digest) {
			names = append(names, s.ref.ArchiveName())
		}
		pack := j.shape.packOf(s.ref.First)
		if pack.Last > span.Last {
			continue
		}
		for _, name := range listed.packs[s.ref.First] {
			if own, err := j.beginsWith(ctx, name, pack, s.ref); err != nil {
				return nil, err
			} else if own {
				names = append(names, name)
			}
		}
	}
	return names, nil
}

// beginsWith reports whether an archived pack starts with one of this journal's segments. After a
// recovery, the earlier cluster's pack can do so although it has another name.
func (j *Journal) beginsWith(ctx context.Context, name string, span Range, first SegmentRef) (bool, error) {
	if own, _ := j.ownPackName(span); own == name {
		return true, nil
	}
	pack, err := j.archivedPack(ctx, name, span).open(span.First)
	if isDataLoss(err) {
		return false, nil
	}
	return err == nil && pack.segments[0].ref == first, err
}

// noteUpload makes DeletePruned look at a part of the archive again, if the boundary has passed it
// while it was being written.
func (j *Journal) noteUpload(first uint64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if first <= j.boundary.Seq {
		j.archiveCleared, j.lateUploads = min(j.archiveCleared, first-1), j.lateUploads+1
	}
}
