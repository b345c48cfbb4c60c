package journal

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/edgereel/edgereel/storage/internal/disk"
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

// pruner moves the boundary and deletes what precedes it.
type pruner struct {
	shape   segmentShape
	status  *journalStatus
	files   *journalFiles
	index   *segmentIndex
	table   *segmentTable
	store   *segmentStore
	archive *archiveClient
}

// Boundary returns the end of the pruned records.
func (j *Journal) Boundary() Boundary { return j.table.currentBoundary() }

// Prune durably gives up the records through b.Seq. They can then no longer be read, and are
// neither missing nor fetched. DeletePruned removes their files.
//
// Prune does nothing if the boundary is at least as far already, or if the journal has not
// reached it yet. It returns a *DivergenceError if b belongs to another history.
func (j *Journal) Prune(b Boundary) error { return j.pruner.prune(b) }

func (pr *pruner) prune(b Boundary) error {
	applies := func() bool {
		return b.Seq > pr.table.currentBoundary().Seq && b.Seq <= pr.shape.end(pr.table.sealedCount())
	}
	if !applies() {
		return nil
	}
	err := pr.store.whileInstalling(func() error {
		if !applies() {
			return nil
		}
		return pr.moveBoundary(b)
	})
	if err != nil {
		return fmt.Errorf("prune shard %d through sequence %d: %w", pr.shape.shard, b.Seq, err)
	}
	return nil
}

func (pr *pruner) moveBoundary(b Boundary) error {
	last := pr.shape.rangeOf(b.Seq)
	if last.Last != b.Seq || b.Hash == [32]byte{} {
		return errors.New("a boundary needs the end of a segment and its chain hash")
	}
	if err := pr.table.checkHashAt(b.Seq, b.Hash); err != nil {
		return err
	}
	// The index comes first, because only indexed segments may be absent. With the hash, it can
	// check the first segment that stays even if this replica never had the one before.
	if err := pr.store.indexThrough(b.Seq); err != nil {
		return err
	}
	if err := pr.index.add(sealedSegment{ref: SegmentRef{First: last.First, Last: last.Last}, after: b.Hash}); err != nil {
		return pr.status.fail(err)
	}
	if err := pr.savePruning(b); err != nil {
		return err
	}
	pr.table.setBoundary(b)
	return nil
}

// savePruning stores a boundary. The caller holds installing.
func (pr *pruner) savePruning(b Boundary) error {
	cleared := pr.table.currentPruning().archiveCleared
	payload := append(binary.BigEndian.AppendUint64(nil, b.Seq), b.Hash[:]...)
	payload = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(payload, uint64(b.BeginsMS)), cleared)
	return pr.status.failOn(pr.files.writeFile(prunedName, disk.Seal(prunedName, payload)))
}

// readPruning returns the stored boundary. It discards one that is corrupt or beyond the index.
// The pruned records then count as missing until Prune is called again.
func (pr *pruner) readPruning(indexed uint64) (pruning, error) {
	raw, err := pr.files.readFile(prunedName)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return pruning{}, nil
	case err != nil && !disk.IsDataLoss(err):
		return pruning{}, err
	}
	payload, err := disk.Unseal(prunedName, raw)
	d := disk.Decoder{Rest: payload}
	p := pruning{boundary: Boundary{d.Uint64(), d.Hash(), int64(d.Uint64())}, archiveCleared: d.Uint64()}
	if err == nil && d.Finish() == nil && p.boundary.Seq <= pr.shape.end(indexed) {
		return p, nil
	}
	pr.status.note(0, "discarding the journal's damaged or outdated pruning boundary", "shard", pr.shape.shard)
	return pruning{}, errors.Join(pr.files.removeFile(prunedName), pr.files.syncNames("."))
}

// Deleting reports whether DeletePruned has work left.
func (j *Journal) Deleting() bool {
	p := j.table.currentPruning()
	return p.diskCleared < p.boundary.Seq || j.archive.takesPacks() && p.archiveCleared < p.boundary.Seq
}

// DeletePruned removes some of the files and archived objects that hold only pruned records. Call
// it until Deleting returns false. A pack stays until its last segment has been pruned. After an
// error or a crash, the next call continues. One goroutine may call it.
func (j *Journal) DeletePruned(ctx context.Context) error {
	err := j.store.whileInstalling(j.pruner.deleteFromDisk)
	if err == nil && j.archive.takesPacks() {
		err = j.pruner.deleteFromArchive(ctx)
	}
	if err != nil {
		return fmt.Errorf("delete the pruned history of shard %d: %w", j.cfg.Shard, err)
	}
	return nil
}

// deleteFromDisk requires that the caller holds installing.
func (pr *pruner) deleteFromDisk() error {
	progress := pr.table.currentPruning()
	end := progress.boundary.Seq
	if progress.diskCleared >= end {
		return nil
	}
	firsts, listErr := pr.files.listSegments()
	packs, err := pr.files.listPacks()
	if err = errors.Join(listErr, err); err != nil {
		return err
	}
	firsts = slices.DeleteFunc(firsts, func(first uint64) bool { return first > end })
	packs = slices.DeleteFunc(packs, func(p packFile) bool { return pr.shape.packOf(p.first).Last > end })
	for _, first := range firsts[:min(len(firsts), deleteBatch)] {
		if err := pr.store.removeLoose(pr.shape.rangeOf(first)); err != nil {
			return err
		}
	}
	for _, p := range packs[:min(len(packs), deleteBatch)] {
		if err := pr.store.removePack(p); err != nil {
			return err
		}
	}
	if err := pr.files.syncNames("."); err != nil || max(len(firsts), len(packs)) > deleteBatch {
		return pr.status.failOn(err)
	}
	pr.table.setDiskCleared(end)
	return nil
}

// deleteFromArchive clears the oldest directory of the archive that may hold pruned records.
func (pr *pruner) deleteFromArchive(ctx context.Context) error {
	before := pr.table.currentPruning()
	if before.archiveCleared >= before.boundary.Seq {
		return nil
	}
	folder := pr.shape.number(before.archiveCleared+1) / archivePerFolder
	span := Range{pr.shape.end(folder*archivePerFolder) + 1, min(before.boundary.Seq, pr.shape.end((folder+1)*archivePerFolder))}
	names, err := pr.archive.ownNames(ctx, span)
	for _, name := range names {
		if err == nil {
			err = pr.archive.delete(ctx, name)
		}
	}
	if err != nil {
		return err
	}
	return pr.store.whileInstalling(func() error {
		if !pr.table.setArchiveCleared(before, span.Last) {
			return nil // the next call lists the directory again
		}
		return pr.savePruning(before.boundary)
	})
}
