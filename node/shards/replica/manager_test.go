package replica

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/journal"
)

// A node dies when a fresh copy has got the journal and nothing says so yet. The next
// start opens the old copy again, and begins the same fresh one.
func TestReplaceCopy_Again(t *testing.T) {
	const shard = 3
	store, err := storage.Open(storage.Config{Dir: t.TempDir(), Cluster: "c", Node: "a"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = store.Close() }()
	c := NewManager(Config{Store: store, Log: slog.New(slog.DiscardHandler)})
	old := State{Version: stateVersion}
	journal := func(st State, add bool) uint64 {
		t.Helper()
		j, err := journal.Open(journal.Config{Dir: store.JournalDir(st.StoreID(shard)), Shard: shard})
		if err != nil {
			t.Fatal(err)
		}
		if add {
			err = j.Append([]journal.Record{{Seq: 1}})
		}
		last, _ := j.Last()
		if err := errors.Join(err, j.Close()); err != nil {
			t.Fatal(err)
		}
		return last
	}
	journal(old, true)
	for range 2 {
		next, err := c.replace(shard, old, errNoState)
		if err != nil {
			t.Fatal(err)
		}
		if last := journal(next, false); next.Copy != 1 || last != 1 {
			t.Errorf("copy %d has a journal to %d", next.Copy, last)
		}
		journal(old, false)
	}
}

// A fresh copy got a journal that holds other records than the voters'. The node ends, and
// its next start begins a copy without that journal; a copy that votes stays as it is.
func TestEnds_JournalOfAnother(t *testing.T) {
	const shard = 3
	store, err := storage.Open(storage.Config{Dir: t.TempDir(), Cluster: "c", Node: "a"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = store.Close() }()
	for _, joins := range []bool{false, true} {
		ctx, cancel := context.WithCancelCause(t.Context())
		c := NewManager(Config{Store: store, Log: slog.New(slog.DiscardHandler), Fatal: cancel})
		st := State{Version: stateVersion, Copy: 2, Joins: joins}
		if err := st.Save(store, shard); err != nil {
			t.Fatal(err)
		}
		cause := fmt.Errorf("complete the journal: %w", &journal.DivergenceError{Shard: shard, Seq: 7})
		c.fatalHandler(shard, st)(cause)
		if !errors.Is(context.Cause(ctx), cause) {
			t.Errorf("the node ends with %v", context.Cause(ctx))
		}
		want := st
		if joins {
			want = State{Version: stateVersion, Copy: 3, Renews: true, Joins: true}
		}
		if got, err := ReadState(store, shard); err != nil || got != want {
			t.Errorf("joins %v: the next start begins with %+v, %v", joins, got, err)
		}
	}
}
