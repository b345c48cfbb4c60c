package journal

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/internal/logtest"
	"github.com/edgereel/edgereel/storage/memfs"
)

func archiveAll(t *testing.T, j *Journal) {
	t.Helper()
	for r, ok := j.NextToArchive(); ok; r, ok = j.NextToArchive() {
		noError(t, j.ArchiveRange(t.Context(), r))
	}
}

// faultyArchive is an archive in a directory whose changes can fail.
type faultyArchive struct {
	dirArchive
	// change wraps each PutPack, Remove and Delete.
	change func(name string, do func() error) error
}

func newFaultyArchive(t *testing.T) *faultyArchive {
	return &faultyArchive{dirArchive{t.TempDir(), func(*os.File) error { return nil }, t.Context()}, func(_ string, do func() error) error { return do() }}
}

func (a *faultyArchive) PutPack(ctx context.Context, name string, r io.Reader, sizes []int) error {
	return a.change(name, func() error { return a.dirArchive.PutPack(ctx, name, r, sizes) })
}

func (a *faultyArchive) Remove(ctx context.Context, ref SegmentRef) error {
	return a.change(ref.ArchiveName(), func() error { return a.dirArchive.Remove(ctx, ref) })
}

func (a *faultyArchive) Delete(ctx context.Context, name string) error {
	return a.change(name, func() error { return a.dirArchive.Delete(ctx, name) })
}

func TestJournal_ArchivesWholePacks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const last = 2*testPack + testSegment + 1
		archive := newFaultyArchive(t)
		cfg := memoryConfig(archive)
		files, j := cfg.FS.(*memfs.FS), openWith(t, cfg, last)
		packAll(t, j)
		before, r := j.Bytes(), Range{1, testPack}
		works := archive.change
		for _, archive.change = range []func(string, func() error) error{
			func(string, func() error) error { return errors.New("access denied") },
			func(string, func() error) error { return nil }, // nothing is stored
			func(name string, do func() error) error {
				defer func() { logtest.DamageAt(t, filepath.Join(archive.dir, name), 20_000) }()
				return do()
			},
		} {
			if err := j.ArchiveRange(t.Context(), r); err == nil || j.Bytes() != before || j.HasArchived() {
				t.Fatalf("a failed upload returned %v, and left %d of %d bytes", err, j.Bytes(), before)
			}
		}
		archive.change = works
		archiveAll(t, j)
		checkBytes(t, j, files)
		if len(filesOf(t, archive.dir, "*/*.pack")) != 2 || len(filesOf(t, archive.dir, "*/*.seg")) != 1 || len(namesIn(files, packSuffix)) > 0 {
			t.Errorf("the archive has %q, and the disk %q", filesOf(t, archive.dir, "*/*"), namesIn(files, ""))
		}
		checkJournal(t, j, last)

		source := &peerSource{peer: j}
		joined := openWith(t, memoryConfig(archive), 0)
		restoreFrom(t, joined, j, last)
		if noError(t, repair(joined, source)); len(source.requested) > 0 {
			t.Errorf("a new replica downloaded %d archived segments", len(source.requested))
		}
		checkRecords(t, joined, records(1, last))
		noError(t, joined.CheckArchive(t.Context()))
		if joined.ConfirmLost(t.Context(), Range{1, testSegment}) == nil {
			t.Error("a segment in an archived pack counts as lost")
		}

		alone := openWith(t, memoryConfig(archive), 0)
		restoreFrom(t, alone, j, last)
		noError(t, repair(alone, &peerSource{}))
		checkRecords(t, alone, records(1, last))

		refs, tail, err := j.At(last)
		noError(t, err)
		listed := openWith(t, memoryConfig(archive), 0)
		noError(t, listed.ResetTo(refs, tail))
		checkRecords(t, listed, records(1, last))
	})
}

func TestJournal_PowerLossDuringPackArchiving(t *testing.T) {
	cfg := memoryConfig(newFaultyArchive(t))
	cfg.SegmentRecords = 1
	files, j := cfg.FS.(*memfs.FS), openWith(t, cfg, PackSegments+1)
	packAll(t, j)
	crashAtEveryStep(t, cfg, files, func(j *Journal) error { return j.ArchiveRange(t.Context(), Range{1, PackSegments}) }, func(j *Journal, files *memfs.FS) {
		checkRecords(t, j, records(1, PackSegments+1))
		archiveAll(t, j)
		if checkBytes(t, j, files); j.Bytes() != 0 {
			t.Fatalf("the files %q remain", namesIn(files, ""))
		}
	})
}

