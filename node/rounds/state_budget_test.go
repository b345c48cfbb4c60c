package rounds_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/testkit/samplesettings"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

func TestEvaluate_AbandonedRoundsStopOnlyTheirOperator(t *testing.T) {
	tier.CI(t)
	const stateful, stateless = "comet-spins", "harbor-lines"
	f, sh, wallets := newFixture(t, stateful, "base"), samplesettings.Shard(t), 0
	apply := func(ops ...wallet.Op) { samplesettings.Apply(t, sh, ops...) }
	f.View(func(source *wallet.Shard) {
		for _, game := range source.Games() {
			apply(&game)
		}
	})
	for _, name := range []string{"a", "b", "c", "d"} {
		apply(&wallet.Operator{Operator: name})
	}
	prepare := func(operator, game string) (wallet.PlayRequest, wallet.Evaluation) {
		wallets++
		id := wallet.ID{byte(wallets), byte(wallets >> 8)}
		apply(&wallet.OpenWallet{Operator: operator, Currency: "EUR", Wallet: id},
			&wallet.Deposit{Cash: wallet.Cash{Operator: operator, Wallet: id, TransactionID: fmt.Sprint(wallets), AmountMinor: 100, Currency: "EUR"}},
			&wallet.OpenSession{
				Wallet: id, Key: "k", Game: game, ClientSeed: "luck", Session: 1, Epoch: 1, Commitment: wallet.Hash{1},
				Sealed: []byte{1}, KeyID: "k", Algorithm: uint32(gamelogic.AlgorithmHMACChaCha20),
			})
		req := wallet.PlayRequest{Wallet: id, Session: 1, Step: 1, Mode: "base", StakeMinor: 20}
		ev, _, err := sh.PreparePlay(req)
		if err != nil {
			t.Fatal(err)
		}
		return req, ev
	}
	abandon := func(operator string, count int) {
		for range count {
			req, ev := prepare(operator, stateful)
			apply(&wallet.Play{PlayRequest: req, Basis: ev.Basis, NextActions: 1, State: make([]byte, 4096)})
		}
	}
	plays := func(operator, game string, want bool) {
		t.Helper()
		req, ev := prepare(operator, game)
		_, err := rounds.Evaluate(t.Context(), oneshard.Hosted{Host: f.Host}, gamelogic.Game.Play, wallet.Meta{}, req, ev, [32]byte{7})
		refusal, refused := errors.AsType[*wallet.Refusal](err)
		if want && err != nil || !want && (!refused || refusal.Code != wallet.CodeStateBudget) {
			t.Errorf("with %v, %s of operator %s returned %v", sh.StateBudgets(), game, operator, err)
		}
	}

	abandon("a", 16_383)
	plays("a", stateful, true) // it may use what the others leave free
	abandon("a", 1)
	plays("a", stateful, false)
	plays("a", stateless, true)
	abandon("b", 4095)
	plays("b", stateful, true)
	abandon("b", 1)
	last := wallet.PlayRequest{Wallet: wallet.ID{byte(wallets), byte(wallets >> 8)}, Session: 1, Step: 2}
	plays("b", stateful, false)
	plays("c", stateful, true)

	ev, _, err := sh.PreparePlay(last)
	if err := errors.Join(err, ev.CheckStateBudget(true)); err != nil {
		t.Fatalf("an open round cannot finish: %v", err)
	}
	apply(&wallet.Play{PlayRequest: last, Basis: ev.Basis, Closed: true})
	plays("b", stateful, true)
}
