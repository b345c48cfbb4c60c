package watch_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"golang.org/x/mod/sumdb/note"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/checkpoint"
	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/audit/watch"
	"github.com/edgereel/edgereel/testkit/memjournal"
)

// auditor watches a shard of two voters.
type auditor struct {
	t   *testing.T
	dir string
	// refuse returns the error code for a consistency proof, or "". It may be nil.
	refuse func(node string, oldSize uint64) string
}

func (a auditor) check(err error) {
	a.t.Helper()
	if err != nil {
		a.t.Fatal(err)
	}
}

// voter responds as a node with the given journal does. Its cluster is named after the epoch.
func (a auditor) voter(ctx context.Context, node string, j *memjournal.Journal, oldSizes []uint64) *edgereelv1.GetCheckpointResponse {
	v, err := memjournal.RunTree(a.t, tree.Config{Journal: j}).Confirmed(ctx, 0)
	a.check(err)
	defer v.Close()
	origin := checkpoint.Origin{Cluster: strings.Repeat("c", int(v.Epoch)), Shard: 1, Epoch: v.Epoch}
	private, public, err := note.GenerateKey(rand.NewChaCha8([32]byte{node[0], byte(v.Epoch)}), origin.Cluster+"/"+node)
	a.check(err)
	signer, err := note.NewSigner(private)
	a.check(err)
	res := &edgereelv1.GetCheckpointResponse{Keys: []string{public}}
	res.Checkpoint, err = checkpoint.Checkpoint{Origin: origin, Size: v.Size, Root: v.Root}.Sign(signer)
	a.check(err)
	for _, size := range oldSizes {
		proof, _ := v.Consistency(ctx, int64(size)) // empty for a larger size
		res.Proofs = append(res.Proofs, &edgereelv1.ConsistencyProof{Hashes: checkpoint.Bytes(proof)})
	}
	return res
}

// run watches voters with these journals. A nil journal is a voter that is down.
func (a auditor) run(eu, us *memjournal.Journal) (*watch.Report, error) {
	journals := map[string]*memjournal.Journal{"eu": eu, "us": us}
	return watch.Run(a.t.Context(), watch.Config{
		Dir: a.dir, CodeOf: error.Error, Shards: []uint32{1}, Voters: func(uint32) []string { return []string{"eu", "us"} },
		Ask: func(ctx context.Context, node string, req *edgereelv1.GetCheckpointRequest) (*edgereelv1.GetCheckpointResponse, error) {
			if journals[node] == nil {
				return nil, errors.New("it is down")
			}
			for i, size := range req.GetOldSizes() {
				if i == 16 {
					return nil, errors.New("invalid")
				}
				if a.refuse != nil && a.refuse(node, size) != "" {
					return nil, errors.New(a.refuse(node, size))
				}
			}
			return a.voter(ctx, node, journals[node], req.GetOldSizes()), nil
		},
	})
}

func (a auditor) want(status string, eu, us *memjournal.Journal) *watch.Report {
	a.t.Helper()
	r, err := a.run(eu, us)
	a.check(err)
	ok := slices.Contains([]string{watch.First, watch.Consistent, watch.Restored}, status)
	if r.Shards[0].Status != status || r.OK != ok || r.Rewritten() != (status == watch.Rewritten) {
		a.t.Fatalf("got %+v, want the status %s", r, status)
	}
	return r
}

func (a auditor) read(name string) string {
	text, err := os.ReadFile(filepath.Join(a.dir, name))
	a.check(err)
	return string(text)
}

func (a auditor) write(name, text string) {
	a.check(os.WriteFile(filepath.Join(a.dir, name), []byte(text), 0o600))
}

func (a auditor) files(pattern string) []string {
	found, err := filepath.Glob(filepath.Join(a.dir, pattern))
	a.check(err)
	return found
}

// watching runs a test with an auditor who has seen the 21 records of j.
func watching(t *testing.T, test func(t *testing.T, a auditor, j *memjournal.Journal)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		a, j := auditor{t: t, dir: filepath.Join(t.TempDir(), "new")}, new(memjournal.Journal).Add(21, 1, "a")
		if r := a.want(watch.First, j, j); len(r.NewKeys) != 2 || len(r.Shards[0].Signers) != 2 {
			t.Fatalf("the first run: %+v", r)
		}
		test(t, a, j)
	})
}

