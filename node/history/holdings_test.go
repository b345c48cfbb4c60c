package history

import (
	"errors"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/memfs"
)

// The checks before a shard move or a voter's removal compare these holdings.
func TestHoldings_PrunedHistoryIsHeldThroughItsRoots(t *testing.T) {
	j, err := journal.Open(journal.Config{Dir: "memory", FS: memfs.New(), Shard: 1, SegmentRecords: 2})
	if err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	records := make([]journal.Record, 7)
	for i := range records {
		if records[i].Seq = uint64(i + 1); i > 0 {
			records[i].Prev = records[i-1].Hash()
		}
	}
	if err := errors.Join(j.Append(records), j.Prune(journal.Boundary{Seq: 4, Hash: records[4].Prev})); err != nil {
		t.Fatal(err)
	}
	for covered, want := range map[uint64]journal.Ranges{0: {{First: 5, Last: 6}}, 4: {{First: 1, Last: 6}}} {
		s := &Service{Journal: func(uint32) *journal.Journal { return j }, Roots: func(uint32) uint64 { return covered }, KeyFiles: keyFilesOf(holdings{})}
		if h, err := s.respond(t.Context(), question{Shard: 1}); err != nil || !slices.Equal(h.held(), want) {
			t.Errorf("with the roots up to %d, the voter holds %s: %v", covered, h.held(), err)
		}
	}
}
