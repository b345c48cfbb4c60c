package backup_test

import (
	"context"
	"crypto/ed25519"
	"errors"
	"io"
	"path/filepath"
	"testing"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// dyingStore makes no change after a number of them.
type dyingStore struct {
	objectstore.Store

	changesLeft int
}

func (s *dyingStore) change(do func() error) error {
	if s.changesLeft--; s.changesLeft < 0 {
		return errors.New("the node has crashed")
	}
	return do()
}

func (s *dyingStore) Put(ctx context.Context, name string, r io.Reader) error {
	return s.change(func() error { return s.Store.Put(ctx, name, r) })
}

func (s *dyingStore) Delete(ctx context.Context, name string) error {
	return s.change(func() error { return s.Store.Delete(ctx, name) })
}

// Two series have three segments of ten records each, and two of those are pruned.
func TestPruneSegments_InterruptedAtEveryStep(t *testing.T) {
	ctx, want := t.Context(), journal.Boundary{Seq: 20, Hash: [32]byte{7}, BeginsMS: 5}
	succeed := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for step, interrupted := 0, true; interrupted; step++ {
		dir := t.TempDir()
		store := &dyingStore{objectstore.Dir{Root: dir}, 1000}
		var writers []*backup.Writer
		for range 2 {
			recipient, err := backup.NewIdentity(filepath.Join(t.TempDir(), "key"))
			succeed(err)
			w, err := backup.NewWriter(backup.WriterConfig{
				Store: store, Cluster: "c", Node: "n", Recipients: []string{recipient}, SigningKey: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)),
			})
			succeed(err)
			for first := uint64(1); first < 30; first += 10 {
				_, err := w.Put(ctx, backup.SegmentManifest(1, journal.SegmentRef{First: first, Last: first + 9}), func(io.Writer) error { return nil })
				succeed(err)
			}
			writers = append(writers, w)
		}
		prune := func() error {
			if err := writers[0].EnsureRoots(ctx, 1, want.Seq, 10, func(uint64, uint64) ([]byte, error) { return []byte("roots"), nil }); err != nil {
				return err
			}
			return writers[0].PruneSegments(ctx, 1, want)
		}
		store.changesLeft = step
		interrupted = prune() != nil
		for _, w := range writers {
			b, err := w.Boundary(ctx, 1)
			succeed(err)
			absent := journal.Ranges{{First: b.Seq + 1, Last: 30}}
			for m, err := range w.Manifests(ctx, backup.KindSegment, 1) {
				succeed(errors.Join(err, w.Check(ctx, m)))
				absent = absent.Without(journal.Range{First: m.First, Last: m.Seq})
			}
			if len(absent) > 0 || b != want && (b != journal.Boundary{} || !interrupted) {
				t.Fatalf("after %d steps, the series has the boundary %+v and lacks %s", step, b, absent)
			}
		}
		store.changesLeft = 1000
		succeed(prune())
		segments, _ := filepath.Glob(filepath.Join(dir, "c/*/shard-1/segments/*"))
		roots, _ := filepath.Glob(filepath.Join(dir, "c/*/shard-1/roots/*.json"))
		if len(segments) != 4 || len(roots) != 1 || !interrupted && step < 12 {
			t.Fatalf("after %d steps and a retry, the target has %q and %q", step, segments, roots)
		}
	}
}
