package archive

import (
	"bytes"
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

func pruneThrough(t *testing.T, j *journal.Journal, last journal.Record) {
	t.Helper()
	must(t, j.Prune(journal.Boundary{Seq: last.Seq, Hash: last.Hash()}))
	for j.Deleting() {
		must(t, j.DeletePruned(t.Context()))
	}
}

// An empty folder would look like a bare mount point.
func TestArchive_WorksAfterPruningTheWholeFolder(t *testing.T) {
	folder, root, records := t.TempDir(), t.TempDir(), chain(4)
	cfg := journal.Config{FS: memfs.New(), SegmentRecords: 1, Archive: filepath.Join(folder, "00000002")}
	j := openJournal(t, cfg)
	must(t, j.Append(records))
	archiveNext(t, j, 2)
	must(t, j.Close())
	all := open(t, config.Archive{Folder: folder, Target: config.Target{URL: root}}, time.Now)
	all.store, cfg.ArchiveStore = objectstore.Dir{Root: root, Sync: func(*os.File) error { return nil }}, all.Shard(2)
	j = openJournal(t, cfg)
	archiveNext(t, j, 2)
	pruneThrough(t, j, records[1])
	if left, _ := filepath.Glob(filepath.Join(folder, "*", "*")); len(left) > 0 {
		t.Errorf("the folder still has %q", left)
	}
	must(t, j.ProbeArchive(t.Context()))
	pruneThrough(t, j, records[2])
}

// The bucket gets a pack in several parts, a pack's segments one by one, and one more segment.
func TestArchive_PacksAndPrunesInS3(t *testing.T) {
	tier.Long(t)
	const segment, pack = 2, 2 * journal.PackSegments
	all := open(t, config.Archive{Target: servers.Start(t)}, time.Now)
	defer func() { must(t, all.Close()) }()
	cfg, records := journal.Config{FS: memfs.New(), SegmentRecords: segment, ArchiveStore: all.Shard(2)}, chain(2*pack+segment)
	random := rand.NewChaCha8([32]byte{1})
	for i := 1; i < len(records); i++ {
		if records[i].Prev = records[i-1].Hash(); i < pack {
			records[i].Input = make([]byte, 70_000) // the first pack exceeds one part of an upload
			_, _ = random.Read(records[i].Input)
		}
	}
	j := openJournal(t, cfg)
	must(t, j.Append(records))
	_, err := j.Pack(t.Context())
	must(t, err)
	archiveNext(t, j, 2+journal.PackSegments)
	want := func(objects int, fromSeq uint64) {
		t.Helper()
		must(t, j.Close())
		j = openJournal(t, cfg)
		names, err := all.Shard(2).List(t.Context(), "00000000")
		if must(t, err); len(names) != objects {
			t.Fatalf("the bucket has %q, want %d objects", names, objects)
		}
		must(t, j.ProbeArchive(t.Context()))
		for seq := uint64(1); seq <= uint64(len(records)); seq += 17 {
			if r, err := j.Get(seq); seq < fromSeq && !journal.IsPruned(err) || seq >= fromSeq && !bytes.Equal(r.Input, records[seq-1].Input) {
				t.Fatalf("record %d: %v", seq, err)
			}
		}
	}
	want(2+journal.PackSegments, 1)
	if packed, err := j.PackArchived(t.Context(), 2*pack); !packed || err != nil {
		t.Fatalf("packed: %v, %v", packed, err)
	}
	want(3, 1)
	pruneThrough(t, j, records[pack+segment-1])
	want(2, pack+segment+1)
	must(t, j.Verify(t.Context(), context.Context.Err))
	pruneThrough(t, j, records[len(records)-1])
	want(0, uint64(len(records))+1)
}
