package archive

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/storage"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// The journal repairs corrupt and absent segments, but waits for an unreachable archive.
func TestArchive_DistinguishesFailures(t *testing.T) {
	root, now := t.TempDir(), time.Now()
	cfg := config.Config{Node: "a", Roles: []config.Role{config.RoleVoter}, Shards: []config.Shard{{ID: 2, Voters: []string{"a"}}}}
	cfg.Keys.Directory, cfg.Storage.Archive.Target.URL = filepath.Join(t.TempDir(), "directory.json"), root
	directory, err := seeds.NewDirectory(rand.Reader)
	must(t, err)
	must(t, directory.Save(cfg.Keys.Directory))
	all, err := Open(&cfg, func() time.Time { return now })
	must(t, err)
	shard := all.Shard(2)
	if shard.Available(t.Context(), false) != nil || shard.Available(t.Context(), true) == nil {
		t.Error("an empty target must be available only to a journal that has not archived yet")
	}

	data := bytes.Repeat([]byte("a wallet's record "), 1000)
	ref := storage.SegmentRef{First: 1, Last: 16, Digest: sha256.Sum256(data)}
	read := func() error {
		s, err := shard.Open(t.Context(), ref)
		if err != nil {
			return err
		}
		got, err := io.ReadAll(io.NewSectionReader(s, 0, maxSegmentBytes))
		if !bytes.Equal(got, data) {
			t.Error("the segment differs from the one that was stored")
		}
		return err
	}
	must(t, shard.Put(t.Context(), ref, data))
	must(t, read())
	file := filepath.Join(root, "00000002", ref.ArchiveName()+objectSuffix)
	object, err := os.ReadFile(file)
	must(t, err)
	if bytes.Contains(object, []byte("wallet")) || len(object) > len(data)/10 {
		t.Errorf("the object of %d bytes is not encrypted and compressed", len(object))
	}

	must(t, os.Remove(file))
	must(t, read()) // from the cache
	now = now.Add(cacheLifetime)
	if err := read(); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a deleted object: %v", err)
	}
	for i := range object {
		object[i] ^= 1
		must(t, os.WriteFile(file, object, 0o600))
		object[i] ^= 1
		if err := read(); !storage.IsDamage(err) {
			t.Fatalf("a flipped bit in byte %d: %v", i, err)
		}
	}
	must(t, os.RemoveAll(root))
	if err := read(); err == nil || errors.Is(err, fs.ErrNotExist) || storage.IsDamage(err) {
		t.Errorf("an unmounted target: %v", err)
	}
}
