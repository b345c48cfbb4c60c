package check

import (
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
