package wallet_test

import (
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// samplesAreaEpoch is a profile with the part that version 11 added.
func samplesAreaEpoch() []wallet.Op {
	profile := samplesV10()[0].(*wallet.Operator)
	profile.Settings.SeamlessEpoch = 2
	return []wallet.Op{profile}
}

func TestNewEpoch_OfAnArea(t *testing.T) {
	w, id := seamlessWalletAt(t, 10)
	sameCluster := &wallet.NewEpoch{Cluster: "c1", Epoch: 2}
	w.must(w.play(w.bet(1, spin(id, 1, 1, 100)), outcome{win: 500}))
	w.refused(wallet.NotApplied, wallet.CodeInvalid, sameCluster)
	generation := w.view(id).Tokens
	w.must(&wallet.Activate{Version: 11}, sameCluster)
	w.s = restored(t, w.s)
	if v := w.view(id); w.s.AreaEpoch() != 2 || w.s.JackpotReport().Epoch != 2 || len(v.Sessions) != 0 || v.Tokens < generation+1_000_000 {
		t.Errorf("in the area's epoch %d, the wallet is %+v", w.s.AreaEpoch(), v)
	}

	// Only a profile that names the epoch resumes the outbox.
	w.must(seamlessProfile(2, "c1"))
	w.wantOutbox(id, "1 win 500 held")
	resumed := seamlessProfile(3, "c1")
	resumed.Settings.SeamlessEpoch = 2
	w.must(resumed)
	w.s = restored(t, w.s)
	w.wantOutbox(id, "1 win 500 pending")
	w.must(&wallet.NewEpoch{Cluster: "c1", Epoch: 3})
	w.wantOutbox(id, "1 win 500 held")

	w.must(&wallet.NewEpoch{Cluster: "c2", Epoch: 4}, seamlessProfile(4, "c2"))
	if w.wantOutbox(id, "1 win 500 pending"); w.s.AreaEpoch() != 0 {
		t.Errorf("a new cluster has the area's epoch %d", w.s.AreaEpoch())
	}
}
