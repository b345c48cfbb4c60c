package wallet_test

import (
	"errors"
	"reflect"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func nextEpoch() *wallet.NewEpoch { return &wallet.NewEpoch{Cluster: "c2", Epoch: 2} }

// TestNewEpoch_SeedsDieRoundsAreHeld: what was drawn before a restore is never
// drawn on, and no money is stuck.
func TestNewEpoch_SeedsDieRoundsAreHeld(t *testing.T) {
	w := packedWorld(t)
	before := w.s.Head()
	r := w.one(nextEpoch())
	h := w.s.Head()
	if h.Cluster != "c2" || h.Epoch != 2 || r.Epoch != 2 || h.Seq != before.Seq+1 || h.OpenRounds != before.OpenRounds || h.Wallets != before.Wallets {
		t.Fatalf("after a new epoch: %+v, before %+v; %+v", h, before, r)
	}
	seam := w.records[len(w.records)-1]
	if seam.Epoch != 2 || seam.Prev != before.Hash || r.Commitment != wallet.Origin("c2", 3, 2) {
		t.Errorf("the seam is %+v", seam)
	}
	if again := w.one(nextEpoch()); !again.Repeat || w.s.Head() != h {
		t.Errorf("the same epoch again: %+v", again)
	}
	b, c := walletID(2), walletID(3)
	for _, id := range []wallet.ID{b, c} {
		ses := w.view(id).Sessions[0]
		if !ses.Round.Frozen || w.view(id).HeldMinor == 0 {
			t.Errorf("the round of %s is not held: %+v", id, w.view(id))
		}
		_, _, err := w.s.PreparePlay(further(id, ses.Session, ses.NextStep))
		sessionEnded(t, err, wallet.CodeUnknownSession)
		closing, _, err := w.s.PrepareClose(id, ses.Session)
		sessionEnded(t, err, wallet.CodeSessionExpired)
		if closing.Sealed != nil {
			t.Error("a dead seed was given out")
		}
	}
	w.s = restored(t, w.s)
	// The first person's word of before counts; the round of b needs two.
	w.must(resolve(c, 1, "bob", wallet.PayWinSoFar), resolve(b, 1, "ann", wallet.Refund), resolve(b, 1, "bob", wallet.Refund))
	for _, id := range []wallet.ID{b, c} {
		v := w.view(id)
		if v.HeldMinor != 0 || len(v.Sessions) != 0 {
			t.Errorf("resolved: %+v", v)
		}
		if r := w.one(resolve(id, 1, "bob", map[wallet.ID]wallet.Resolution{b: wallet.Refund, c: wallet.PayWinSoFar}[id])); !r.Recall {
			t.Errorf("a retry of the resolution: %+v", r)
		}
	}
	if v := w.view(b); v.BalanceMinor != 1000 {
		t.Errorf("a refund leaves %d", v.BalanceMinor)
	}
	restored(t, w.s)
}

func sessionEnded(t *testing.T, err error, code wallet.Code) {
	t.Helper()
	var refusal *wallet.Refusal
	if !errors.As(err, &refusal) || refusal.Code != code {
		t.Errorf("a dead session answers %v, want %s", err, code)
	}
}

// TestNewEpoch_OldKeysAreDecided: what was acknowledged before is looked up, in
// the same journal, and never executed again.
func TestNewEpoch_OldKeysAreDecided(t *testing.T) {
	w := packedWorld(t)
	a, b := walletID(1), walletID(2)
	first := w.one(deposit(a, "paid once", 77))
	step := w.one(w.play(further(b, 1, 2), outcome{win: 1, next: 1, state: []byte{7}}))
	balance := w.view(a).BalanceMinor
	w.must(nextEpoch())
	for range 2 {
		r := w.one(deposit(a, "paid once", 77))
		if !r.Recall || r.Seq != first.Seq || recalled(w, r).Epoch != 1 || w.view(a).BalanceMinor != balance {
			t.Errorf("a deposit of the old epoch again: %+v, balance %d, was %d", r, w.view(a).BalanceMinor, balance)
		}
		w.refused(wallet.NotApplied, wallet.CodeReversed, deposit(a, "never4", 5))
		if r := w.one(w.play(further(b, 1, 2), outcome{})); !r.Recall || r.Seq != step.Seq {
			t.Errorf("the last step of a dead session: %+v", r)
		}
		w.s = restored(t, w.s)
	}
	// A step of the old epoch that was on its way is never executed.
	late := &wallet.Play{PlayRequest: further(b, 1, 3), Basis: wallet.Basis{Epoch: 1, Round: 1, Nonce: 3}, Closed: true}
	w.refused(wallet.NotApplied, wallet.CodeUnknownSession, late)
	// A session sealed for the old epoch is stale; one of the new goes on, beside
	// the held round of the same game.
	stale := w.sessionOp(b, "fresh", "spins")
	stale.Epoch = 1
	w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, stale)
	stale.Epoch = 2
	ses := w.one(stale).Session
	if r := w.one(w.play(spin(b, ses, 1, 10), outcome{win: 2})); r.Epoch != 2 || r.Round != 2 {
		t.Errorf("a round of the new epoch: %+v", r)
	}
	if n := len(w.view(b).Sessions); n != 2 {
		t.Errorf("%d sessions, want the dead and the new one", n)
	}
	w.must(closing(b, ses))
}

