package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"
)

// transferTimeout bounds one call to the archive or to a peer.
const transferTimeout = 30 * time.Second

// callArchive runs a call to the archive, and cancels it when the journal closes. Any
// failure other than an absent or corrupt segment becomes ErrArchived.
func (j *Journal) callArchive(ctx context.Context, call func(context.Context) error) error {
	return j.callArchiveFor(ctx, transferTimeout, call)
}

func (j *Journal) callArchiveFor(ctx context.Context, timeout time.Duration, call func(context.Context) error) error {
	if j.archive == nil {
		return fmt.Errorf("%w: records %s of shard %d are in %s; set storage.archive in node.yaml to that archive",
			ErrArchived, j.archivedRanges(), j.cfg.Shard, j.currentHeader().location)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer context.AfterFunc(j.lifetime, cancel)()
	err := call(ctx)
	if err == nil || IsDamage(err) || errors.Is(err, ErrArchived) {
		return err
	}
	if errors.Is(err, fs.ErrNotExist) {
		if unavailable := j.archiveAvailable(ctx); unavailable != nil {
			return unavailable
		}
		return err
	}
	return j.unreachable(err)
}

func (j *Journal) archiveAvailable(ctx context.Context) error {
	if err := j.archive.Available(ctx, len(j.archivedRanges()) > 0); err != nil {
		return j.unreachable(err)
	}
	return nil
}

func (j *Journal) unreachable(err error) error {
	return fmt.Errorf("%w: %s is not available: %s", ErrArchived, j.archive, err) //nolint:errorlint // ErrNotExist or EOF would be mistaken for a lost segment
}

// openUnpacked opens a segment's own object in the archive.
func (j *Journal) openUnpacked(ctx context.Context, ref SegmentRef) (f ArchivedSegment, err error) {
	err = j.callArchive(ctx, func(ctx context.Context) error {
		f, err = j.archive.Open(ctx, ref)
		return err
	})
	return f, err
}

// listing describes one directory of the archive by first sequence number. There can be several
// segments or packs for one, because a recovered cluster reuses sequence numbers.
type listing struct {
	digests map[uint64][][32]byte // of the segments that have their own objects
	packs   map[uint64][]string
	packed  Ranges // the records of the packs that are named after this journal's segments
}

func (l listing) has(ref SegmentRef) bool {
	return slices.Contains(l.digests[ref.First], ref.Digest) || ref.Bytes != 0 && l.packed.Contains(ref.First)
}

// listArchive lists the archive's directory for seq. Without an archive, it is empty.
func (j *Journal) listArchive(ctx context.Context, seq uint64) (listing, error) {
	found := listing{digests: map[uint64][][32]byte{}, packs: map[uint64][]string{}}
	if j.archive == nil {
		return found, nil
	}
	var names []string
	err := j.callArchive(ctx, func(ctx context.Context) (err error) {
		if names, err = j.archive.List(ctx, archiveFolder(j.shape.number(seq))); err == nil && len(names) == 0 {
			return j.archiveAvailable(ctx)
		}
		return err
	})
	for _, name := range names {
		if first, digest, ok := parseArchiveName(name, ".seg"); ok {
			found.digests[first] = append(found.digests[first], digest)
		} else if first, digest, ok := parseArchiveName(name, packSuffix); ok && j.packArchive != nil && first == j.shape.packOf(first).First {
			span := j.shape.packOf(first)
			name = j.shape.archivedPackName(span, digest)
			found.packs[first] = append(found.packs[first], name)
			if own, _ := j.ownPackName(span); own == name {
				found.packed = found.packed.With(span)
			}
		}
	}
	return found, err
}

// findArchived returns those of refs that the archive has and the journal lacks. It stops
// at an error, so the remaining segments are fetched from a peer.
func (j *Journal) findArchived(refs []SegmentRef) (found Ranges) {
	var names listing
	folder, sealed := "", j.shape.end(j.sealedCount())
	for _, ref := range refs {
		if ref.Last <= sealed && j.locationOf(ref.First) != nowhere {
			continue
		}
		if next := archiveFolder(j.shape.number(ref.First)); next != folder {
			var err error
			if names, err = j.listArchive(j.lifetime, ref.First); err != nil {
				j.cfg.Logger.Warn("cannot list the archive", "shard", j.cfg.Shard, "error", err)
				break
			}
			folder = next
		}
		if names.has(ref) {
			found = found.With(ref.span())
		}
		if span := j.shape.packOf(ref.First); slices.Contains(names.packs[span.First], j.shape.archivedPackName(span, ref.Digest)) {
			found = found.With(span)
		}
	}
	return found
}

// FirstHere returns the oldest sealed segment on local disk that is not known to be corrupt.
func (j *Journal) FirstHere() (SegmentRef, bool) {
	j.mu.Lock()
	intact := j.localRangesLocked().Without(j.corrupt...)
	j.mu.Unlock()
	if len(intact) == 0 {
		return SegmentRef{}, false
	}
	return j.SegmentAt(intact[0].First)
}

func (j *Journal) localRangesLocked() Ranges {
	return j.local.With(Range{j.shape.end(j.indexed) + 1, j.shape.end(j.sealedCountLocked())})
}

// Archive calls ArchiveContext with a context that ends when the journal is closed.
func (j *Journal) Archive(ref SegmentRef) error { return j.ArchiveContext(j.lifetime, ref) }

// ArchiveContext moves a sealed segment, normally the one returned by FirstHere, to the
// archive. The local file is removed only after the archived copy is durable and has been
// read back. If writing to the archive fails, the journal is unchanged and the call can be
// retried.
func (j *Journal) ArchiveContext(ctx context.Context, ref SegmentRef) error {
	err := j.upload(ctx, ref)
	if err == nil {
		err = j.whileInstalling(func() error { return j.dropLocal(ref.span(), ref) })
	}
	if err != nil {
		return fmt.Errorf("archive segment %d to %d of shard %d: %w", ref.First, ref.Last, j.cfg.Shard, err)
	}
	return nil
}

func (j *Journal) upload(ctx context.Context, ref SegmentRef) error {
	if err := j.checkLocal(ref); err != nil {
		return err
	}
	// Verify first, so that a corrupt file never replaces another node's good copy.
	s, err := j.readVerified(ctx, ref.First)
	if err != nil {
		return err
	}
	return j.toArchive(ctx, s.ref, s.data)
}

func (j *Journal) checkLocal(ref SegmentRef) error {
	if have, _ := j.SegmentAt(ref.First); have != ref || j.locationOf(ref.First) != onDisk {
		return errors.New("not a local segment")
	}
	return j.refused()
}

// toArchive writes a verified segment to the archive and reads it back. It overwrites any
// copy from another node, because that node may have failed to sync it.
func (j *Journal) toArchive(ctx context.Context, ref SegmentRef, data []byte) error {
	defer j.noteUpload(ref.First)
	err := j.callArchive(ctx, func(ctx context.Context) error {
		if err := j.archiveAvailable(ctx); err != nil {
			return err
		}
		return j.archive.Put(ctx, ref, data)
	})
	if err != nil {
		return err
	}
	f, err := j.openUnpacked(ctx, ref)
	if err != nil {
		return err
	}
	return errors.Join(j.checkDigest(f, ref), f.Close())
}

// dropLocal records that the segments in span, which ends with last, are archived, and removes
// their files. A pack is removed with the last of its segments. The caller holds installing.
func (j *Journal) dropLocal(span Range, last SegmentRef) error {
	if err := j.checkLocal(last); err != nil {
		return err
	}
	if err := j.indexThrough(span.Last); err != nil {
		return err
	}
	if err := j.noteArchived(span); err != nil {
		return err
	}
	pack := j.shape.packOf(span.First)
	j.mu.Lock()
	j.local = j.local.Without(span)
	p, spent := j.packs[pack.First]
	if spent = spent && len(j.localRangesLocked().Within(pack)) == 0; spent {
		delete(j.packs, p.first)
		j.worn, j.sealedBytes = j.worn.Without(pack), j.sealedBytes-p.size
	}
	j.mu.Unlock()
	if spent {
		return errors.Join(j.removeFile(p.name()), j.removeLoose(span))
	}
	return j.removeLoose(span)
}

// indexThrough moves the segments up to lastSeq from memory to the index, as local ones that
// are not archived. The caller holds installing.
func (j *Journal) indexThrough(lastSeq uint64) error {
	if err := j.Sync(); err != nil { // everything up to the end of the index must be durable
		return err
	}
	j.mu.Lock()
	moved, v := j.sealed[:max(j.shape.number(lastSeq)+1, j.indexed)-j.indexed], j.inventory
	j.mu.Unlock()
	if len(moved) == 0 {
		return nil
	}
	// The inventory comes first. Otherwise a crash would make the new items look archived.
	v.unarchived, v.corrupt = v.unarchived.With(Range{moved[0].ref.First, lastSeq}), v.corrupt.upTo(lastSeq)
	if err := j.writeInventory(v); err != nil {
		return j.fail(err)
	}
	for _, s := range moved { // one at a time, so that only the last item can be torn
		if err := j.addToIndex(s); err != nil {
			return j.fail(err)
		}
		span := s.ref.span()
		j.mu.Lock()
		j.indexed, j.indexedHash, j.sealed = j.indexed+1, s.after, j.sealed[1:]
		j.local, j.loose, j.unarchived = j.local.With(span), j.loose.With(span), j.unarchived.With(span)
		j.mu.Unlock()
	}
	return nil
}

// noteArchived records that the archive has indexed segments. The caller holds installing.
func (j *Journal) noteArchived(found ...Range) error {
	j.mu.Lock()
	j.unarchived = j.unarchived.Without(found...)
	j.mu.Unlock()
	return j.saveInventory()
}

// openSegment opens a segment file on local disk or in the archive.
func (j *Journal) openSegment(ctx context.Context, first uint64) (ArchivedSegment, error) {
	if j.locationOf(first) == onDisk {
		f, err := j.openOnDisk(first)
		if !errors.Is(err, fs.ErrNotExist) || j.locationOf(first) == onDisk {
			return f, err
		}
	}
	s, err := j.segmentOf(first)
	if err != nil {
		return nil, err
	}
	if !s.known() || j.locationOf(first) != inArchive {
		return nil, j.missingError(first)
	}
	return j.openArchived(ctx, s.ref)
}