func TestWatch_FollowsAGrowingLedger(t *testing.T) {
	watching(t, func(t *testing.T, a auditor, j *memjournal.Journal) {
		a.want(watch.Consistent, j, j)
		a.want(watch.Consistent, j.Prefix(19), j.Add(9, 1, "a"))
		a.want(watch.Consistent, j.Add(9, 1, "a"), nil)
		a.want(watch.Unproved, nil, j.Prefix(35))
		a.want(watch.Unproved, nil, nil)
		if stored := a.read("shard-1.checkpoint"); !strings.HasPrefix(stored, "c/1/1\n39\n") || strings.Count(a.read(watch.KeysFile), "\n") != 2 {
			t.Errorf("the directory has\n%s%s", stored, a.read(watch.KeysFile))
		}
	})
}

func TestWatch_DetectsRewrittenHistory(t *testing.T) {
	for name, rewrite := range map[string]func(j *memjournal.Journal) (eu, us *memjournal.Journal){
		"an old record": func(j *memjournal.Journal) (eu, us *memjournal.Journal) {
			forged := j.Prefix(2).Add(1, 1, "b").Add(30, 1, "a")
			return forged, forged
		},
		"the same size": func(j *memjournal.Journal) (eu, us *memjournal.Journal) { return j.Prefix(20).Add(1, 1, "b"), nil },
		"one voter":     func(j *memjournal.Journal) (eu, us *memjournal.Journal) { return j, j.Prefix(20).Add(5, 1, "b") },
		"a new fork": func(j *memjournal.Journal) (eu, us *memjournal.Journal) {
			return j.Prefix(21).Add(3, 1, "a"), j.Prefix(21).Add(5, 1, "b")
		},
		"a truncation": func(j *memjournal.Journal) (eu, us *memjournal.Journal) { return j.Prefix(20), j.Prefix(20) },
	} {
		t.Run(name, func(t *testing.T) {
			watching(t, func(t *testing.T, a auditor, j *memjournal.Journal) {
				before := a.read("shard-1.checkpoint")
				eu, us := rewrite(j)
				a.want(watch.Rewritten, eu, us)
				a.want(watch.Rewritten, eu, us)
				if conflicts := a.files("*.conflict"); a.read("shard-1.checkpoint") != before || (len(conflicts) == 0) != (name == "a truncation") {
					t.Errorf("the evidence is not kept: %v", conflicts)
				}
			})
		})
	}
}

func TestWatch_Restore(t *testing.T) {
	watching(t, func(t *testing.T, a auditor, j *memjournal.Journal) {
		whole := j.Prefix(21).Add(3, 2, "b")
		if r := a.want(watch.Restored, whole, whole); len(r.NewKeys) != 2 || !strings.Contains(r.Shards[0].Notes[0], "c/1/1 with cc/1/2") {
			t.Errorf("got %+v", r)
		}
		a.want(watch.Consistent, whole, whole)
		a.want(watch.Rewritten, j, j) // the replaced cluster

		before, lossy := a.read("shard-1.checkpoint"), whole.Prefix(22).Add(1, 3, "c")
		a.want(watch.Undone, lossy, lossy)
		r := a.want(watch.Undone, lossy.Add(9, 3, "c"), lossy)
		kept := a.files("shard-1-epoch-2-*.checkpoint")
		if len(kept) != 1 || a.read(filepath.Base(kept[0])) != before || !strings.Contains(r.Shards[0].Notes[0], filepath.Base(kept[0])) {
			t.Fatalf("the undone checkpoint is in %v: %+v", kept, r)
		}
		a.want(watch.Rewritten, lossy.Prefix(24).Add(9, 3, "d"), nil) // the new origin is watched meanwhile
		a.check(os.Remove(kept[0]))
		a.want(watch.Consistent, lossy, lossy)
	})
}

func TestWatch_ChecksAPlayersCheckpoint(t *testing.T) {
	watching(t, func(t *testing.T, a auditor, j *memjournal.Journal) {
		a.write("round.checkpoint", a.voter(t.Context(), "eu", j.Prefix(10), nil).GetCheckpoint()+"\n")
		a.want(watch.Consistent, j, j)
		a.write("round.checkpoint", a.voter(t.Context(), "eu", j.Prefix(9).Add(1, 1, "b"), nil).GetCheckpoint())
		a.want(watch.Rewritten, j, j)
	})
}

