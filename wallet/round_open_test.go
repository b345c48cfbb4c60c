package wallet_test

import (
	"errors"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// walkAway opens a round of a wallet, which costs 10 and has won 4, and leaves it open.
func (w *world) walkAway(n byte) wallet.ID {
	w.t.Helper()
	id := w.open(n, 100)
	ses := w.session(id, "s", "lines")
	w.must(w.play(spin(id, ses, 1, 10), outcome{win: 4, next: 1, state: []byte("s")}))
	return id
}

// TestResolve_Abandoned: money that a player left in a round has an end by two persons, and
// the second one decides on what the first one saw.
func TestResolve_Abandoned(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 5})
	w.pass(dayMS)
	id := w.walkAway(1)
	w.pass(30*dayMS - 1)
	w.refused(wallet.NotApplied, wallet.CodeRoundNotFrozen, resolve(id, 1, "ann", wallet.PayWinSoFar))
	w.pass(1)

	w.must(resolve(id, 1, "ann", wallet.PayWinSoFar))
	w.refused(wallet.NotApplied, wallet.CodeRoundFrozen, w.play(further(id, 1, 2), outcome{win: 5}))
	r := w.one(resolve(id, 1, "bob", wallet.PayWinSoFar))
	if !r.Resolved || r.BalanceMinor != 94 || r.HeldMinor != 0 {
		t.Errorf("resolved %+v, want a balance of 94 and nothing held", r)
	}
	restored(t, w.s)
}

// TestResolve_AbandonedInVersion4 holds what was decided before: only a frozen round ends so.
func TestResolve_AbandonedInVersion4(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 4})
	id := w.walkAway(1)
	w.pass(400 * dayMS)
	w.refused(wallet.NotApplied, wallet.CodeRoundNotFrozen, resolve(id, 1, "ann", wallet.Refund))
}

func TestFrozen_OpenRounds(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 5})
	w.pass(dayMS)
	// The oldest round is not the first wallet's.
	_, middle := w.walkAway(3), w.walkAway(2)
	w.pass(20 * dayMS)
	young := w.walkAway(1)
	w.open(4, 100)
	w.pass(10 * dayMS)
	w.must(resolve(middle, 1, "ann", wallet.Refund))

	f := w.s.Freeze()
	defer f.Release()
	list := func(operator string, minAgeMS int64, limit int) ([]wallet.OpenRound, int) {
		t.Helper()
		rounds, total, err := f.OpenRounds(operator, minAgeMS, limit)
		if err != nil {
			t.Fatal(err)
		}
		return rounds, total
	}
	rounds, total := list(operator, 0, 10)
	if total != 3 || len(rounds) != 3 || rounds[2].Wallet != young || rounds[2].Abandoned {
		t.Fatalf("%d rounds: %+v", total, rounds)
	}
	for _, r := range rounds[:2] {
		if r.Abandoned == r.Frozen || r.HeldMinor != 14 || r.StakeMinor != 10 || r.WinMinor != 4 || r.Round != 1 || r.Game != "lines" {
			t.Errorf("an old round is %+v", r)
		}
		if r.Frozen != (r.Wallet == middle) || r.Frozen != (r.Approver == "ann") {
			t.Errorf("ann spoke about the round of %s only: %+v", middle, r)
		}
	}
	if rounds, total = list(operator, 30*dayMS, 1); total != 2 || len(rounds) != 1 || rounds[0].Wallet == young {
		t.Errorf("the oldest of %d is %+v", total, rounds)
	}
	if rounds, total = list("another", 0, 10); total != 0 || len(rounds) != 0 {
		t.Errorf("another operator sees %+v", rounds)
	}

	f.Release()
	if _, _, err := f.OpenRounds(operator, 0, 10); !errors.Is(err, wallet.ErrReleased) {
		t.Errorf("after its release: %v", err)
	}
}
