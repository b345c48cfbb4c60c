package journal

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/internal/logtest"
	"github.com/edgereel/edgereel/storage/memfs"
)

// An older build, or a restored folder, has segments here again that the index calls
// archived. They stay where the archive does not have them any more.
func TestJournal_ArchiveGone(t *testing.T) {
	const last = 4*testSegment + 1
	dir, archive := t.TempDir(), filepath.Join(t.TempDir(), "3")
	j := openArchiving(t, dir, archive)
	appendAll(t, j, 1, last)
	kept := t.TempDir()
	if err := os.CopyFS(kept, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	archiveSome(t, j, 2)
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	for _, path := range filesOf(t, kept, "*.seg")[:2] {
		if err := os.Rename(path, filepath.Join(dir, filepath.Base(path))); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.RemoveAll(archive); err != nil {
		t.Fatal(err)
	}
	j = openArchiving(t, dir, archive)
	if here := filesOf(t, dir, "*.seg"); len(here) != 5 {
		t.Errorf("only %v are left", here)
	}
	checkJournal(t, j, last)
}

// A segment that could not be read for a moment is not damaged.
func TestJournal_ReadableAgain(t *testing.T) {
	const last = 3 * testSegment
	dir := t.TempDir()
	j := openJournalTest(t, dir)
	appendAll(t, j, 1, last)
	if err := j.Sync(); err != nil {
		t.Fatal(err)
	}
	ref := j.Sealed()[1]
	path := j.path(ref.First)
	if err := os.Rename(path, path+".away"); err != nil {
		t.Fatal(err)
	}
	if err := j.VerifySegment(ref); !errors.Is(err, os.ErrNotExist) || len(j.Damaged()) != 1 {
		t.Fatalf("%v, damaged are %v", err, j.Damaged())
	}
	if err := os.Rename(path+".away", path); err != nil {
		t.Fatal(err)
	}
	if err := j.VerifySegment(ref); err != nil || len(j.Damaged()) != 0 {
		t.Errorf("%v, damaged are %v", err, j.Damaged())
	}
	r, err := j.OpenSegment(ref)
	if err != nil {
		t.Fatal(err)
	}
	_ = r.Close()
}

// An archive that cannot be looked into holds up no replica: the others have what it would
// have had.
func TestJournal_InstallWithoutArchive(t *testing.T) {
	const last = 4*testSegment + 2
	old := openJournalTest(t, t.TempDir())
	appendAll(t, old, 1, last)
	refs, _, err := old.At(last)
	if err != nil {
		t.Fatal(err)
	}
	archive := filepath.Join(t.TempDir(), "3")
	if err := os.WriteFile(archive, nil, 0o600); err != nil { // no folder, and not missing either
		t.Fatal(err)
	}
	j := openArchiving(t, t.TempDir(), archive)
	if missing, err := j.Missing(refs); err != nil || len(missing) != len(refs) {
		t.Fatalf("%d of %d are missing, %v", len(missing), len(refs), err)
	}
	if err := install(t, old, j, last); err != nil {
		t.Fatal(err)
	}
	checkJournal(t, j, last)
}

// Archived segments are verified as those here are, and a peer's copy mends them there.
// While the archive is away nothing is called damaged.
func TestJournal_VerifyArchived(t *testing.T) {
	const last = 5 * testSegment
	peer := openJournalTest(t, t.TempDir())
	appendAll(t, peer, 1, last)
	archive := filepath.Join(t.TempDir(), "3")
	j := openArchiving(t, t.TempDir(), archive)
	appendAll(t, j, 1, last)
	archiveSome(t, j, 3)
	bad := j.Sealed()[1]
	logtest.DamageAt(t, j.archivePath(bad), 100)

	away, looks := archive+".away", 0
	every := func(context.Context) error { looks++; return nil }
	if err := os.Rename(archive, away); err != nil {
		t.Fatal(err)
	}
	if err := j.Verify(t.Context(), every); !errors.Is(err, ErrArchived) || looks != 3 || len(j.Damaged()) != 0 {
		t.Errorf("without the archive: %v after %d segments, damaged are %v", err, looks, j.Damaged())
	}
	if err := os.Rename(away, archive); err != nil {
		t.Fatal(err)
	}
	if err := j.Verify(t.Context(), every); !disk.IsDamage(err) || looks != 8 || !slices.Equal(j.Damaged(), []SegmentRef{bad}) {
		t.Fatalf("%v after %d segments, damaged are %v", err, looks, j.Damaged())
	}
	r, err := peer.OpenSegment(bad)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(j.InstallSegment(bad, r), r.Close(), j.Verify(t.Context(), every)); err != nil || len(j.Damaged()) != 0 {
		t.Errorf("%v, damaged are %v", err, j.Damaged())
	}
	checkJournal(t, j, last)
}

// rottenSector cannot read one file.
type rottenSector struct {
	*memfs.FS
	name string
}

type rottenFile struct{ disk.File }

func (f rottenSector) Open(name string, create bool) (disk.File, error) {
	file, err := f.FS.Open(name, create)
	if err == nil && name == f.name {
		file = rottenFile{file}
	}
	return file, err
}

func (rottenFile) ReadAt([]byte, int64) (int, error) { return 0, syscall.EIO }

// A segment with a bad sector is told and listed, and those behind it are verified too.
func TestJournal_BadSector(t *testing.T) {
	disk := &rottenSector{FS: memfs.New()}
	var heard []SegmentRef
	j, err := Open(Config{
		Dir: "memory", FS: disk, Shard: 3, SegmentRecords: testSegment, OnDamage: func(ref SegmentRef) { heard = append(heard, ref) },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = j.Close() }()
	appendAll(t, j, 1, 4*testSegment)
	bad, looks := j.Sealed()[1], 0
	disk.name = segmentName(bad.First)
	err = j.Verify(t.Context(), func(context.Context) error { looks++; return nil })
	if !errors.Is(err, syscall.EIO) || looks != 4 || !slices.Equal(heard, []SegmentRef{bad}) || !slices.Equal(j.Damaged(), heard) {
		t.Errorf("%v after %d segments, heard %v", err, looks, heard)
	}
}
