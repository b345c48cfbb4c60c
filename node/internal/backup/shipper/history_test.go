package shipper

import (
	"bytes"
	"crypto/ed25519"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/edgereel/edgereel/internal/backup"
	"github.com/edgereel/edgereel/internal/util/objectstore"
	"github.com/edgereel/edgereel/storage"
)

func TestUploadHistory_CorruptSegment(t *testing.T) {
	dir := t.TempDir()
	var writeOffs []storage.WriteOff
	journal, err := storage.OpenJournal(storage.JournalConfig{Dir: dir, Shard: 1, SegmentRecords: 4, WriteOffs: func() []storage.WriteOff { return writeOffs }})
	must(t, err)
	defer journal.Close()
	for seq := uint64(1); seq <= 14; seq++ {
		_, prev := journal.Last()
		must(t, journal.Append([]storage.Record{{Epoch: 1, Seq: seq, Prev: prev, Input: []byte("input")}}))
	}
	must(t, journal.Sync())
	files, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	must(t, err)
	intact, err := os.ReadFile(files[1])
	must(t, err)
	must(t, os.Remove(files[1]))
	must(t, os.WriteFile(files[1], bytes.Replace(intact, []byte("input"), []byte("other"), 1), 0o600))
	ref, _ := journal.SegmentAt(5)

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
		err := Shard{ID: 1, Journal: journal}.UploadHistory(t.Context(), w, &h, func() bool { return true })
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
	writeOffs = []storage.WriteOff{{Range: storage.Range{First: 5, Last: 8}, Digest: ref.Digest}}
	upload(12, 1, 1, 9)
	must(t, journal.InstallSegment(ref, bytes.NewReader(intact)))
	upload(12, 0, 1, 5, 9)
}
