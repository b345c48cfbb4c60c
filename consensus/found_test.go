package consensus

import (
	"testing"

	"github.com/hashicorp/raft"
)

// A replica may have died between its first term and the founding entry, and founds the
// group again. One of a later term had a log: it must not pass for a new one.
func TestFound_OnlyInTheFirstTerm(t *testing.T) {
	for term, founds := range map[uint64]bool{0: true, 1: true, 2: false, 7: false} {
		store := raft.NewInmemStore()
		if term > 0 {
			if err := store.SetUint64([]byte(keyCurrentTerm), term); err != nil {
				t.Fatal(err)
			}
		}
		cfg := Config{Node: "a", Voters: []string{"a", "b", "c"}, Logs: store, Stable: store, Snapshots: raft.NewInmemSnapshotStore()}
		rc := raft.DefaultConfig()
		rc.LocalID = "a"
		err := bootstrapRaft(rc, &cfg)
		last, lerr := store.LastIndex()
		if lerr != nil || (err == nil) != founds || (last == 1) != founds {
			t.Errorf("in term %d: %v, the log ends at %d, %v", term, err, last, lerr)
		}
	}
}
