package journal

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/edgereel/edgereel/storage/memfs"
)

func boundaryIn(chain []Record, seq uint64) Boundary {
	return Boundary{Seq: seq, Hash: chain[seq-1].Hash(), BeginsMS: 1000 + int64(seq)}
}

func pruneAll(j *Journal, b Boundary) error {
	err := j.Prune(b)
	for err == nil && j.Deleting() {
		err = j.DeletePruned(context.Background())
	}
	return err
}

// checkKept checks that a journal has exactly the records after its boundary, and misses nothing.
func checkKept(t *testing.T, j *Journal, chain []Record) {
	t.Helper()
	end := j.Boundary().Seq
	var got []Record
	noError(t, j.Scan(end+1, 1<<40, func(r Record) error { got = append(got, r); return nil }))
	if !slices.EqualFunc(got, chain[end:], sameRecord) {
		t.Fatalf("the %d records after sequence %d differ from those that were appended", len(got), end)
	}
	for seq := uint64(1); seq <= end; seq++ {
		if _, err := j.Get(seq); !IsPruned(err) {
			t.Fatalf("record %d, before the boundary at %d: %v", seq, end, err)
		}
	}
	noError(t, j.Verify(t.Context(), context.Context.Err))
	if failures := scrub(t, j.ScrubLocal) + scrub(t, j.ScrubArchived); failures > 0 || len(j.Unavailable()) > 0 {
		t.Fatalf("%d segments failed their scrub, and sequences %s are unavailable", failures, j.Unavailable())
	}
}

func TestJournal_PowerLossDuringPruning(t *testing.T) {
	const last = PackSegments + 5
	chain, cfg := records(1, last), memoryConfig(nil)
	cfg.SegmentRecords = 1
	j, want := openWith(t, cfg, last), boundaryIn(chain, PackSegments+2)
	packAll(t, j)
	noError(t, j.Sync())
	outcomes := map[Boundary]int{}
	crashAtSteps(t, 1, cfg, cfg.FS.(*memfs.FS), func(j *Journal) error { return pruneAll(j, want) }, func(j *Journal, files *memfs.FS) {
		outcomes[j.Boundary()]++
		checkKept(t, j, chain)
		noError(t, errors.Join(pruneAll(j, want), j.Append(chain))) // the log may be replayed from before the boundary
		checkKept(t, j, chain)
		if checkBytes(t, j, files); len(namesIn(files, packSuffix)) != 0 || len(namesIn(files, ".seg")) != 3 {
			t.Fatalf("the files are %q", namesIn(files, ""))
		}
	})
	if len(outcomes) != 2 || outcomes[want] == 0 || outcomes[Boundary{}] == 0 {
		t.Errorf("the crashes left the boundaries %v", outcomes)
	}
}

func TestJournal_PrunesAPackWithItsLastSegment(t *testing.T) {
	chain, cfg := records(1, 2*testPack+1), memoryConfig(nil)
	files, j := cfg.FS.(*memfs.FS), openWith(t, cfg, testPack+testSegment)
	packAll(t, j)
	for _, step := range []struct {
		seq   uint64
		packs int
	}{{testSegment, 1}, {testPack, 0}, {testPack + testSegment, 0}} {
		noError(t, errors.Join(pruneAll(j, boundaryIn(chain, step.seq)), j.Close()))
		j = openWith(t, cfg, 0)
		checkKept(t, j, chain[:testPack+testSegment])
		if checkBytes(t, j, files); len(namesIn(files, packSuffix)) != step.packs || j.Boundary() != boundaryIn(chain, step.seq) {
			t.Fatalf("at the boundary %d, the files are %q", j.Boundary().Seq, namesIn(files, ""))
		}
	}
	if noError(t, j.Append(chain)); packAll(t, j) != 0 {
		t.Error("a pack was made of pruned segments")
	}
	checkKept(t, j, chain)
}

func TestJournal_PruneRefusesAnotherHistory(t *testing.T) {
	chain, j := records(1, 4*testSegment), openWith(t, memoryConfig(nil), 3*testSegment+1)
	if err := j.Prune(boundaryIn(otherHistory(1, 2*testSegment), 2*testSegment)); !isDivergence(err) {
		t.Errorf("the boundary of another history: %v", err)
	}
	if err := j.Prune(boundaryIn(chain, testSegment+1)); err == nil {
		t.Error("a boundary inside a segment was accepted")
	}
	noError(t, pruneAll(j, boundaryIn(chain, 4*testSegment))) // it has not been reached
	checkRecords(t, j, chain[:3*testSegment+1])
}

