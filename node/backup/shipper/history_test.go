package shipper

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/objectstore"
)

func TestUploadHistory_CorruptSegment(t *testing.T) {
	dir := t.TempDir()
	var writeOffs []journal.WriteOff
	j, err := journal.Open(journal.Config{Dir: dir, Shard: 1, SegmentRecords: 4, WriteOffs: func() []journal.WriteOff { return writeOffs }})
	must(t, err)
	defer j.Close()
	for seq := uint64(1); seq <= 14; seq++ {
		_, prev := j.Last()
		must(t, j.Append([]journal.Record{{Epoch: 1, Seq: seq, Prev: prev, Input: []byte("input")}}))
	}
	must(t, j.Sync())
	files, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	must(t, err)
	intact, err := os.ReadFile(files[1])
	must(t, err)
	must(t, os.Remove(files[1]))
	must(t, os.WriteFile(files[1], bytes.Replace(intact, []byte("input"), []byte("other"), 1), 0o600))
	ref, _ := j.SegmentAt(5)

	key, err := age.GenerateX25519Identity()
	must(t, err)
	w, err := backup.NewWriter(backup.WriterConfig{
		Store: objectstore.Dir{Root: t.TempDir()}, Cluster: "test", Recipients: []string{key.Recipient().String()}, SigningKey: ed25519.NewKeyFromSeed(make([]byte, 32)),
	})
	must(t, err)
	var h History
	upload := func(wantSeq uint64, wantWrittenOff int, wantStored ...uint64) {
		t.Helper()
		h.retryAfter = time.Time{}
		err := Shard{ID: 1, Journal: j}.UploadHistory(t.Context(), w, &h, func() bool { return true })
		var stored []uint64
		for m, err := range w.Manifests(t.Context(), backup.KindSegment, 1) {
			must(t, err)
			stored = append(stored, m.First)
		}
		if h.Seq != wantSeq || (err == nil) != (wantSeq == 12) || len(h.WrittenOff) != wantWrittenOff || !slices.Equal(stored, wantStored) {
			t.Fatalf("complete up to %d, written off %v, stored %v, error %v", h.Seq, h.WrittenOff, stored, err)
		}
	}
	upload(4, 0, 1, 9)
	writeOffs = []journal.WriteOff{{Range: journal.Range{First: 5, Last: 8}, Digest: ref.Digest}}
	upload(12, 1, 1, 9)
	must(t, j.InstallSegment(ref, bytes.NewReader(intact)))
	upload(12, 0, 1, 5, 9)
}

func TestCopyBlob_MovesACorruptBlobAside(t *testing.T) {
	dir := t.TempDir()
	store, err := blobs.Open(blobs.Config{Dir: dir})
	must(t, err)
	defer store.Close()
	content := []byte("a report")
	digest := blobs.Digest(sha256.Sum256(content))
	put := func() { must(t, store.Put(digest, int64(len(content)), bytes.NewReader(content))) }
	put()
	f, err := store.Open(digest)
	must(t, err)
	must(t, f.Close())
	must(t, os.Remove(f.Name()))
	must(t, os.WriteFile(f.Name(), []byte("a repOrt"), 0o600))

	source := Registry{Blobs: store}
	err = source.copyBlob(io.Discard, digest)
	if _, damaged := errors.AsType[*blobs.DamageError](err); !damaged || store.Has(digest) || store.MovedAside() != 1 {
		t.Fatalf("error %v, still stored: %t, moved aside: %d", err, store.Has(digest), store.MovedAside())
	}
	put()
	var out bytes.Buffer
	must(t, source.copyBlob(&out, digest))
	if !bytes.Equal(out.Bytes(), content) {
		t.Fatalf("copied %q", out.Bytes())
	}
}
