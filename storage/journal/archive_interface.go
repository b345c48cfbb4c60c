package journal

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// ErrArchived means that a record is in an archive that this node cannot read. The
// wrapping error gives the archive's location.
var ErrArchived = errors.New("the record is archived")

// archivePerFolder is the number of segments per archive subdirectory.
const archivePerFolder = 1024

// SegmentArchive holds the old segments of one shard. Several nodes may share it. Its
// methods are called concurrently, with a deadline, and never under a journal's lock.
type SegmentArchive interface {
	// Put stores a verified segment durably and atomically, replacing any earlier copy.
	Put(ctx context.Context, ref SegmentRef, data []byte) error
	// Open returns a segment. ctx applies only to the call, so a remote archive must
	// download the segment before it returns. ref.Bytes is 0 if the size is not known.
	// The error is fs.ErrNotExist if the segment is absent and a *DamageError if it is
	// corrupt. Any other error means that the archive is unreachable.
	Open(ctx context.Context, ref SegmentRef) (ArchivedSegment, error)
	// List returns the base names in one directory of [SegmentRef.ArchiveName]. A
	// directory that does not exist is empty.
	List(ctx context.Context, dir string) ([]string, error)
	// Available returns an error if the archive is unreachable. used is set if the
	// journal has segments there. An archive without any is then a bare mount point or
	// the wrong bucket, which must not be mistaken for data loss.
	Available(ctx context.Context, used bool) error
	// String returns the location, without credentials.
	String() string
}

// PackArchive is a [SegmentArchive] that also stores packs, whose names List includes. A pack is
// a sequence of parts, which the archive may encrypt separately.
type PackArchive interface {
	SegmentArchive
	// PutPack is like Put for a pack whose parts have the given sizes.
	PutPack(ctx context.Context, name string, r io.Reader, sizes []int) error
	// ReadPack returns consecutive parts, and reads no others. Its errors are those of Open.
	ReadPack(ctx context.Context, name string, parts PackSpan) ([]byte, error)
	// ListRemovable is like List, but omits what is stored in a read-only location.
	ListRemovable(ctx context.Context, dir string) ([]string, error)
	// Remove deletes what Put has stored. It succeeds if there is nothing.
	Remove(ctx context.Context, ref SegmentRef) error
	// Delete deletes a pruned segment or pack from every location, including one that is otherwise
	// only read. It succeeds if there is nothing.
	Delete(ctx context.Context, name string) error
}

// ArchivedSegment is an open segment of a [SegmentArchive].
type ArchivedSegment interface {
	io.ReaderAt
	io.Closer
	Size() (int64, error)
}

// ArchiveName returns the segment's slash-separated name in its shard's archive. It is
// the same on all replicas.
func (r SegmentRef) ArchiveName() string {
	number := (r.First - 1) / (r.Last - r.First + 1)
	return fmt.Sprintf("%s/%020d-%x.seg", archiveFolder(number), r.First, r.Digest)
}

func archiveFolder(number uint64) string { return fmt.Sprintf("%08d", number/archivePerFolder) }

// parseArchiveName parses the base name of an archived segment or pack, which ends with suffix.
func parseArchiveName(name, suffix string) (first uint64, digest [32]byte, ok bool) {
	firstText, digestText, _ := strings.Cut(strings.TrimSuffix(name, suffix), "-")
	first, firstErr := strconv.ParseUint(firstText, 10, 64)
	b, digestErr := hex.DecodeString(digestText)
	if firstErr != nil || digestErr != nil || len(b) != len(digest) {
		return 0, digest, false
	}
	return first, [32]byte(b), true
}
