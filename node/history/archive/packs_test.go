package archive

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/storage/objectstore"
)

func TestArchive_EncryptsPartsSeparately(t *testing.T) {
	const name = "00000000/first.pack"
	root := t.TempDir()
	all := open(t, config.Archive{Target: config.Target{URL: root}}, time.Now)
	shard, _ := all.Shard(2).(journal.PackArchive)
	must(t, shard.PutPack(t.Context(), name, bytes.NewReader([]byte("wallet-1wallet-2wallet-three")), []int{8, 8, 12}))
	first, rest := journal.PackSpan{Sizes: []int{8}}, journal.PackSpan{Part: 1, Offset: 8, Sizes: []int{8, 12}}
	if b, err := shard.ReadPack(t.Context(), name, rest); err != nil || string(b) != "wallet-2wallet-three" {
		t.Fatalf("read %q, %v", b, err)
	}
	file := filepath.Join(root, "00000002", name+encryptedSuffix)
	object, err := os.ReadFile(file)
	if must(t, err); bytes.Contains(object, []byte("wallet")) {
		t.Error("the object is not encrypted")
	}
	const firstBytes = 8 + 28
	defects := [][]byte{object[:len(object)-1], slices.Concat(object[:firstBytes], object[:firstBytes], object[2*firstBytes:])}
	for i := firstBytes; i < len(object); i++ {
		defects = append(defects, slices.Clone(object))
		defects[len(defects)-1][i] ^= 1
	}
	for i, defect := range defects {
		must(t, os.WriteFile(file, defect, 0o600))
		if _, err := shard.ReadPack(t.Context(), name, rest); !storage.IsDamage(err) {
			t.Fatalf("defect %d: %v", i, err)
		}
		_, err := shard.ReadPack(t.Context(), name, first)
		must(t, err)
	}
	must(t, os.Rename(file, filepath.Join(root, "00000002", "00000000", "other.pack"+encryptedSuffix)))
	if _, err := shard.ReadPack(t.Context(), "00000000/other.pack", first); !storage.IsDamage(err) {
		t.Errorf("a pack under another name: %v", err)
	}
	if _, err := shard.ReadPack(t.Context(), name, first); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a deleted pack: %v", err)
	}
	must(t, os.RemoveAll(root))
	if _, err := shard.ReadPack(t.Context(), name, first); err == nil || errors.Is(err, fs.ErrNotExist) || storage.IsDamage(err) {
		t.Errorf("an unmounted target: %v", err)
	}
}

type countingStore struct {
	objectstore.Ranged
	downloads, ranges int
	bytes             int64
}

func (c *countingStore) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	c.downloads++
	return c.Ranged.Get(ctx, name)
}

func (c *countingStore) ReadRange(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	c.ranges, c.bytes = c.ranges+1, c.bytes+length
	return c.Ranged.ReadRange(ctx, name, offset, length)
}

// chain returns records that take about as much space in a pack as the steps of a game.
func chain(n int) []journal.Record {
	random := rand.NewChaCha8([32]byte{})
	records := make([]journal.Record, n)
	for i := range records {
		r := &records[i]
		if r.Seq, r.Input = uint64(i+1), make([]byte, 150); i > 0 {
			r.Prev = records[i-1].Hash()
		}
		_, _ = random.Read(r.Input)
	}
	return records
}

func openJournal(t *testing.T, cfg journal.Config) *journal.Journal {
	t.Helper()
	cfg.Dir, cfg.Shard = "memory", 2
	j, err := journal.Open(cfg)
	must(t, err)
	t.Cleanup(func() { must(t, j.Close()) })
	return j
}

func archiveNext(t *testing.T, j *journal.Journal, n int) {
	t.Helper()
	for range n {
		r, _ := j.NextToArchive()
		must(t, j.ArchiveRange(t.Context(), r))
	}
}

func TestArchive_OneRecordIsOneRange(t *testing.T) {
	const segment = 300
	all := open(t, config.Archive{Target: config.Target{URL: t.TempDir()}}, time.Now)
	store := &countingStore{Ranged: all.store}
	all.store = store
	cfg, records := journal.Config{FS: memfs.New(), SegmentRecords: segment, ArchiveStore: all.Shard(2)}, chain(journal.PackSegments*segment)
	j := openJournal(t, cfg)
	must(t, j.Append(records))
	_, err := j.Pack(t.Context())
	must(t, err)
	archiveNext(t, j, 1)
	must(t, j.Close())
	j = openJournal(t, cfg)
	for _, read := range []struct {
		seq    uint64
		ranges int
	}{{10, 2}, {11, 0}, {9*segment + 1, 1}} { // the first also reads the pack's directory
		*store = countingStore{Ranged: store.Ranged}
		r, err := j.Get(read.seq)
		must(t, err)
		t.Logf("record %d: %d requests, %d bytes", read.seq, store.ranges, store.bytes)
		if !bytes.Equal(r.Input, records[read.seq-1].Input) || store.downloads > 0 || store.ranges != read.ranges || store.bytes > 50_000 {
			t.Errorf("record %d differs, or cost %+v", read.seq, store)
		}
	}
}

// The folder has a pack and half of the next one's segments. The target has the other half, in
// the objects that v0.3.0 wrote.
func TestArchive_ConvertsEarlierObjects(t *testing.T) {
	folder, root, records := t.TempDir(), t.TempDir(), chain(2*journal.PackSegments)
	cfg := journal.Config{
		FS: memfs.New(), SegmentRecords: 1, Archive: filepath.Join(folder, "00000002"), Fsync: func(<-chan struct{}, func() error) error { return nil },
	}
	j := openJournal(t, cfg)
	must(t, j.Append(records))
	_, err := j.Pack(t.Context())
	must(t, err)
	archiveNext(t, j, 1+journal.PackSegments/2)
	must(t, j.Close())
	all := open(t, config.Archive{Folder: folder, Target: config.Target{URL: root}}, time.Now)
	all.store, cfg.ArchiveStore = objectstore.Dir{Root: root, Sync: func(*os.File) error { return nil }}, all.Shard(2)
	j = openJournal(t, cfg)
	archiveNext(t, j, journal.PackSegments/2)
	for _, want := range []bool{true, false} {
		must(t, j.Verify(t.Context(), context.Context.Err))
		if packed, err := j.PackArchived(t.Context(), uint64(len(records))); packed != want || err != nil {
			t.Fatalf("packed: %v, %v", packed, err)
		}
	}
	inFolder, _ := filepath.Glob(filepath.Join(folder, "*", "*", "*"))
	inTarget, _ := filepath.Glob(filepath.Join(root, "*", "*", "*"))
	if len(inFolder) != 1+journal.PackSegments/2 || len(inTarget) != 1 {
		t.Errorf("the folder has %d files, and the target %q", len(inFolder), inTarget)
	}
}
