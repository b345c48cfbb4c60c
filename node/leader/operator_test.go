package leader_test

import (
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

// TestCash_RepeatIsMarked: a repeat tells what came of the first copy, says that it does,
// and has the balance of now beside it.
func TestCash_RepeatIsMarked(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	deposit := func(id string, amount int64) *edgereelv1.CashResponse {
		t.Helper()
		res, err := serve[*edgereelv1.CashResponse](b, &edgereelv1.DepositRequest{Wallet: b.wallet.String(), TransactionId: id, AmountMinor: amount, Currency: "EUR"}, "")
		if err != nil {
			t.Fatal(err)
		}
		return res
	}
	first := deposit("one", 10)
	deposit("two", 5)
	if first.GetRepeat() || first.BalanceNowMinor != nil {
		t.Errorf("the first copy is answered with %v", first)
	}
	again := deposit("one", 10)
	if !again.GetRepeat() || again.GetBalanceMinor() != first.GetBalanceMinor() || again.GetBalanceNowMinor() != first.GetBalanceMinor()+5 {
		t.Errorf("the repeat is answered with %v, the first copy with %v", again, first)
	}
}

// TestClaim: names that look alike are not two players, a player keeps what an earlier
// release gave under such a name, and a question claims nothing.
func TestClaim(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	claim := func(player, candidate string) (string, error) {
		res, err := serve[*edgereelv1.ClaimResponse](b, &edgereelv1.ClaimRequest{Player: player, Currency: "EUR", Candidate: candidate}, "")
		return res.GetWallet(), err
	}
	one, two := wallet.ID{1, 1}.String(), wallet.ID{1, 2}.String()
	wants := func(player, candidate, want string) {
		t.Helper()
		if got, err := claim(player, candidate); err != nil || got != want {
			t.Errorf("%q has wallet %q, %v; want %q", player, got, err, want)
		}
	}
	wants("carl", "", "")
	wants("carl", one, one)
	wants("carl", two, one)
	wants("carl", "", one)
	for _, name := range []string{" carl", "carl ", "carl\n", "\u00a0carl", "ca\x00rl", "ca\u200brl", "ca\u202erl"} {
		_, err := claim(name, two)
		refused(t, err, noEffect, "invalid")
		wants(name, "", "")
	}
	wants("Carl Łuczak-王 #7", two, two)

	lookup := wallet.Hash(b.Directory.Lookup(oneshard.Operator, " old", "EUR"))
	old := wallet.ID{1, 3}
	b.apply(t, &wallet.Claim{Operator: oneshard.Operator, Currency: "EUR", Wallet: old, Lookup: lookup, Identity: []byte("i"), WrappedKey: []byte("k")})
	wants(" old", two, old.String())
}

// This call changes a shard directly while the registry is out of reach.
func TestSetOperator_ABrandForTestsNeverBecomesReal(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	for jurisdiction, isRefused := range map[string]bool{"MT": true, "": true, "TEST": false} {
		req := &edgereelv1.SetOperatorRequest{Operator: oneshard.Operator, Jurisdiction: &jurisdiction}
		if _, err := serve[*edgereelv1.SetOperatorResponse](b, req, ""); (err != nil) != isRefused {
			t.Errorf("the jurisdiction %q returned %v", jurisdiction, err)
		}
	}
}