// The archive has a pack and single segments of this history, and a segment of an unrelated one.
func TestJournal_PrunesOnlyItsOwnArchive(t *testing.T) {
	const last = testPack + 4*testSegment
	archive, chain := newFaultyArchive(t), records(1, last)
	cfg, stranger := memoryConfig(archive), openWith(t, memoryConfig(archive), 0)
	j, want := openWith(t, cfg, last), boundaryIn(chain, testPack+3*testSegment)
	packAll(t, j)
	archiveAll(t, j)
	noError(t, stranger.Append(otherHistory(1, testSegment)))
	archiveAll(t, stranger)
	failures := 0
	archive.change = func(_ string, do func() error) error { return errors.Join(do(), errors.New("timeout")) }
	for ; pruneAll(j, want) != nil; failures++ { // each deletion takes effect and fails, and the node restarts
		noError(t, j.Close())
		j = openWith(t, cfg, 0)
		checkKept(t, j, chain)
	}
	if left := filesOf(t, archive.dir, "*/*"); failures != 4 || len(left) != 2 {
		t.Fatalf("after %d failures, the archive has %q", failures, left)
	}
	checkRecords(t, stranger, otherHistory(1, testSegment))
}

func TestJournal_PruningOvertakesAnUpload(t *testing.T) {
	archive, chain := newFaultyArchive(t), records(1, testPack+1)
	j := openWith(t, memoryConfig(archive), testPack+1)
	packAll(t, j)
	archive.change = func(_ string, do func() error) error {
		archive.change = func(_ string, do func() error) error { return do() }
		return errors.Join(pruneAll(j, boundaryIn(chain, testPack)), do())
	}
	_ = j.ArchiveRange(t.Context(), Range{1, testPack}) // the pack is no longer local
	uploaded := len(filesOf(t, archive.dir, "*/*"))
	if noError(t, pruneAll(j, j.Boundary())); uploaded != 1 || len(filesOf(t, archive.dir, "*/*")) != 0 {
		t.Errorf("of %d objects, the archive still has %q", uploaded, filesOf(t, archive.dir, "*/*"))
	}
}

func TestJournal_NewReplicaFetchesNothingPruned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const last = 6*testSegment + 2
		chain, cfg := records(1, last), memoryConfig(nil)
		cfg.Boundary = func() Boundary { return boundaryIn(chain, 4*testSegment) }
		peer, j := openWith(t, memoryConfig(nil), last), openWith(t, cfg, 0)
		restoreFrom(t, j, peer, last)
		noError(t, repair(j, &peerSource{peer: peer}))
		checkKept(t, j, chain)
		if files := namesIn(cfg.FS, ".seg"); j.Boundary() != cfg.Boundary() || len(files) != 3 {
			t.Errorf("at the boundary %d, the files are %q", j.Boundary().Seq, files)
		}
	})
}

// Sync and Pack write temporary files without holding installing.
func TestJournal_PruningKeepsFilesThatAreBeingWritten(t *testing.T) {
	for name, write := range map[string]func(*Journal) error{"sync": (*Journal).Sync, "pack": packOnce} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				chain, pending := records(1, 2*testPack+1), make(chan *Journal, 1)
				cfg := Config{Dir: t.TempDir(), Shard: 3, SegmentRecords: testSegment}
				cfg.Fsync = func(<-chan struct{}, func() error) error {
					if len(pending) > 0 && hasTempFile(t, cfg.Dir) {
						return (<-pending).DeletePruned(t.Context())
					}
					return nil
				}
				j := openWith(t, cfg, 2*testPack)
				synctest.Wait() // for the background sync
				noError(t, errors.Join(j.Prune(boundaryIn(chain, testSegment)), j.Append(chain)))
				pending <- j
				if noError(t, write(j)); j.Deleting() {
					t.Fatal("the pruned files were not deleted during the write")
				}
				checkKept(t, j, chain)
			})
		})
	}
}

func TestJournal_OpenRemovesTemporaryFiles(t *testing.T) {
	dir := t.TempDir()
	noError(t, os.WriteFile(filepath.Join(dir, packSuffix+tempMark+"1"), nil, 0o600))
	if openWith(t, Config{Dir: dir}, 0); hasTempFile(t, dir) {
		t.Error("the draft of a pack survived a restart")
	}
}

func hasTempFile(t *testing.T, dir string) bool {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*"+tempMark+"*"))
	noError(t, err)
	return len(names) > 0
}
