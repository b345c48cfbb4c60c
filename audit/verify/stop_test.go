package verify

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"
)

func TestStop_SavesWhatWasVerified(t *testing.T) {
	w := newWorld(t)
	for w.head() < pageEntries+10 {
		w.deposit(fmt.Sprint("deposit-", w.head()), 1)
	}
	stop := make(chan struct{})
	close(stop)
	path := filepath.Join(t.TempDir(), "checkpoint")

	for _, name := range nodeNames {
		node := w.copies[name]
		honest := node.records
		node.records = slices.Clone(honest)
		node.records[pageEntries-1].Input = honest[pageEntries-2].Input
		if r := w.run(Config{Checkpoint: path, Stop: stop}); len(r.Found) == 0 || r.CheckpointSaved {
			t.Fatalf("with a changed record on node %s: %+v", name, r)
		}
		node.records = honest
	}

	r := w.run(Config{Checkpoint: path, Stop: stop})
	if r.OK || !r.Interrupted || !r.Partial || len(r.Found) > 0 {
		t.Fatalf("the verdict of the stopped run: %+v", r)
	}
	if !r.CheckpointSaved || r.Coverage[0].ToSeq != pageEntries || r.Shards[0].Replicas != len(nodeNames) {
		t.Fatalf("the stopped run: %+v", r)
	}
	r = w.run(Config{Checkpoint: path})
	if c := r.Coverage[0]; !r.OK || c.CheckpointSeq != pageEntries || c.ToSeq != w.head() {
		t.Errorf("the next run: %+v", r)
	}
}

// Each node prunes by itself, so the replicas' journals can begin at different records.
func TestStop_ComparesReplicasThatBeginElsewhere(t *testing.T) {
	w := newWorld(t)
	forked := newWorld(t)
	for w.head() < 2*pageEntries+10 {
		w.deposit(fmt.Sprint("deposit-", w.head()), 1)
		forked.deposit(fmt.Sprint("other-", forked.head()), 1)
	}
	forked.prune(2)
	w.copies["us"] = forked.copies["us"]
	stop := make(chan struct{})
	close(stop)

	r := w.run(Config{Checkpoint: filepath.Join(t.TempDir(), "checkpoint"), Stop: stop})
	if r.Shards[0].HashEqual || r.CheckpointSaved {
		t.Errorf("a replica has another history: %+v, checkpoint saved: %t", r.Shards, r.CheckpointSaved)
	}
}
