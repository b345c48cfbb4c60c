package monitor

import (
	"testing"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// TestUnready: a replica that came back and has its whole log to apply is not ready, though
// it does not know yet how much of it is committed.
func TestUnready(t *testing.T) {
	founded := wallet.Head{Epoch: 1}
	for name, tc := range map[string]struct {
		status consensus.Status
		ready  bool
	}{
		"serves":          {consensus.Status{Leader: "a", Head: founded, LastIndex: 60_010, CommitIndex: 60_005, AppliedIndex: 60_000}, true},
		"no leader":       {consensus.Status{Head: founded}, false},
		"not founded":     {consensus.Status{Leader: "a"}, false},
		"behind":          {consensus.Status{Leader: "a", Head: founded, LastIndex: 60_000, CommitIndex: 60_000, AppliedIndex: 100}, false},
		"came back":       {consensus.Status{Leader: "a", Head: founded, LastIndex: 60_000}, false},
		"has a short log": {consensus.Status{Leader: "a", Head: founded, LastIndex: 40}, true},
	} {
		if err := checkReplica(tc.status); (err == nil) != tc.ready {
			t.Errorf("%s: %v", name, err)
		}
	}
}
