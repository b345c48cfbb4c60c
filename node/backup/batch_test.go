package backup

import (
	"context"
	"iter"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/objectstore"
)

// changing calls change before each listing of a directory.
type changing struct {
	objectstore.Store

	dir    string
	change func()
}

func (s changing) List(ctx context.Context, prefix, after string) iter.Seq2[objectstore.Object, error] {
	if prefix == s.dir {
		s.change()
	}
	return s.Store.List(ctx, prefix, after)
}

func TestChain_FollowsEntriesOutOfADeletedBatch(t *testing.T) {
	ctx, f := t.Context(), newFixture(t)
	part, err := f.NewPart(Manifest{First: 41, Position: positionAt(50)}, func(index uint64, l *raft.Log) error {
		*l = raft.Log{Index: index}
		return nil
	})
	must(t, err)
	must(t, f.PutBatch(ctx, 50, []Part{part}))
	f.cfg.Node = "a"
	must(t, f.PutHeads(ctx, Heads{0: {Serial: 1, Position: positionAt(50), Snapshot: &f.snapshot, Batched: Batched{First: 41, OldestMS: 50, NewestMS: 50}}}))
	f.read.Store = changing{f.Store, f.batchDirectory(), func() {
		f.putEntries(41, 60)
		must(t, f.PutHeads(ctx, Heads{0: {Serial: 2, Position: positionAt(60), Snapshot: &f.snapshot}}))
		must(t, f.PruneBatches(ctx, 60, Latest))
	}}
	f.wantReplay(Latest, 60, nil)
}
