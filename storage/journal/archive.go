package journal

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/storage/internal/disk"
)

// transferTimeout is how long a call to the archive or to a peer may stall.
const transferTimeout = 30 * time.Second

// archiveClient makes all calls to the archive. It finds a segment in its own object or in a
// pack, and distinguishes an outage from data loss.
type archiveClient struct {
	lifetime context.Context
	shape    segmentShape
	index    *segmentIndex
	table    *segmentTable

	segments    SegmentArchive // may be nil
	packs       PackArchive    // the same archive if it can store packs, and otherwise nil
	directories directoryCache
}

func (a *archiveClient) configured() bool { return a.segments != nil }

func (a *archiveClient) takesPacks() bool { return a.packs != nil }

// call runs a call to the archive, and cancels it when the journal closes. Any
// failure other than an absent or corrupt segment becomes ErrArchived.
func (a *archiveClient) call(ctx context.Context, fn func(context.Context) error) error {
	return a.callFor(ctx, transferTimeout, fn)
}

func (a *archiveClient) callFor(ctx context.Context, timeout time.Duration, fn func(context.Context) error) error {
	if a.segments == nil {
		return a.notConfigured()
	}
	ctx, cancel := stall.WithTimeout(ctx, timeout)
	defer cancel()
	defer context.AfterFunc(a.lifetime, cancel)()
	err := fn(ctx)
	if err == nil || disk.IsDamage(err) || errors.Is(err, ErrArchived) {
		return err
	}
	if errors.Is(err, fs.ErrNotExist) {
		if unavailable := a.available(ctx); unavailable != nil {
			return unavailable
		}
		return err
	}
	return a.unreachable(err)
}

func (a *archiveClient) available(ctx context.Context) error {
	if err := a.segments.Available(ctx, len(a.table.archivedRanges()) > 0); err != nil {
		return a.unreachable(err)
	}
	return nil
}

// ping returns an error if the archive is unreachable.
func (a *archiveClient) ping(ctx context.Context) error { return a.call(ctx, a.available) }

func (a *archiveClient) unreachable(err error) error {
	return fmt.Errorf("%w: %s is not available: %s", ErrArchived, a.segments, err) //nolint:errorlint // ErrNotExist or EOF would be mistaken for a lost segment
}

// notConfigured returns the error for a journal that needs an archive and has none.
func (a *archiveClient) notConfigured() error {
	return fmt.Errorf("%w: records %s of shard %d are in %s; set storage.archive in node.yaml to that archive",
		ErrArchived, a.table.archivedRanges(), a.shape.shard, a.index.archiveLocation())
}

// openUnpacked opens a segment's own object in the archive.
func (a *archiveClient) openUnpacked(ctx context.Context, ref SegmentRef) (f ArchivedSegment, err error) {
	err = a.call(ctx, func(ctx context.Context) error {
		f, err = a.segments.Open(ctx, ref)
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

// list lists the archive's directory for seq. Without an archive, it is empty.
func (a *archiveClient) list(ctx context.Context, seq uint64) (listing, error) {
	found := listing{digests: map[uint64][][32]byte{}, packs: map[uint64][]string{}}
	if a.segments == nil {
		return found, nil
	}
	var names []string
	err := a.call(ctx, func(ctx context.Context) (err error) {
		if names, err = a.segments.List(ctx, archiveFolder(a.shape.number(seq))); err == nil && len(names) == 0 {
			return a.available(ctx)
		}
		return err
	})
	for _, name := range names {
		if first, digest, ok := parseArchiveName(name, ".seg"); ok {
			found.digests[first] = append(found.digests[first], digest)
		} else if first, digest, ok := parseArchiveName(name, packSuffix); ok && a.packs != nil && first == a.shape.packOf(first).First {
			span := a.shape.packOf(first)
			name = a.shape.archivedPackName(span, digest)
			found.packs[first] = append(found.packs[first], name)
			if own, _ := a.ownPackName(span); own == name {
				found.packed = found.packed.With(span)
			}
		}
	}
	return found, err
}

// putSegment writes a verified segment to the archive and reads it back. It overwrites any
// copy from another node, because that node may have failed to sync it.
func (a *archiveClient) putSegment(ctx context.Context, ref SegmentRef, data []byte) error {
	defer a.table.noteUpload(ref.First)
	err := a.call(ctx, func(ctx context.Context) error {
		if err := a.available(ctx); err != nil {
			return err
		}
		return a.segments.Put(ctx, ref, data)
	})
	if err != nil {
		return err
	}
	f, err := a.openUnpacked(ctx, ref)
	if err != nil {
		return err
	}
	return errors.Join(a.shape.checkDigest(f, ref), f.Close())
}

// delete deletes a pruned segment or pack.
func (a *archiveClient) delete(ctx context.Context, name string) error {
	return a.call(ctx, func(ctx context.Context) error { return a.packs.Delete(ctx, name) })
}

// ownNames lists the objects that lie within span and hold this journal's segments. It omits
// those of other histories, because another cluster may share the archive.
func (a *archiveClient) ownNames(ctx context.Context, span Range) (names []string, err error) {
	listed, err := a.list(ctx, span.First)
	if err != nil {
		return nil, err
	}
	segments, err := a.table.segments(a.shape.number(span.First), a.shape.number(span.Last)+1)
	if err != nil {
		return nil, err
	}
	for _, s := range segments {
		if slices.Contains(listed.digests[s.ref.First], s.ref.Digest) {
			names = append(names, s.ref.ArchiveName())
		}
		pack := a.shape.packOf(s.ref.First)
		if pack.Last > span.Last {
			continue
		}
		for _, name := range listed.packs[s.ref.First] {
			if own, err := a.beginsWith(ctx, name, pack, s.ref); err != nil {
				return nil, err
			} else if own {
				names = append(names, name)
			}
		}
	}
	return names, nil
}

// ProbeArchive returns an error if the journal has an archive or needs one, and cannot list it.
func (j *Journal) ProbeArchive(ctx context.Context) error { return j.archive.probe(ctx) }

func (a *archiveClient) probe(ctx context.Context) error {
	newest := uint64(1)
	if archived := a.table.archivedRanges(); len(archived) > 0 {
		if newest = archived[len(archived)-1].Last; a.segments == nil {
			return a.notConfigured()
		}
	}
	_, err := a.list(ctx, newest)
	return err
}
