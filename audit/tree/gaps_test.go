package tree_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/memjournal"
)

// register is a cluster's record of gaps.
type register struct {
	mu      sync.Mutex
	gaps    []tree.Gap
	refuses atomic.Bool
}

func (r *register) list() []tree.Gap {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.gaps)
}

func (r *register) config(j *memjournal.Journal, path string) tree.Config {
	return tree.Config{Path: path, Journal: j, Gaps: r.list, AddGap: func(_ context.Context, gap tree.Gap) error {
		if r.refuses.Load() {
			return errors.New("a voter is down")
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.gaps = append(r.gaps, gap)
		return nil
	}}
}

func confirmed(t *testing.T, running *tree.Tree) *tree.View {
	t.Helper()
	v, err := running.Confirmed(t.Context(), 0)
	if errors.Is(err, tree.ErrNotReady) { // it has repaired its file
		v, err = running.Confirmed(t.Context(), 0)
	}
	t.Cleanup(must(v, err)(t).Close)
	return v
}

func TestTree_PlaceholdersArePermanent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r register
		var failing atomic.Bool
		j, path := history(42), filepath.Join(t.TempDir(), "1")
		trueRoots, _ := built(t, history(42))
		j.Lose(9, 20)
		cfg := r.config(j, path)
		cfg.Report = failing.Store
		running := memjournal.RunTree(t, cfg)
		for _, refused := range []bool{true, false} {
			r.refuses.Store(refused)
			if <-time.After(61 * time.Second); failing.Load() != refused {
				t.Fatalf("the gap is refused: %t, but the tree fails: %t", refused, !refused)
			}
		}
		first, stored := confirmed(t, running), must(os.ReadFile(path))(t)
		if gaps := r.list(); len(gaps) != 1 || gaps[0].Range != (journal.Range{First: 9, Last: 20}) {
			t.Fatalf("the gaps are %v", gaps)
		}
		for _, seq := range []uint64{8, 21, 42} {
			must(0, tlog.CheckRecord(must(first.Inclusion(t.Context(), seq))(t), 42, first.Root, int64(seq-1), must(j.Get(seq))(t).Leaf))(t)
		}

		// The segments have turned up or not, and the file is missing, cut anywhere, or has the true roots.
		r.refuses.Store(true)
		files := [][]byte{must(os.ReadFile(trueRoots))(t)}
		for size := 0; size <= len(stored); size += 100 {
			files = append(files, stored[:size])
		}
		for _, content := range files {
			for _, other := range []*memjournal.Journal{history(42), j} {
				path := filepath.Join(t.TempDir(), "1")
				must(0, os.WriteFile(path, content, 0o600))(t)
				v := confirmed(t, memjournal.RunTree(t, r.config(other, path)))
				if _, err := v.Inclusion(t.Context(), 14); v.Root != first.Root || !errors.Is(err, tree.ErrInGap) {
					t.Fatalf("from %d bytes, the root is %s instead of %s, and a record in the gap gets %v", len(content), v.Root, first.Root, err)
				}
			}
		}

		for _, restored := range []*memjournal.Journal{history(14), history(14).Add(28, 2, "b")} {
			wantRoot(t, memjournal.RunTree(t, r.config(restored, "")), restored)
		}
	})
}

func TestTree_KeepsKnownRootsOfWrittenOffSegments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r register
		path, _ := built(t, history(16))
		j := history(42)
		j.Lose(9, 20)
		v := confirmed(t, memjournal.RunTree(t, r.config(j, path)))
		if gaps := r.list(); len(gaps) != 1 || gaps[0].Range != (journal.Range{First: 17, Last: 20}) {
			t.Fatalf("the gaps are %v", gaps)
		}
		must(0, tlog.CheckTree(must(v.Consistency(t.Context(), 16))(t), 42, v.Root, 16, naiveRoot(t, history(16), 1, 16)))(t)
	})
}