// Another voter shares the archive, and has already looked for the pack in vain.
func TestJournal_PackArchivedLosesNothing(t *testing.T) {
	archive := newFaultyArchive(t)
	chain := records(1, testPack)
	j, other := openWith(t, memoryConfig(archive), testPack), openWith(t, memoryConfig(archive), testPack)
	archiveAll(t, j)
	archiveAll(t, other)
	checkRecords(t, other, chain)
	archive.change = func(name string, do func() error) error {
		defer func() { logtest.DamageAt(t, filepath.Join(archive.dir, name), 20_000) }()
		return do()
	}
	if _, err := j.PackArchived(t.Context(), testPack); !disk.IsDamage(err) || len(filesOf(t, archive.dir, "*/*.seg")) != PackSegments {
		t.Fatalf("with a corrupt upload: %v", err)
	}
	checkRecords(t, j, chain)
	// Each attempt gets further, and its last change fails after taking effect.
	for allowed, packed := 0, false; !packed; allowed += 9 {
		left := allowed
		archive.change = func(_ string, do func() error) error {
			if left--; left < 0 {
				return errors.Join(do(), errors.New("timeout"))
			}
			return do()
		}
		var err error
		if packed, err = j.PackArchived(t.Context(), testPack); !packed && left >= 0 {
			t.Fatalf("it stopped without a failure: %v", err)
		}
		checkRecords(t, j, chain)
		checkRecords(t, other, chain)
	}
	if again, err := other.PackArchived(t.Context(), testPack); again || err != nil || len(filesOf(t, archive.dir, "*/*")) != 1 {
		t.Errorf("the archive has %q: %v", filesOf(t, archive.dir, "*/*"), err)
	}
}

func TestJournal_CorruptArchivedPackIsRepaired(t *testing.T) {
	for name, defect := range packDefects {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				archive, source := newFaultyArchive(t), &peerSource{peer: openWith(t, memoryConfig(nil), testPack)}
				j := openWith(t, memoryConfig(archive), testPack)
				packAll(t, j)
				archiveAll(t, j)
				file := filesOf(t, archive.dir, "*/*")[0]
				intact, err := os.ReadFile(file)
				noError(t, errors.Join(err, os.Remove(file)))
				if b := defect.apply(slices.Clone(intact)); b != nil {
					noError(t, os.WriteFile(file, b, 0o600))
				}
				if found := scrub(t, j.ScrubArchived); found != defect.lost {
					t.Fatalf("the scrub found %d corrupt segments", found)
				}
				noError(t, repair(j, source))
				checkRecords(t, j, records(1, testPack))
				_, err = j.PackArchived(t.Context(), testPack)
				rewritten, _ := os.ReadFile(file)
				if noError(t, err); !slices.Equal(rewritten, intact) || len(filesOf(t, archive.dir, "*/*")) != 1 {
					t.Errorf("the pack was not rewritten: %q", filesOf(t, archive.dir, "*/*"))
				}
			})
		})
	}
}

// A recovered cluster shares only the start of an archived pack with its predecessor.
func TestJournal_TruncateIntoArchivedPack(t *testing.T) {
	const shared = 3*testSegment + 2
	archive, other := newFaultyArchive(t), otherHistory(shared, testPack)
	cfg := memoryConfig(archive)
	j := openWith(t, cfg, testPack)
	packAll(t, j)
	archiveAll(t, j)
	earlier := cfg
	earlier.FS = cfg.FS.(*memfs.FS).Clone()
	noError(t, errors.Join(j.Truncate(shared), j.Append(other), j.Close()))
	j = openWith(t, cfg, 0)
	noError(t, j.CheckArchive(t.Context()))
	checkRecords(t, j, other)
	archiveAll(t, j)
	if packed, err := j.PackArchived(t.Context(), testPack); !packed || len(filesOf(t, archive.dir, "*/*")) != 2 {
		t.Fatalf("the archive has %q: %v", filesOf(t, archive.dir, "*/*"), err)
	}
	checkRecords(t, j, other)
	checkRecords(t, openWith(t, earlier, 0), records(1, testPack))
}
