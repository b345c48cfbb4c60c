package wallet_test

import (
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// A free round's id may have only three random bytes left, so the test uses none.
func TestTraceBet_KeepsIDsApart(t *testing.T) {
	w, id := seamlessWallet(t)
	seen := map[wallet.BetID]bool{}
	for range 2 {
		for number := range 1 << 16 {
			bet := w.s.TraceBet(wallet.BetID{}, id, uint16(number))
			if seen[bet] || bet.Slot() != id.Slot() || bet.AfterSeq() != w.s.Head().Seq {
				t.Fatalf("bet %d at sequence %d has the id %s", number, w.s.Head().Seq, bet)
			}
			seen[bet] = true
		}
		w.bet(1, spin(id, 1, 1, 100))
		w.must(delivery(id, 1, wallet.ItemBet, wallet.BetNotBooked))
	}
	random := wallet.BetID{8: 1, 15: 2}
	if bet := w.s.TraceBet(random, id, 0); [8]byte(bet[8:]) != [8]byte(random[8:]) {
		t.Errorf("%s has lost its random half", bet)
	}
}

func TestOutbox_CallsOnlyATracedBetAcknowledged(t *testing.T) {
	w, id := seamlessWallet(t)
	traced := w.s.TraceBet(wallet.BetID{}, id, 0)
	w.bet(1, spin(id, 1, 1, 100))
	box, _ := w.s.Outbox(id)
	for bet, want := range map[wallet.BetID]wallet.ItemStatus{traced: wallet.ItemAcknowledged, {id[0], 0xff}: wallet.ItemEnded} {
		if got := box.Delivery(wallet.ItemID{Bet: bet, Kind: wallet.ItemWin}); got != want {
			t.Errorf("the win of %s is %s, want %s", bet, got, want)
		}
	}
}
