package wallet_test

import (
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// commitOp seals the seed of a wallet's next session; variant tells seeds of one
// session apart.
func commitOp(id wallet.ID, session uint64, epoch uint32, variant byte) *wallet.CommitSeed {
	seed := seedOf(id, session)
	seed[31] ^= variant
	return &wallet.CommitSeed{Wallet: id, Session: session, Epoch: epoch, Commitment: wallet.SeedCommitment(seed), Sealed: []byte{variant, 2}, KeyID: "k1"}
}

// opening takes a committed seed.
func opening(c *wallet.CommitSeed) *wallet.OpenSession {
	return &wallet.OpenSession{
		Wallet: c.Wallet, Key: "k", Game: "lines", ClientSeed: "luck", Session: c.Session, Epoch: c.Epoch,
		Commitment: c.Commitment, Sealed: c.Sealed, KeyID: c.KeyID, Algorithm: 1,
	}
}

// TestCommitSeed: once a seed is committed the next session takes that one, however
// often a leader tries others, before and after it knows the player's seed.
func TestCommitSeed(t *testing.T) {
	w := newWorld(t)
	id := w.open(1, 1000)
	w.refused(wallet.NotAppliedRetryable, wallet.CodeUnsupportedVersion, commitOp(id, 1, 1, 0))
	w.must(&wallet.Activate{Version: 5})
	first := commitOp(id, 1, 1, 0)
	if res := w.one(first); res.View == nil || res.View.NextCommitment != first.Commitment || res.Commitment != first.Commitment {
		t.Fatalf("committing shows %+v", res)
	}
	w.pass(1000)
	seq := w.s.Head().Seq
	for variant := range byte(4) {
		if res := w.one(commitOp(id, 1, 1, variant)); res.View == nil || res.View.NextCommitment != first.Commitment || w.s.Head().Seq != seq {
			t.Fatalf("committing again shows %+v", res)
		}
		if variant > 0 {
			w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, opening(commitOp(id, 1, 1, variant)))
		}
	}
	w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, w.sessionOp(id, "k", "lines"))
	s := restored(t, w.s)
	if v, _ := s.View(id); v.NextCommitment != first.Commitment {
		t.Errorf("a snapshot forgets it: %+v", v)
	}
	opened := w.one(opening(first))
	if opened.Commitment != first.Commitment || !w.view(id).NextCommitment.IsZero() {
		t.Errorf("the session opens as %+v, the wallet shows %+v", opened, w.view(id))
	}
	// Its key answers; for another opening the seed is used up.
	if again := w.one(opening(first)); !again.Repeat || again.Seq != opened.Seq {
		t.Errorf("the repeat answers %+v", again)
	}
	w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, commitOp(id, 1, 1, 0))
	w.one(commitOp(id, 2, 1, 0))
}

// TestCommitSeed_Ends: a seed that nobody used gives way to another after a day, and
// dies with its epoch.
func TestCommitSeed_Ends(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 5})
	id := w.open(1, 1000)
	first, second := commitOp(id, 1, 1, 0), commitOp(id, 1, 1, 1)
	w.one(first)
	w.pass(24*3600_000 - 1000)
	w.one(second)
	if got := w.view(id).NextCommitment; got != first.Commitment {
		t.Errorf("within a day %s took the place of %s", got, first.Commitment)
	}
	w.pass(2000)
	w.one(second)
	if got := w.view(id).NextCommitment; got != second.Commitment {
		t.Errorf("after a day it is still %s", got)
	}
	w.must(&wallet.NewEpoch{Cluster: "c2", Epoch: 2})
	if got := w.view(id).NextCommitment; !got.IsZero() {
		t.Errorf("the next epoch shows %s", got)
	}
	w.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, opening(second))
	third := commitOp(id, 1, 2, 0)
	w.one(third)
	w.one(opening(third))
}

func TestOpenSession_PointsToItsSeed(t *testing.T) {
	w := newWorld(t)
	old, upgraded, committed, drawn := w.open(1, 1000), w.open(2, 1000), w.open(3, 1000), w.open(4, 1000)
	w.must(&wallet.Activate{Version: 6}, commitOp(old, 1, 1, 0), commitOp(upgraded, 1, 1, 0))
	if res := w.one(opening(commitOp(old, 1, 1, 0))); res.SeedSeq != 0 {
		t.Errorf("a session of version 6 points to %d", res.SeedSeq)
	}
	w.must(&wallet.Activate{Version: 7})
	if res := w.one(opening(commitOp(upgraded, 1, 1, 0))); res.SeedSeq != 0 {
		t.Errorf("a session with a commitment of version 6 points to %d", res.SeedSeq)
	}
	commitSeq := w.one(commitOp(committed, 1, 1, 0)).Seq
	if res := w.one(opening(commitOp(drawn, 1, 1, 0))); res.SeedSeq != res.Seq {
		t.Errorf("a session without a commitment points to %d, want its own sequence %d", res.SeedSeq, res.Seq)
	}
	entry := wallet.Entry{Version: 7, Ops: []wallet.Op{opening(commitOp(committed, 1, 1, 0))}}
	out, err := restored(t, w.s).Apply(entry.Encode())
	if err != nil {
		t.Fatal(err)
	}
	if res, err := wallet.DecodeResult(out.Records[0].Result); err != nil || res.SeedSeq != commitSeq {
		t.Errorf("after a snapshot, the record is %+v, %v; want it to point to %d", res, err, commitSeq)
	}
}
