package wallet_test

import (
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

var tether = wallet.OperatorCurrency{Currency: wallet.Currency{Code: "USDT", Exponent: 8}, MinStakeMinor: 1e7, MaxStakeMinor: 1e13}

func withCurrencies(name string, revision uint64, list ...wallet.OperatorCurrency) *wallet.Operator {
	return &wallet.Operator{Operator: name, Settings: &wallet.OperatorSettings{Revision: revision, Currencies: list}}
}

func TestCurrencies_NeedVersion7(t *testing.T) {
	w, open := newWorld(t), &wallet.OpenWallet{Operator: operator, Currency: "MZN", Wallet: walletID(1)}
	w.refused(wallet.NotApplied, wallet.CodeUnknownCurrency, &wallet.Activate{Version: 6}, open)
	w.refused(wallet.NotAppliedRetryable, wallet.CodeUnsupportedVersion, withCurrencies(operator, 1, tether))
	w.must(withCurrencies(operator, 1), &wallet.Activate{Version: 7}, open)
	if !slices.IsSorted(wallet.CurrencyCodes()) {
		t.Error("the table is not sorted")
	}
}

func TestCurrencies_AnExponentNeverChanges(t *testing.T) {
	w, six, euro := newWorld(t), tether, tether
	six.Exponent, euro.Code = 6, "EUR"
	w.must(&wallet.Activate{Version: 7}, withCurrencies(operator, 1, tether))
	w.s = restored(t, w.s)
	for _, op := range []wallet.Op{withCurrencies(operator, 2), withCurrencies(operator, 2, six), withCurrencies("strict", 1, six), withCurrencies("strict", 1, euro)} {
		w.refused(wallet.NotApplied, wallet.CodeInvalid, op)
	}
	open := &wallet.OpenWallet{Operator: "strict", Currency: "USDT", Wallet: walletID(1)}
	w.refused(wallet.NotApplied, wallet.CodeUnknownCurrency, open)
	w.must(withCurrencies("strict", 1, tether), open)
}

func TestCurrencies_EightDecimalsStayExact(t *testing.T) {
	const stake = 9_999_999_999_999
	w, id := newWorld(t), walletID(1)
	funds := deposit(id, "d", 1e15)
	funds.Currency = "USDT"
	w.must(&wallet.Activate{Version: 7}, withCurrencies(operator, 1, tether), &wallet.OpenWallet{Operator: operator, Currency: "USDT", Wallet: id}, funds)
	ses := w.session(id, "k", "lines")
	for _, outside := range []int64{tether.MinStakeMinor - 1, tether.MaxStakeMinor + 1} {
		w.refused(wallet.NotApplied, wallet.CodeStakeLimit, w.play(spin(id, ses, 1, outside), outcome{}))
	}
	for step := range uint64(3) {
		w.must(w.play(spin(id, ses, step+1, stake), outcome{win: 500 * stake}))
	}
	w.s = restored(t, w.s)
	if v := w.view(id); v.Currency != tether.Currency || v.BalanceMinor != 1e15+3*499*stake {
		t.Errorf("the wallet has %d of %v", v.BalanceMinor, v.Currency)
	}
}
