package wallet_test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// inBonus returns a wallet that was funded with 10,000 and whose first round is open.
func inBonus(t *testing.T, version uint8, costMinor, wonMinor int64) (*world, wallet.ID) {
	t.Helper()
	w := newWorld(t)
	w.pass(hourMS)
	w.must(&wallet.Activate{Version: version})
	id := w.open(1, 10_000)
	w.must(w.play(spin(id, w.session(id, "k", "lines"), 1, costMinor), outcome{win: wonMinor, next: 1, state: []byte{1}}))
	return w, id
}

func (w *world) setTerm(termMS int64) {
	w.must(&wallet.Operator{Operator: operator, Settings: &wallet.OperatorSettings{Revision: 1, AbandonedAfterMS: termMS}})
}

func TestResolve_SoundRoundGetsTheGreaterAmount(t *testing.T) {
	for name, door := range map[string]func(*world, wallet.ID){
		"block":   func(w *world, id wallet.ID) { w.must(blockOrder(id, "b", wallet.BlockedPlay)) },
		"30 days": func(w *world, _ wallet.ID) { w.pass(30 * dayMS) },
		"term":    func(w *world, _ wallet.ID) { w.setTerm(dayMS); w.pass(dayMS) },
		"freeze": func(w *world, id wallet.ID) {
			w.pass(dayMS)
			w.must(because("stuck", resolve(id, 1, "eve", wallet.Freeze)))
		},
		"another player's incident": func(w *world, id wallet.ID) {
			other := w.open(2, 100)
			w.must(w.incident(spin(other, w.session(other, "k", "lines"), 1, 10)), blockOrder(id, "b", wallet.BlockedPlay))
		},
	} {
		for _, tc := range []struct {
			cost, won       int64
			lesser, greater wallet.Resolution
		}{{100, 2420, wallet.Refund, wallet.PayWinSoFar}, {7500, 200, wallet.PayWinSoFar, wallet.Refund}} {
			t.Run(fmt.Sprint(name, "/", tc.cost), func(t *testing.T) {
				w, id := inBonus(t, 6, tc.cost, tc.won)
				door(w, id)
				w.refused(wallet.NotApplied, wallet.CodeInvalid, resolve(id, 1, "ann", tc.lesser))
				w.refused(wallet.NotApplied, wallet.CodeInvalid, resolve(id, 1, "ann", tc.greater), resolve(id, 1, "ann", tc.lesser))
				w.s = restored(t, w.s)
				if res := w.one(resolve(id, 1, "ben", tc.greater)); res.BalanceMinor != 10_000-tc.cost+max(tc.cost, tc.won) {
					t.Errorf("the round ended with %+v", res)
				}
			})
		}
	}
}

func TestResolve_ApprovalFromVersion5CannotVoidAWin(t *testing.T) {
	w, id := inBonus(t, 5, 100, 2420)
	w.must(blockOrder(id, "b", wallet.BlockedPlay), resolve(id, 1, "ann", wallet.Refund), &wallet.Activate{Version: 6})
	w.refused(wallet.NotApplied, wallet.CodeInvalid, resolve(id, 1, "ben", wallet.Refund))
}

func TestResolve_FirstApprovalDoesNotFreeze(t *testing.T) {
	w, id := inBonus(t, 6, 100, 0)
	w.pass(30 * dayMS)
	w.must(resolve(id, 1, "ann", wallet.Refund))
	w.must(w.play(further(id, 1, 2), outcome{next: 1, state: []byte{2}}))
	if res := w.one(resolve(id, 1, "ben", wallet.Refund)); res.Resolved {
		t.Error("an approval from before the last step still counted")
	}
}

func TestFreeze_CanBePlayedOnUntilTheModuleFails(t *testing.T) {
	w, id := inBonus(t, 6, 100, 0)
	w.pass(dayMS)
	w.must(because("wrong round", resolve(id, 1, "ann", wallet.Freeze)))
	step := func(number uint64) wallet.PlayRequest {
		return wallet.PlayRequest{Wallet: id, Session: 1, Step: number, Person: "ann"}
	}
	w.must(w.play(step(2), outcome{next: 1, state: []byte{2}}))
	w.must(w.incident(step(3)))
	w.refused(wallet.NotApplied, wallet.CodeRoundFrozen, w.play(step(4), outcome{}))
}

func TestPlayOut_OnlyThePlayerRestartsTheTerm(t *testing.T) {
	w, id := inBonus(t, 6, 100, 0)
	expect := func(when string, due bool) wallet.PlayRequest {
		t.Helper()
		w.s = restored(t, w.s)
		found, _ := w.s.FindOverdue(wallet.ID{}, 10)
		req, _, _, err := w.s.PreparePlayOut(wallet.Ref{Wallet: id, Number: 1})
		if (len(found) == 1) != due || (err == nil) != due {
			t.Fatalf("%s: found %v, error %v", when, found, err)
		}
		return req
	}
	w.pass(400 * dayMS)
	expect("without a term", false)
	w.setTerm(7 * dayMS)
	w.must(w.play(expect("with a term", true), outcome{next: 1, state: []byte{2}}))
	expect("after a step of the strategy", true)
	w.must(w.play(further(id, 1, 3), outcome{next: 1, state: []byte{3}}))
	w.pass(7*dayMS - 1)
	expect("after the player's return", false)
	w.pass(1)
	expect("a term later", true)
}

func TestFindOverdue_PagesCoverEveryWalletOnce(t *testing.T) {
	w := newWorld(t)
	w.pass(hourMS)
	w.must(&wallet.Activate{Version: 5})
	var want, got []string
	for i := range 600 {
		sum := sha256.Sum256(fmt.Append(nil, i))
		sum[0] %= 3 // makes the tree deeper
		id := wallet.ID(sum[:16])
		w.must(&wallet.OpenWallet{Operator: operator, Currency: "EUR", Wallet: id})
		w.session(id, "k", "lines")
		want = append(want, id.String())
	}
	w.pass(dayMS)
	if found, _ := w.s.FindOverdue(wallet.ID{}, 7); len(found) != 0 {
		t.Errorf("version 5 has %d overdue sessions", len(found))
	}
	w.must(&wallet.Activate{Version: 6})
	w.session(w.open(1, 0), "recent", "lines")
	for cursor, more := (wallet.ID{}), true; more; more = !cursor.IsZero() {
		var found []wallet.Overdue
		if found, cursor = w.s.FindOverdue(cursor, 7); len(found) > 7 {
			t.Fatalf("a page has %d wallets", len(found))
		}
		for _, due := range found {
			got = append(got, due.Session.Wallet.String())
		}
	}
	if slices.Sort(want); !slices.Equal(got, want) {
		t.Errorf("found %d wallets, want these %d in order", len(got), len(want))
	}
}

func TestFreeze_DoesNotReviveAnUnverifiedApproval(t *testing.T) {
	w, id := inBonus(t, 6, 100, 0)
	w.pass(30 * dayMS)
	w.must(resolve(id, 1, "ann", wallet.Refund), &wallet.RequireTokens{}, because("stuck", resolve(id, 1, "ben", wallet.Freeze)))
	second := resolve(id, 1, "ben", wallet.Refund)
	second.Actor = wallet.TokenActor(operator, "ben")
	if w.one(second).Resolved {
		t.Error("one personal token resolved the round")
	}
}
