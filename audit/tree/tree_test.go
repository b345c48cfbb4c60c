package tree_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/memjournal"
)

func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// naiveRoot follows the definition in RFC 6962, section 2.1.
func naiveRoot(t *testing.T, j *memjournal.Journal, first, last uint64) tlog.Hash {
	t.Helper()
	if first == last {
		return must(j.Get(first))(t).Leaf
	}
	left := uint64(1)
	for 2*left <= last-first {
		left *= 2
	}
	l, r := naiveRoot(t, j, first, first+left-1), naiveRoot(t, j, first+left, last)
	return sha256.Sum256(slices.Concat([]byte{1}, l[:], r[:]))
}

func history(n int) *memjournal.Journal { return new(memjournal.Journal).Add(n, 1, "a") }

// wantRoot fails unless the tree has the root of a journal, at once or after it has repaired itself.
func wantRoot(t *testing.T, running *tree.Tree, j *memjournal.Journal) {
	t.Helper()
	v, err := running.Confirmed(t.Context(), 0)
	for retries := 2; errors.Is(err, tree.ErrNotReady) && retries > 0; retries-- {
		v, err = running.Confirmed(t.Context(), 0)
	}
	defer must(v, err)(t).Close()
	if last, _ := j.Last(); v.Size != int64(last) || v.Root != naiveRoot(t, j, 1, last) {
		t.Fatalf("got the root %s at size %d, want %s at %d", v.Root, v.Size, naiveRoot(t, j, 1, last), last)
	}
}

// built returns the path of a complete roots file, and its tree.
func built(t *testing.T, j *memjournal.Journal) (string, *tree.Tree) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "roots", "1")
	running := memjournal.RunTree(t, tree.Config{Path: path, Journal: j})
	wantRoot(t, running, j)
	return path, running
}

func peer(other *tree.Tree) func(context.Context, []byte) []byte {
	return func(_ context.Context, request []byte) []byte {
		page, _ := other.Serve(request)
		return page
	}
}

func TestTree_EverySizeAndLeaf(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := history(0)
		running := memjournal.RunTree(t, tree.Config{Journal: j})
		var roots []tlog.Hash
		for size := int64(1); size <= 70; size++ {
			wantRoot(t, running, j.Add(1, 1, "a"))
			v := must(running.Confirmed(t.Context(), 0))(t)
			roots = append(roots, v.Root)
			for n := int64(1); n <= size; n++ {
				leaf := must(j.Get(uint64(n)))(t).Leaf
				if err := tlog.CheckRecord(must(v.Inclusion(t.Context(), uint64(n)))(t), size, v.Root, n-1, leaf); err != nil {
					t.Fatalf("record %d of %d: %v", n, size, err)
				}
				if err := tlog.CheckTree(must(v.Consistency(t.Context(), n))(t), size, v.Root, n, roots[n-1]); err != nil {
					t.Fatalf("from size %d to %d: %v", n, size, err)
				}
			}
			v.Close()
		}
	})
}

func TestTree_CostIsIndependentOfAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := func(size int) (afterRestart, afterReplacement int) {
			j := history(size)
			path, other := built(t, j)
			prove := func(cfg tree.Config) int {
				own := j.Prefix(size)
				cfg.Journal = own
				v := must(memjournal.RunTree(t, cfg).Confirmed(t.Context(), 0))(t)
				defer v.Close()
				must(v.Inclusion(t.Context(), 6))(t)
				return own.Reads()
			}
			restarted := memjournal.RunTree(t, tree.Config{Path: path, Journal: j}) // it has not looked at its file yet
			return prove(tree.Config{Path: path}), max(prove(tree.Config{Peers: peer(other)}), prove(tree.Config{Peers: peer(restarted)}))
		}
		restart, replacement := reads(402)
		if oldRestart, oldReplacement := reads(4002); oldRestart != restart || oldReplacement != replacement || max(restart, replacement) > 7 {
			t.Errorf("a proof reads %d and %d records, and %d and %d with ten times the history", restart, replacement, oldRestart, oldReplacement)
		}
	})
}

func TestTree_GrowsWithoutRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := history(42)
		running := memjournal.RunTree(t, tree.Config{Journal: j})
		synctest.Wait()
		if n := j.Reads(); n != 0 {
			t.Errorf("a start reads %d records", n)
		}
		<-time.After(2 * time.Minute)
		j.Lose(1, 36)
		wantRoot(t, running, history(42))
	})
}

