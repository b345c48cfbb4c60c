package wallet_test

import (
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// The cluster of epoch 1 keeps running. Epoch 2 is its test copy, which epoch 3 takes over.
func TestDeclareEpoch_RevealsOnlyStoppedClusters(t *testing.T) {
	w, _ := fundedWallet(t)
	check := func(afterMS int64, isCopy bool, want ...uint32) {
		t.Helper()
		w.s = restored(t, w.s)
		got := slices.DeleteFunc([]uint32{1, 2, 3, 4}, func(epoch uint32) bool { return !w.s.RevealsSeeds(epoch, w.nowMS+afterMS) })
		if !slices.Equal(got, want) || w.s.IsCopy() != isCopy {
			t.Errorf("epochs %v are revealed, want %v; IsCopy is %t", got, want, w.s.IsCopy())
		}
	}
	w.must(&wallet.NewEpoch{Cluster: "copy", Epoch: 2}, &wallet.DeclareEpoch{Epoch: 1, Status: wallet.EpochCopied})
	w.pass(hourMS)
	w.must(&wallet.NewEpoch{Cluster: "takeover", Epoch: 3}, &wallet.DeclareEpoch{Epoch: 2, Status: wallet.EpochTakenOver})
	check(dayMS, true) // the new cluster has not started
	w.pass(dayMS)
	check(29_999, true)
	check(30_000, true, 2)
	w.pass(30_000) // a failover does not restart the wait
	check(0, true, 2)

	for _, wrong := range []wallet.DeclareEpoch{{Epoch: 3, Status: wallet.EpochStopped}, {Epoch: 1, Status: wallet.EpochTakenOver}, {Status: wallet.EpochStopped}} {
		w.refused(wallet.NotApplied, wallet.CodeInvalid, &wrong)
	}
	stopped := &wallet.DeclareEpoch{Epoch: 2, Status: wallet.EpochStopped}
	w.must(stopped, stopped, &wallet.NewEpoch{Cluster: "undeclared", Epoch: 4})
	w.pass(dayMS)
	check(dayMS, false, 1, 2)
}
