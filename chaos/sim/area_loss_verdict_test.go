package sim

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/internal/undone"
)

func TestJudgeLosses_FindsFailuresElsewhere(t *testing.T) {
	for name, tc := range map[string]struct {
		call       history.Record
		lastEpoch  uint32
		violations int
	}{
		"a failure in the lost area": {history.Record{Wallet: "inside", Effect: history.Unknown}, 2, 0},
		"an ordinary refusal":        {history.Record{Wallet: "outside", Effect: history.NotApplied, Code: "insufficient_funds"}, 2, 0},
		"a timeout elsewhere":        {history.Record{Wallet: "outside", Effect: history.Unknown}, 2, 1},
		"a revocation elsewhere":     {history.Record{Wallet: "outside", Effect: history.NotApplied, Code: codeRevoked}, 2, 1},
		"a player who stays away":    {history.Record{Wallet: "outside", Effect: history.Applied}, 1, 1},
	} {
		tc.call.CallNS = 15e9
		r := Result{Faults: []Injected{{At: time.Unix(10, 0), Healed: time.Unix(20, 0), loss: &undone.Loss{Epoch: 2, LastSeqs: map[uint32]uint64{2: 9}}}}}
		r.judgeLosses(&workload{calls: []history.Record{tc.call}, seats: []load.Seat{{Wallet: "inside"}}}, []history.Record{
			{Wallet: "outside", Shard: 1}, {Wallet: "inside", Shard: 2, Kind: history.KindPlay, Epoch: tc.lastEpoch},
		})
		if len(r.Violations) != tc.violations {
			t.Errorf("%s: %q", name, r.Violations)
		}
	}
}
