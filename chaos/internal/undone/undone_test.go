package undone

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/chaos/testcasino"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
)

// Shard 2 died at second 100, and is restored up to sequence 50. It was at risk from second 94.
func losses() []Loss {
	return []Loss{NewLoss(time.Unix(100, 0), 3*time.Second, &restore.Result{Epoch: 2, Shards: []restore.ShardResult{{Shard: 2, ShardSeq: 50}}})}
}

func TestHistory_SetsAsideOnlyTheLastSecondsOfTheArea(t *testing.T) {
	for name, tc := range map[string]struct {
		change     func(*history.Record)
		kept, lost int
	}{
		"a lost write":         {func(*history.Record) {}, 0, 1},
		"a lost step":          {func(r *history.Record) { r.Kind = history.KindPlay }, 1, 1},
		"a read of lost state": {func(r *history.Record) { r.Kind = history.KindRead }, 1, 0},
		"a restored write":     {func(r *history.Record) { r.ShardSeq = 50 }, 2, 0},
		"another area":         {func(r *history.Record) { r.Shard = 1 }, 2, 0},
		"the new epoch":        {func(r *history.Record) { r.Epoch = 2 }, 2, 0},
		"an older write":       {func(r *history.Record) { r.CallNS, r.ReturnNS = 92e9, 93e9 }, 2, 0},
		"a later write":        {func(r *history.Record) { r.CallNS, r.ReturnNS = 101e9, 102e9 }, 2, 0},
	} {
		write := history.Record{Kind: history.KindDeposit, Effect: history.Applied, Wallet: "w", Shard: 2, Epoch: 1, ShardSeq: 51, CallNS: 98e9, ReturnNS: 99e9}
		refusal := history.Record{Kind: history.KindWithdraw, Effect: history.NotApplied, Wallet: "w", CallNS: 99e9, ReturnNS: 99e9}
		tc.change(&write)
		if kept, lost := History(losses(), []history.Record{write, refusal}); len(kept) != tc.kept || len(lost) != tc.lost {
			t.Errorf("%s: %d records are kept and %d lost, want %d and %d", name, len(kept), len(lost), tc.kept, tc.lost)
		}
	}
}

func TestSetAside_LeavesOtherDifferences(t *testing.T) {
	for _, tc := range []struct {
		player      string
		second      int64
		differences int
	}{{"inside", 99, 0}, {"inside", 93, 1}, {"inside", 200, 1}, {"outside", 99, 1}} {
		ledger := &testcasino.Ledger{Rounds: map[string]sandbox.Round{}}
		bet := sandbox.Entry{Type: pam.TypeWithdraw, RoundID: "r", Player: tc.player, AmountMinor: 100, Time: time.Unix(tc.second, 0)}
		entries := SetAside(losses(), ledger, []sandbox.Entry{bet}, map[string]uint32{"inside": 2, "outside": 1})
		if got := ledger.Compare(entries).Differences; len(got) != tc.differences {
			t.Errorf("%+v: a bet that the ledger lacks gives %q", tc, got)
		}
	}
}
