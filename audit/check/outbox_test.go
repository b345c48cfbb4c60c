package check

import (
	"bytes"
	"encoding/gob"
	"errors"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestBets_EndOnce(t *testing.T) {
	type step struct {
		op        wallet.Op
		costMinor int64
		open      bool
	}
	deliver := func(kind wallet.ItemKind, outcome wallet.DeliveryOutcome) step {
		return step{op: &wallet.Delivery{Item: wallet.ItemID{Kind: kind}, Outcome: outcome}}
	}
	first := &wallet.Play{PlayRequest: wallet.PlayRequest{StakeMinor: 100}}
	intent, play, opens, closes := step{&wallet.Intent{}, 100, false}, step{first, 100, false}, step{first, 100, true}, step{op: &wallet.Play{}}
	cancel, won := deliver(wallet.ItemBet, wallet.BetUncertain), deliver(wallet.ItemWin, wallet.Acknowledged)
	for name, test := range map[string]struct {
		steps []step
		wrong bool
	}{
		"a round":                     {[]step{intent, opens, closes, won}, false},
		"a refund":                    {[]step{intent, cancel, deliver(wallet.ItemCancel, wallet.BetNotFound), deliver(wallet.ItemCancel, wallet.Acknowledged)}, false},
		"a round without an intent":   {[]step{play}, true},
		"a round after a refund":      {[]step{intent, cancel, play}, true},
		"a refund after a round":      {[]step{intent, play, cancel}, true},
		"two rounds":                  {[]step{intent, play, won, play}, true},
		"a round at another price":    {[]step{intent, {first, 200, false}}, true},
		"a win before the round ends": {[]step{intent, opens, won}, true},
	} {
		reader := NewChainReader(1, 1)
		err := reader.bets.follow(&wallet.Genesis{}, &wallet.Result{})
		for i, s := range test.steps {
			var checkpoint bytes.Buffer
			resumed := NewChainReader(1, 1)
			if err := errors.Join(err, reader.Save(gob.NewEncoder(&checkpoint)), resumed.Load(gob.NewDecoder(&checkpoint))); err != nil {
				t.Fatalf("%s, before step %d: %v", name, i, err)
			}
			reader = resumed
			err = reader.bets.follow(s.op, &wallet.Result{CostMinor: s.costMinor, RoundOpen: s.open, Casino: wallet.CasinoResult{Bet: wallet.BetID{1}}})
		}
		if (err != nil) != test.wrong {
			t.Errorf("%s gives %v", name, err)
		}
	}
}
