package wallet_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// newWorld5 is a new world in version 5.
func newWorld5(t tb) *world {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 5})
	return w
}

// The same bookings end in the same balance and debt, in whatever order they come.
func TestDebt_OrderOfBookings(t *testing.T) {
	for _, tc := range []struct {
		order         []string
		balance, debt int64
	}{
		{[]string{"payout failed", "chargeback"}, 0, 0},
		{[]string{"payout failed", "chargeback", "later"}, 25, 0},
		{[]string{"chargeback"}, 0, 60},
		{[]string{"chargeback", "later"}, 0, 35},
	} {
		slices.Sort(tc.order)
		for more := true; more; more = nextOrder(tc.order) {
			w := newWorld5(t)
			id := w.open(1, 0)
			w.must(deposit(id, "in", 100), withdraw(id, "out", 60))
			for _, what := range tc.order {
				switch what {
				case "payout failed":
					w.must(reverse(id, what, "out"))
				case "chargeback":
					w.must(reverse(id, what, "in"))
				default:
					w.must(deposit(id, what, 25))
				}
			}
			if v := w.view(id); v.BalanceMinor != tc.balance || v.DebtMinor != tc.debt {
				t.Errorf("%q: balance %d, debt %d, want %d and %d", tc.order, v.BalanceMinor, v.DebtMinor, tc.balance, tc.debt)
			}
		}
	}
}

// nextOrder gives the next permutation, false after the last.
func nextOrder(words []string) bool {
	i := len(words) - 2
	for ; i >= 0 && words[i] >= words[i+1]; i-- {
	}
	if i < 0 {
		return false
	}
	j := len(words) - 1
	for ; words[j] <= words[i]; j-- {
	}
	words[i], words[j] = words[j], words[i]
	slices.Reverse(words[i+1:])
	return true
}

// A stake whose deposit was charged back is nobody's win: refund and wins pay the debt,
// what is over is the player's.
func TestDebt_PaidByRounds(t *testing.T) {
	for _, tc := range []struct {
		name          string
		end           func(w *world, id wallet.ID, ses uint64) wallet.Result
		balance, debt int64
	}{
		{"a refund", func(w *world, id wallet.ID, ses uint64) wallet.Result {
			round := w.frozenRound(id, ses, 2)
			return w.must(resolve(id, round, "ann", wallet.Refund), resolve(id, round, "bob", wallet.Refund))[1]
		}, 0, 0},
		{"a small win", func(w *world, id wallet.ID, ses uint64) wallet.Result {
			return w.one(w.play(further(id, ses, 2), outcome{win: 30}))
		}, 0, 70},
		{"a great win", func(w *world, id wallet.ID, ses uint64) wallet.Result {
			return w.one(w.play(further(id, ses, 2), outcome{win: 250}))
		}, 150, 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newWorld5(t)
			id := w.open(1, 0)
			w.must(deposit(id, "in", 100))
			ses := w.session(id, "k", "lines")
			w.must(w.play(spin(id, ses, 1, 100), outcome{next: 1, state: []byte{1}}))
			if res := w.one(reverse(id, "chargeback", "in")); res.ShortfallMinor != 100 || res.DebtMinor != 100 || res.BalanceMinor != 0 {
				t.Errorf("the chargeback: %+v", res)
			}
			w.s = restored(t, w.s)
			w.refused(wallet.NotApplied, wallet.CodeInsufficientFunds, withdraw(id, "early", 1))
			res := tc.end(w, id, ses)
			if v := w.view(id); v.BalanceMinor != tc.balance || v.DebtMinor != tc.debt || v.HeldMinor != 0 ||
				res.BalanceMinor != tc.balance || res.DebtMinor != tc.debt {
				t.Errorf("wallet %+v after %+v, want balance %d and debt %d", v, res, tc.balance, tc.debt)
			}
			w.refused(wallet.NotApplied, wallet.CodeInsufficientFunds, withdraw(id, "all and more", tc.balance+1))
		})
	}
}

// Up to version 4 a shortfall is a number in one answer; shards that follow it go on so.
func TestDebt_NotBeforeVersion5(t *testing.T) {
	w := newWorld(t)
	w.must(&wallet.Activate{Version: 4})
	id := w.open(1, 0)
	w.must(deposit(id, "in", 100), withdraw(id, "out", 60))
	if res := w.one(reverse(id, "chargeback", "in")); res.ShortfallMinor != 60 || res.DebtMinor != 0 {
		t.Errorf("the chargeback: %+v", res)
	}
	if w.must(reverse(id, "payout failed", "out")); w.view(id).BalanceMinor != 60 {
		t.Errorf("wallet %+v", w.view(id))
	}
}

// One wrong amount must not fill the account of a whole brand.
func TestCash_GreatestAmount(t *testing.T) {
	const greatest = 1_000_000_000_000_000
	w := newWorld5(t)
	a, b := w.open(1, 0), w.open(2, 0)
	for _, amount := range []int64{math.MaxInt64 - 50, greatest + 1} {
		w.refused(wallet.NotApplied, wallet.CodeInvalid, deposit(a, fmt.Sprint(amount), amount))
		w.refused(wallet.NotApplied, wallet.CodeInvalid, withdraw(a, fmt.Sprint(amount), amount))
	}
	w.must(deposit(a, "all at once", greatest), deposit(b, "b", 100), withdraw(a, "and back", greatest))
}
