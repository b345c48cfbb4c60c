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
	if j.archive == nil {
		return fmt.Errorf("%w: records %s of shard %d are in %s; set storage.archive in node.yaml to that archive",
			ErrArchived, j.archivedRanges(), j.cfg.Shard, j.currentHeader().location)
	}
	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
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

func (j *Journal) openArchived(ctx context.Context, ref SegmentRef) (f ArchivedSegment, err error) {
	err = j.callArchive(ctx, func(ctx context.Context) error {
		f, err = j.archive.Open(ctx, ref)
		return err
	})
	return f, err
}

// listing holds the digests of archived segments by first sequence number. There can be
// several, because a recovered cluster reuses sequence numbers.
type listing map[uint64][][32]byte

func (l listing) has(ref SegmentRef) bool { return slices.Contains(l[ref.First], ref.Digest) }

// listArchive lists the archive's directory for seq. Without an archive, it is empty.
func (j *Journal) listArchive(ctx context.Context, seq uint64) (listing, error) {
	found := listing{}
	if j.archive == nil {
		return found, nil
	}
	return found, j.callArchive(ctx, func(ctx context.Context) error {
		names, err := j.archive.List(ctx, archiveFolder(j.shape.number(seq)))
		if err == nil && len(names) == 0 {
			return j.archiveAvailable(ctx)
		}
		for _, name := range names {
			if first, digest, ok := parseArchiveName(name); ok {
				found[first] = append(found[first], digest)
			}
		}
		return err
	})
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
		err = j.whileInstalling(func() error { return j.dropLocal(ref) })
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
	data, err := j.readFile(segmentName(ref.First))
	if err == nil {
		_, err = j.checkSegment(data, ref)
	}
	if err != nil {
		return j.markCorrupt(ref.First, err)
	}
	return j.toArchive(ctx, ref, data)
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
	err := j.callArchive(ctx, func(ctx context.Context) error {
		if err := j.archiveAvailable(ctx); err != nil {
			return err
		}
		return j.archive.Put(ctx, ref, data)
	})
	if err != nil {
		return err
	}
	f, err := j.openArchived(ctx, ref)
	if err != nil {
		return err
	}
	return errors.Join(j.checkDigest(f, ref), f.Close())
}

// dropLocal records that a segment is archived and removes its file. The caller holds
// installing.
func (j *Journal) dropLocal(ref SegmentRef) error {
	if err := j.checkLocal(ref); err != nil {
		return err
	}
	if err := j.Sync(); err != nil { // everything up to the end of the index must be durable
		return err
	}
	if err := j.extendIndex(j.shape.number(ref.First) + 1); err != nil {
		return err
	}
	if err := j.noteArchived(ref.span()); err != nil {
		return err
	}
	j.mu.Lock()
	j.local = j.local.Without(ref.span())
	j.sealedBytes -= ref.Bytes
	j.mu.Unlock()
	return j.files.Remove(segmentName(ref.First))
}

// extendIndex moves segments from memory to the index until it has count items. The last
// of them is archived. Any others are corrupt and stay on local disk.
func (j *Journal) extendIndex(count uint64) error {
	j.mu.Lock()
	moved := j.sealed[:max(count, j.indexed)-j.indexed]
	j.mu.Unlock()
	for i, s := range moved { // one at a time, so that only the last item can be torn
		if err := j.addToIndex(s); err != nil {
			return j.fail(err)
		}
		j.mu.Lock()
		j.indexed, j.indexedHash, j.sealed, j.local = j.indexed+1, s.after, j.sealed[1:], j.local.With(s.ref.span())
		if i < len(moved)-1 {
			j.unarchived = j.unarchived.With(s.ref.span())
		}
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
		f, err := j.files.Open(segmentName(first), false)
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
