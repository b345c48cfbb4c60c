package check

import (
	"fmt"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestVerdict_AcceptsOnlyTheLeadersExpiry(t *testing.T) {
	for _, tc := range []struct {
		actor      string
		stakeMinor int64
		honest     bool
	}{{wallet.ExpiryActor, 0, true}, {"player", 0, false}, {wallet.ExpiryActor, 10, false}} {
		w := newWorld(t, 3, 1)
		s, from := w.seats[0], wallet.Meta{Actor: tc.actor}
		w.deposit(s, 100_000)
		for s.open != (tc.stakeMinor == 0) {
			w.play(s)
		}
		request := wallet.PlayRequest{Wallet: s.id, Session: s.session, Step: s.step, Mode: "base", StakeMinor: tc.stakeMinor}
		ev, _, err := w.shard.PreparePlay(request)
		if err != nil {
			t.Fatal(err)
		}
		w.apply(&wallet.Play{Meta: from, PlayRequest: request, Basis: ev.Basis, WinMinor: 1, Closed: true})
		w.apply(&wallet.CloseSession{Meta: from, Wallet: s.id, Session: s.session, Seed: seedOf(s.session)})
		w.deposit(s, 5)
		w.reopen(s) // fetches the result of the closing
		if problems := verdict(w.records, w.ledger()); tc.honest != (len(problems) == 0) {
			t.Errorf("%+v: %v", tc, problems)
		}
	}
}

func TestVerdict_FollowsAWalletAcrossBlocks(t *testing.T) {
	w := newWorld(t, 3, 1)
	s := w.seats[0]
	w.apply(&wallet.Activate{Version: 5})
	for i, blocked := range []wallet.Blocked{wallet.BlockedPlay, 0} {
		w.apply(&wallet.Block{Meta: wallet.Meta{Reason: "r"}, Wallet: s.id, Key: fmt.Sprint(i), Person: "ann", Blocked: blocked})
	}
	w.read(s)
	w.withdraw(s, 5)
	if problems := verdict(w.records, w.ledger()); len(problems) > 0 {
		t.Errorf("an honest history has the problems %v", problems)
	}
	w.records[len(w.records)-2].BalanceMinor++
	if problems := verdict(w.records, w.ledger()); len(problems) != 1 || problems[0].Check != NotLinear {
		t.Errorf("a wrong read after the blocks has the problems %v", problems)
	}
}
