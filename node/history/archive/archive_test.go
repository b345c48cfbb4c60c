package archive

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/objectstore"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, settings config.Archive, now func() time.Time) *Archive {
	t.Helper()
	cfg := config.Config{Node: "a", Roles: []config.Role{config.RoleVoter}, Shards: []config.Shard{{ID: 2, Voters: []string{"a"}}}}
	cfg.Keys.Directory, cfg.Storage.Archive = filepath.Join(t.TempDir(), "directory.json"), settings
	directory, err := seeds.NewDirectory(rand.Reader)
	must(t, err)
	must(t, directory.Save(cfg.Keys.Directory))
	all, err := Open(&cfg, now)
	must(t, err)
	return all
}

// The journal repairs corrupt and absent segments, but waits for an unreachable archive.
func TestArchive_DistinguishesFailures(t *testing.T) {
	root, now := t.TempDir(), time.Now()
	all := open(t, config.Archive{Target: config.Target{URL: root}}, func() time.Time { return now })
	shard := all.Shard(2)
	if shard.Available(t.Context(), false) != nil || shard.Available(t.Context(), true) == nil {
		t.Error("an empty target must be available only to a journal that has not archived yet")
	}

	data := bytes.Repeat([]byte("a wallet's record "), 1000)
	ref := journal.SegmentRef{First: 1, Last: 16, Digest: sha256.Sum256(data)}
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

// After the change to a target, the oldest segments are only in storage.archive.folder.
func TestArchive_BareMountPointIsNoLoss(t *testing.T) {
	folder := t.TempDir()
	shard := open(t, config.Archive{Folder: folder, Target: config.Target{URL: t.TempDir()}}, time.Now).Shard(2)
	older, newer := journal.SegmentRef{First: 1, Last: 16}, journal.SegmentRef{First: 17, Last: 32}
	must(t, shard.Put(t.Context(), newer, []byte("records")))
	must(t, shard.Available(t.Context(), true)) // archiving continues
	if _, err := shard.Open(t.Context(), older); err == nil || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a segment on unmounted storage: %v", err)
	}
	if names, err := shard.List(t.Context(), "00000000"); err == nil {
		t.Errorf("the incomplete listing %q would allow a write-off", names)
	}
	must(t, os.Mkdir(filepath.Join(folder, "00000002"), 0o700))
	if _, err := shard.Open(t.Context(), older); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a deleted segment: %v", err)
	}
}

// hangingStore never completes a download.
type hangingStore struct{ objectstore.Ranged }

func (hangingStore) Get(ctx context.Context, _ string) (io.ReadCloser, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestArchive_CloseEndsDownloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := open(t, config.Archive{Target: config.Target{URL: t.TempDir()}}, time.Now)
		all.store = hangingStore{all.store}
		shard, results := all.Shard(2), make(chan error)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for range 2 { // the second waits for the cache's slot
			go func() {
				_, err := shard.Open(ctx, journal.SegmentRef{First: 1, Last: 16})
				results <- err
			}()
		}
		synctest.Wait()
		must(t, all.Close())
		for range 2 {
			if err := <-results; !errors.Is(err, context.Canceled) {
				t.Errorf("the download ended with %v", err)
			}
		}
	})
}