func TestTree_SignsOnlyConfirmedPositions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := history(30)
		var refusal error
		running := memjournal.RunTree(t, tree.Config{Journal: j, Confirm: func(context.Context) (uint64, error) { return 21, refusal }})
		wantRoot(t, running, j.Prefix(21))
		for _, minSeq := range []uint64{22, 31} {
			if _, err := running.Confirmed(t.Context(), minSeq); !errors.Is(err, tree.ErrNotReady) {
				t.Errorf("a tree with record %d: %v", minSeq, err)
			}
		}
		refusal = errors.New("no quorum")
		if _, err := running.Confirmed(t.Context(), 0); !errors.Is(err, refusal) || !errors.Is(err, tree.ErrNotReady) {
			t.Errorf("without a quorum: %v", err)
		}
	})
}

func TestTree_LostSegmentGivesNoWrongRoot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		whole, j, late := history(42), history(42), history(42)
		_, early := built(t, j)
		j.Lose(9, 12)
		late.Lose(9, 12)
		isLost := func(err error) bool {
			missing, _ := errors.AsType[*journal.MissingError](err)
			return missing != nil && missing.Range.First == 9
		}
		if _, err := memjournal.RunTree(t, tree.Config{Journal: late}).Confirmed(t.Context(), 0); !errors.Is(err, tree.ErrNotReady) {
			t.Errorf("a voter that never had the segment: %v", err)
		}
		_, foreign := built(t, whole.Prefix(5).Add(37, 1, "b"))
		if _, err := memjournal.RunTree(t, tree.Config{Journal: late, Peers: peer(foreign)}).Confirmed(t.Context(), 0); !errors.Is(err, tree.ErrNotReady) {
			t.Errorf("with the roots of another history: %v", err)
		}
		for _, running := range []*tree.Tree{early, memjournal.RunTree(t, tree.Config{Journal: late, Peers: peer(early)})} {
			wantRoot(t, running, whole)
			v := must(running.Confirmed(t.Context(), 0))(t)
			must(v.Inclusion(t.Context(), 13))(t)
			if _, err := v.Inclusion(t.Context(), 10); !isLost(err) {
				t.Errorf("the path of a lost record: %v", err)
			}
			v.Close()
		}
	})
}

func TestTree_FileOfAnotherHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := history(42)
		path, _ := built(t, j)
		stored := must(os.ReadFile(path))(t)
		for _, other := range []*memjournal.Journal{
			j.Prefix(3), j.Prefix(18), j.Prefix(18).Add(3, 2, "b"), j.Prefix(18).Add(22, 2, "b"), j.Prefix(39).Add(30, 2, "b"), j.Prefix(0).Add(44, 1, "b"),
		} {
			path := filepath.Join(t.TempDir(), "1")
			must(0, os.WriteFile(path, stored, 0o600))(t)
			running := memjournal.RunTree(t, tree.Config{Path: path, Journal: other})
			if last, _ := other.Last(); last > 2*memjournal.SegmentRecords { // a voter that needs its peer's first entry gets no foreign one
				lacking := other.Prefix(int(last))
				lacking.Lose(1, memjournal.SegmentRecords)
				if v, err := memjournal.RunTree(t, tree.Config{Journal: lacking, Peers: peer(running)}).Confirmed(t.Context(), 0); err == nil {
					if v.Close(); v.Root != naiveRoot(t, other, 1, last) {
						t.Errorf("the peer's unchecked file gave the root %s", v.Root)
					}
				}
			}
			wantRoot(t, running, other)
			wantRoot(t, running, other.Add(50, 2, "c"))
		}
	})
}

func TestTree_KeepsRootsWhileTheReplicaCatchesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path, _ := built(t, history(42))
		j := history(9)
		running := memjournal.RunTree(t, tree.Config{Path: path, Journal: j})
		wantRoot(t, running, j)
		j.Add(33, 1, "a").Lose(13, 36)
		wantRoot(t, running, history(42))
	})
}

func TestTree_RepairsItsFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := history(30)
		path, running := built(t, j)
		stored := must(os.ReadFile(path))(t)
		for i := 0; i < len(stored); i += 23 {
			flipped := slices.Clone(stored)
			flipped[i] ^= 1
			for _, content := range [][]byte{flipped, stored[:i]} {
				must(0, os.WriteFile(path, content, 0o600))(t)
				wantRoot(t, running, j)
			}
		}
		must(0, os.RemoveAll(filepath.Dir(path)))(t)
		wantRoot(t, running, j)
		if !slices.Equal(must(os.ReadFile(path))(t), stored) {
			t.Error("the rebuilt file differs")
		}
	})
}
