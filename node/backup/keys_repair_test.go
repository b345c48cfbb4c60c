package backup

import (
	"bytes"
	"crypto/ed25519"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/storage/objectstore"
)

func TestPutKeys_ReplacesACorruptBundle(t *testing.T) {
	recipient, err := NewIdentity(filepath.Join(t.TempDir(), "key"))
	if err != nil {
		t.Fatal(err)
	}
	w, err := NewWriter(WriterConfig{
		Store: objectstore.Dir{Root: t.TempDir()}, Cluster: "test", Node: "a", Recipients: []string{recipient}, SigningKey: ed25519.NewKeyFromSeed(make([]byte, 32)),
	})
	if err != nil {
		t.Fatal(err)
	}
	put := func() Object {
		m, err := w.PutKeys(t.Context(), Keys{}, 1)
		if err != nil {
			t.Fatal(err)
		}
		return m.Object
	}
	first := put()
	if put().Name != first.Name {
		t.Error("an intact bundle was uploaded again")
	}
	if err := w.Store.Put(t.Context(), first.Name, bytes.NewReader(make([]byte, first.Bytes))); err != nil {
		t.Fatal(err)
	}
	if intact, err := w.isIntact(t.Context(), put()); !intact || err != nil {
		t.Errorf("the bundle is still corrupt: %v", err)
	}
}