// TestNewEpoch_RaisesVersion: the seam is the first operation of the new cluster
// also where the old one followed an older version, and what it leaves is what
// raising the version first would have.
func TestNewEpoch_RaisesVersion(t *testing.T) {
	old, risen := newWorld(t), newWorld(t)
	for _, w := range []*world{old, risen} {
		w.must(&wallet.Activate{Version: 2})
		fill(w, 1)
	}
	before := old.s.Head()
	risen.must(&wallet.Activate{Version: 3}, nextEpoch())
	old.must(nextEpoch())
	seam := old.records[len(old.records)-1]
	if h := old.s.Head(); h.Version != 3 || seam.Epoch != 2 || seam.Seq != before.Seq+1 || seam.Prev != before.Hash {
		t.Errorf("after a new epoch: %+v, the seam is %+v", h, seam)
	}
	for _, id := range []wallet.ID{walletID(1), walletID(2), walletID(3)} {
		if got, want := old.view(id), risen.view(id); !reflect.DeepEqual(got, want) {
			t.Errorf("wallet %s: %+v, want %+v", id, got, want)
		}
	}
	if r := old.one(deposit(walletID(1), "in1", 50)); !r.Recall {
		t.Errorf("a deposit of the old epoch again: %+v", r)
	}
	restored(t, old.s)
}

func TestNewEpoch_Refused(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 3})
	for _, op := range []*wallet.NewEpoch{
		{Cluster: "c1", Epoch: 2}, {Cluster: "c2", Epoch: 1}, {Cluster: "c2"}, {Epoch: 2}, {Cluster: long(65), Epoch: 2},
	} {
		w.refused(wallet.NotApplied, wallet.CodeInvalid, op)
	}
	w.must(nextEpoch(), &wallet.NewEpoch{Cluster: "c4", Epoch: 9})
	w.refused(wallet.NotApplied, wallet.CodeInvalid, nextEpoch())
	// Time stands until the new cluster's voters agreed on it.
	now := w.s.Head().TimeMS
	w.nowMS, w.sinceMS = w.nowMS+60_000, 60_000
	w.open(1, 5)
	if w.s.Head().TimeMS != now {
		t.Error("a stamp of the new epoch counted from an agreement of the old")
	}
	w.must(&wallet.Clock{ReadingsMS: []int64{w.nowMS}})
	if w.s.Head().TimeMS != w.nowMS || !slices.Equal(w.s.Checkpoints(), nil) {
		t.Errorf("time is %d, want %d", w.s.Head().TimeMS, w.nowMS)
	}
}