func TestWatch_KeepsTheAuditorsDecisions(t *testing.T) {
	watching(t, func(t *testing.T, a auditor, j *memjournal.Journal) {
		keys := strings.Replace(a.read(watch.KeysFile), "c/us", "# stolen: c/us", 1)
		a.write(watch.KeysFile, keys)
		if r := a.want(watch.Consistent, j, j); !slices.Equal(r.Shards[0].Signers, []string{"c/eu"}) || a.read(watch.KeysFile) != keys {
			t.Errorf("a distrusted key is used again: %+v", r)
		}
		a.write("shard-1.checkpoint", strings.Replace(a.read("shard-1.checkpoint"), "21", "20", 1))
		if _, err := a.run(j, j); err == nil || !strings.Contains(err.Error(), "shard-1.checkpoint") {
			t.Errorf("a corrupt checkpoint: %v", err)
		}
	})
}

func refuseUpTo(lastSeq uint64, code string, nodes ...string) func(string, uint64) string {
	return func(node string, oldSize uint64) string {
		if oldSize <= lastSeq && slices.Contains(nodes, node) {
			return code
		}
		return ""
	}
}

func TestWatch_ContinuesBesideAnUnreadableCheckpoint(t *testing.T) {
	for _, code := range []string{"pruned", "history_missing", "archived"} {
		watching(t, func(t *testing.T, a auditor, j *memjournal.Journal) {
			a.write("complaint.checkpoint", a.voter(t.Context(), "eu", j.Prefix(6), nil).GetCheckpoint())
			a.refuse = refuseUpTo(8, code, "eu")
			a.want(watch.Consistent, j, j)
			a.refuse = refuseUpTo(8, code, "eu", "us")
			r := a.want(watch.Unproved, j.Add(9, 1, "a"), j).Shards[0]
			if len(r.Notes) != 1 || !strings.Contains(r.Notes[0], "complaint.checkpoint") || len(r.Signers) != 2 {
				t.Errorf("%s: got %+v", code, r)
			}
			a.want(watch.Rewritten, j.Prefix(25).Add(9, 1, "b"), nil)
		})
	}
}

func TestWatch_ResumesAfterAPauseAcrossPruning(t *testing.T) {
	watching(t, func(t *testing.T, a auditor, j *memjournal.Journal) {
		before := a.read("shard-1.checkpoint")
		a.refuse = refuseUpTo(24, "pruned", "eu", "us")
		r := a.want(watch.Unproved, j.Add(9, 1, "a"), j)
		kept := a.files("shard-1-epoch-1-*.checkpoint")
		if len(kept) != 1 || a.read(filepath.Base(kept[0])) != before || !strings.Contains(r.Shards[0].Notes[0], filepath.Base(kept[0])) {
			t.Fatalf("the pruned checkpoint is in %v: %+v", kept, r)
		}
		a.want(watch.Unproved, j, j)
		a.check(os.Remove(kept[0]))
		a.want(watch.Rewritten, j.Prefix(25).Add(9, 1, "b"), nil)
		a.want(watch.Consistent, j, j)
	})
}

// One voter calls the forged checkpoint pruned, and the other poses as lagging to vouch for it.
func TestWatch_LaggingVoterProvesNothing(t *testing.T) {
	watching(t, func(t *testing.T, a auditor, j *memjournal.Journal) {
		fork := j.Prefix(5).Add(1, 1, "b")
		a.write("complaint.checkpoint", a.voter(t.Context(), "eu", fork, nil).GetCheckpoint())
		a.refuse = refuseUpTo(8, "pruned", "eu")
		a.want(watch.Unproved, j, fork)
	})
}

func TestWatch_ChecksManyCheckpoints(t *testing.T) {
	watching(t, func(t *testing.T, a auditor, j *memjournal.Journal) {
		for size := 1; size <= 20; size++ {
			a.write(fmt.Sprintf("complaint-%02d.checkpoint", size), a.voter(t.Context(), "eu", j.Prefix(size), nil).GetCheckpoint())
		}
		a.want(watch.Consistent, j, j)
		a.write("complaint-20.checkpoint", a.voter(t.Context(), "eu", j.Prefix(19).Add(1, 1, "b"), nil).GetCheckpoint())
		a.want(watch.Rewritten, j, j)
	})
}

func TestWatch_ReadsFilesSavedOnWindows(t *testing.T) {
	watching(t, func(_ *testing.T, a auditor, j *memjournal.Journal) {
		for _, name := range []string{watch.KeysFile, "shard-1.checkpoint"} {
			a.write(name, "\ufeff"+strings.ReplaceAll(a.read(name), "\n", "\r\n"))
		}
		a.want(watch.Consistent, j, j)
	})
}
