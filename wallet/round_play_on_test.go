package wallet_test

import (
	"errors"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// playOn is a step of a wallet's first round that the declared strategy takes because ann asked for it.
func (w *world) playOn(id wallet.ID, o outcome) *wallet.Play {
	w.t.Helper()
	req, _, repeat, err := w.s.PreparePlayOn(wallet.Ref{Wallet: id, Number: 1}, "ann")
	if repeat != nil || err != nil {
		w.t.Fatalf("the round does not go on: %+v, %v", repeat, err)
	}
	req.Action = 0
	return w.play(req, o)
}

// TestPlayOn: the strategy plays a round on that its player left, and nobody can choose by
// when a step is repeated, or by who takes the next one.
func TestPlayOn(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 5})
	w.pass(dayMS)
	id := w.walkAway(1)
	w.pass(30*dayMS - 1)
	early := further(id, 1, 2)
	early.Person = "ann"
	w.refused(wallet.NotApplied, wallet.CodeRoundNotFrozen, w.play(early, outcome{}))
	w.pass(1)

	step := w.playOn(id, outcome{win: 5, next: 3, state: []byte{1}})
	late := w.play(further(id, 1, 2), outcome{win: 400}) // evaluated on the same state
	first := w.one(step)
	if again := w.one(step); !again.Repeat || again.Seq != first.Seq {
		t.Errorf("a copy of the step is answered with %+v, the step with %+v", again, first)
	}
	// The player is back: what was played is played, and what is left is his again.
	if res := w.one(late); !res.Repeat || res.Seq != first.Seq {
		t.Errorf("his own copy of the step comes to %+v, the step came to %+v", res, first)
	}
	other := further(id, 1, 2)
	other.Choice = 1
	w.refused(wallet.NotApplied, wallet.CodeKeyReused, w.play(other, outcome{win: 400}))
	stale := w.playOn(id, outcome{win: 9})
	w.must(w.play(further(id, 1, 3), outcome{win: 1, next: 1, state: []byte{2}}))
	if res := w.one(stale); !res.Repeat || res.WinMinor == 9 {
		t.Errorf("a step that the player took first comes to %+v", res)
	}

	last := w.one(w.playOn(id, outcome{win: 2}))
	if last.RoundOpen || last.BalanceMinor != 90+4+5+1+2 || last.HeldMinor != 0 {
		t.Errorf("the round ends with %+v", last)
	}
	w.s = restored(t, w.s)
	for _, person := range []string{"ann", "ben"} {
		_, _, res, err := w.s.PreparePlayOn(wallet.Ref{Wallet: id, Number: 1}, person)
		if err != nil || res == nil || res.Seq != last.Seq {
			t.Errorf("%s asks again and is told %+v, %v", person, res, err)
		}
	}
	w.refused(wallet.NotApplied, wallet.CodeUnknownRound, resolve(id, 1, "ann", wallet.Refund))
	begins := spin(id, 1, 5, 10)
	begins.Person = "ann"
	w.refused(wallet.NotApplied, wallet.CodeUnknownRound, w.play(begins, outcome{}))
}

// TestPlayOn_Blocked: a block ends the player's part at once; a module that failed has none.
func TestPlayOn_Blocked(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 5})
	id := w.walkAway(1)
	w.must(blockOrder(id, "b", wallet.BlockedPlay))
	w.refused(wallet.NotApplied, wallet.CodePlayerBlocked, w.play(further(id, 1, 2), outcome{}))
	step := w.playOn(id, outcome{win: 5, next: 1, state: []byte{1}})
	nobody := *step
	nobody.Person = long(65)
	w.refused(wallet.NotApplied, wallet.CodeInvalid, &nobody)
	w.must(step)
	req := further(id, 1, 3)
	req.Person = "ann"
	if res := w.one(w.incident(req)); !res.RoundOpen || !w.view(id).Sessions[0].Round.Frozen {
		t.Errorf("the module fails and %+v comes of it", res)
	}
	var refused *wallet.Refusal
	if _, _, _, err := w.s.PreparePlayOn(wallet.Ref{Wallet: id, Number: 1}, "ann"); !errors.As(err, &refused) || refused.Code != wallet.CodeRoundFrozen {
		t.Errorf("the frozen round goes on: %v", err)
	}
	req.Step = 4
	w.refused(wallet.NotApplied, wallet.CodeRoundFrozen, w.play(req, outcome{}))
	w.must(resolve(id, 1, "ann", wallet.PayWinSoFar), resolve(id, 1, "ben", wallet.PayWinSoFar))
	if v := w.view(id); v.BalanceMinor != 99 || v.HeldMinor != 0 {
		t.Errorf("after the resolution: %+v", v)
	}
}
