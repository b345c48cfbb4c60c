package reconcile

import (
	"strings"
	"testing"
)

// Without its win of 0, a round that the player lost looks like a bet that was never played.
func TestReport_AsksForLossesBeforeARefund(t *testing.T) {
	const bet, loss = "@-bet,1.00,EUR\n", "00000000000000000000000000000001-win,0.00,EUR\n"
	for item, kind := range map[string]Kind{"": UnknownBet, "bet in_doubt": InDoubt} {
		for rows, want := range map[string]bool{bet: true, bet + loss: false} {
			e := compare(t, rows, item, wholeLedger(nil)).Differences[0]
			if e.Kind != kind || strings.Contains(e.Do, "no win of 0") != want {
				t.Errorf("%q: got %s with the advice %q, want %s and a warning: %t", rows, e.Kind, e.Do, kind, want)
			}
		}
	}
}
