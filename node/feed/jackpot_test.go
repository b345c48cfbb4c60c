package feed

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// winJackpot plays a round that costs 200, wins 30 and gets a prize of 1,002. It ends with its first
// step, with a "second" one, or with a "refund".
func winJackpot(t *testing.T, seamless bool, ending string) *ledger {
	t.Helper()
	l, id := newLedger(t, "a", wallet.Version), wallet.ID{3}
	pool := wallet.JackpotPool{ID: "gold", Currency: "EUR", Games: []string{"slots"}, Tiers: []wallet.JackpotTier{{Name: "mini", RatePPM: 12_500, SeedMinor: 1000, OddsMinor: 200}}}
	settings := &wallet.OperatorSettings{Revision: 1, JackpotCluster: "a", Jackpots: []wallet.JackpotPool{pool}}
	req, funds := wallet.PlayRequest{Wallet: id, Session: 1, Step: 1, Mode: "buy", StakeMinor: 100}, cash("funds", 1000)
	funds.Operator, funds.Wallet = "nova", id
	var funding wallet.Op = &wallet.Deposit{Cash: funds}
	if seamless {
		funding = wallet.NewIntent(wallet.Meta{}, wallet.BetID{1}, &req)
		settings.SeamlessCluster, req.Debit.Bet = "a", wallet.BetID{1}
	}
	l.apply(&wallet.Operator{Operator: "nova", Jurisdiction: "MT", Settings: settings}, &wallet.OpenWallet{Operator: "nova", Currency: "EUR", Wallet: id},
		&wallet.OpenSession{Wallet: id, Key: "k", Game: "slots", ClientSeed: "s", Session: 1, Epoch: 1, Commitment: wallet.Hash{1}, Sealed: []byte{1}, KeyID: "k", Algorithm: 1}, funding)
	play := func(op *wallet.Play) {
		ev, _, err := l.shard.PreparePlay(op.PlayRequest)
		if err != nil {
			t.Fatal(err)
		}
		if op.Basis = ev.Basis; !op.Closed {
			op.NextActions = 1
		}
		l.apply(op)
	}
	play(&wallet.Play{PlayRequest: req, WinMinor: 30, Closed: ending == "first", Jackpot: wallet.JackpotDraw{Terms: pool.Terms(), Tier: 1}})
	l.apply(&wallet.PayJackpot{Wallet: id, Claim: l.shard.JackpotReport().Claims[0].ID, SeedMinor: 1000, ToMinor: 2, Number: 1})
	switch ending {
	case "second":
		play(&wallet.Play{PlayRequest: wallet.PlayRequest{Wallet: id, Session: 1, Step: 2}, Closed: true})
	case "refund":
		l = l.restored(len(l.ops), "b") // this freezes the round
		for i := range 2 {
			l.apply(&wallet.Resolve{Meta: wallet.Meta{Reason: "stuck"}, Wallet: id, Round: 1, Resolution: wallet.Refund, Approver: fmt.Sprint("approver-", i)})
		}
	}
	return l
}

func TestFollow_JackpotPrizeIsPartOfTheWin(t *testing.T) {
	for ending, want := range map[string]string{
		"first":  "play 200 0 0 put 2.500000; play 0 1032 1002 won 1002 1000 ends buy",
		"second": "play 200 0 0 put 2.500000; play 0 0 0 won 1002 1000; play 0 1032 1002 ends buy",
		"refund": "play 200 0 0 put 2.500000; play 0 0 0 won 1002 1000; resolve 0 0 0; resolve -200 1002 1002 ends buy",
	} {
		var got []string
		var unexplainedMinor int64
		events := winJackpot(t, false, ending).read(auditor, fromStart()).events
		for _, e := range slices.DeleteFunc(events, func(e *edgereelv1.FeedEvent) bool { return e.GetRound() == "" }) {
			text := fmt.Sprint(e.GetKind(), " ", e.GetCostMinor(), e.GetWinMinor(), e.GetJackpotWinMinor())
			for _, c := range e.GetJackpotContributions() {
				text += fmt.Sprintf(" put %d.%d", c.GetAmount().GetMinor(), c.GetAmount().GetMicros())
			}
			if e.GetJackpot() != nil {
				text += fmt.Sprint(" won ", e.GetJackpot().GetPrizeMinor(), e.GetJackpotSeedMinor())
			}
			if e.GetClosesRound() {
				text += " ends " + e.GetMode()
			}
			got, unexplainedMinor = append(got, text), unexplainedMinor+e.GetChangeMinor()+e.GetCostMinor()-e.GetWinMinor()
		}
		if strings.Join(got, "; ") != want || unexplainedMinor != 0 {
			t.Errorf("%s: got %q, which leaves %d unexplained, want %q", ending, got, unexplainedMinor, want)
		}
	}
}

func TestFollow_SeamlessWinIncludesThePrize(t *testing.T) {
	for ending, winMinor := range map[string]int64{"first": 1032, "second": 1032, "refund": 1202} {
		var got []int64
		req := fromStart()
		req.Seamless = &edgereelv1.SeamlessPeriod{FromMs: startMS, ToMs: startMS + 1}
		for _, res := range winJackpot(t, true, ending).read(auditor, req).responses {
			for _, record := range res.GetSeamless().GetRecords() {
				got = append(got, record.GetAmountMinor())
			}
		}
		if want := []int64{200, 200, winMinor}; !slices.Equal(got, want) {
			t.Errorf("%s: the intent, the bet and the win are %v, want %v", ending, got, want)
		}
	}
}

func TestFollow_BalancesHaveOwnJackpotCounters(t *testing.T) {
	l := winJackpot(t, false, "first")
	own, _ := l.balancesFor("nova")
	others, _ := l.balancesFor("acme")
	if c := own[0].GetJackpots(); len(c) != 1 || c[0].GetContributed().GetMicros() != 500_000 || c[0].GetPaidMinor() != 2 || len(others[0].GetJackpots()) != 0 {
		t.Errorf("the brand gets %v, and another gets %v", own, others)
	}
}
