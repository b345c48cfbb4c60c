package backup

import (
	"crypto/rand"
	"io"
	"testing"
)

func TestSentBytes_CountsAnUnfinishedSnapshotButNoEntries(t *testing.T) {
	f := newFixture(t)
	if got := f.SentBytes(0); got != uint64(f.snapshot.Object.Bytes) {
		t.Errorf("counted %d bytes, want the snapshot's %d", got, f.snapshot.Object.Bytes)
	}
	_, err := f.Put(t.Context(), Manifest{Kind: KindSnapshot, Group: 1}, func(w io.Writer) error {
		_, err := io.CopyN(w, rand.Reader, 2*windowBytes)
		if got := f.SentBytes(1); got < windowBytes {
			t.Errorf("counted %d bytes during the upload", got)
		}
		return err
	})
	must(t, err)
}
