package check

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/wallet"
)

// jackpotWorld ends with a step that wins 30 in the game and a prize of 9. A deposit comes
// between the claim and its payment.
func jackpotWorld(t *testing.T, closed bool) *world {
	w := newWorld(t, 1, 1)
	w.apply(&wallet.Activate{Version: wallet.Version})
	w.apply(&wallet.Operator{Operator: "acme", Jurisdiction: "test", Settings: &wallet.OperatorSettings{
		Revision: 1, JackpotCluster: "c", Jackpots: []wallet.JackpotPool{{
			ID: "gold", Currency: "EUR", Games: []string{"g"}, Tiers: []wallet.JackpotTier{{Name: "mini", RatePPM: 10_000, SeedMinor: 8, OddsMinor: 1000}},
		}},
	}})
	s := w.seats[0]
	request := wallet.PlayRequest{Wallet: s.id, Session: s.session, Step: s.step, Mode: "base", StakeMinor: 100}
	ev, _, err := w.shard.PreparePlay(request)
	if err != nil {
		t.Fatal(err)
	}
	op := &wallet.Play{PlayRequest: request, Basis: ev.Basis, WinMinor: 30, Closed: closed, Jackpot: wallet.JackpotDraw{Terms: ev.Pool.Terms(), Tier: 1}}
	if !closed {
		op.NextActions, op.State = 1, []byte{1}
	}
	called := w.now
	claim := w.apply(op)
	w.deposit(s, 5)
	w.read(s)
	payment := w.apply(&wallet.PayJackpot{Wallet: s.id, Claim: wallet.ClaimID{Epoch: claim.Epoch, Seq: claim.Seq}, SeedMinor: 8, ToMinor: 1, Number: 1})
	w.read(s)
	key := stepKey(wallet.Ref{Wallet: s.id, Number: s.session}.String(), s.step)
	w.record(s, history.Record{Kind: history.KindPlay, Key: key, StakeMinor: 100, PrizeMinor: 9}, *wallet.JoinPrize(&claim, &payment))
	w.records[len(w.records)-1].CallNS = called
	return w
}

func TestPrizes_History(t *testing.T) {
	for _, closed := range []bool{true, false} {
		w := jackpotWorld(t, closed)
		for _, c := range []struct {
			change func(*history.Record)
			want   string
		}{
			{func(*history.Record) {}, "[]"},
			{func(r *history.Record) { r.Effect = history.Unknown }, "[]"},
			{func(r *history.Record) { r.PrizeMinor++ }, "jackpot prize 10, the journal says 9"},
			{func(r *history.Record) { r.WinMinor = 30 }, "win 30, the journal says 39"},
			{func(r *history.Record) { r.CallNS, r.ReturnNS = 0, 1 }, NotLinear},
		} {
			records := slices.Clone(w.records)
			c.change(&records[len(records)-1])
			if got := fmt.Sprint(verdict(records, w.ledger())); !strings.Contains(got, c.want) {
				t.Errorf("closed %t: got %s, want %s", closed, got, c.want)
			}
		}
	}
}

func TestPrizes_WrongPayments(t *testing.T) {
	w := jackpotWorld(t, false)
	for want, add := range map[string]func(*Ledger, *Fact){
		"has no payment":          func(*Ledger, *Fact) {},
		"without an unpaid claim": func(l *Ledger, f *Fact) { l.Add(f); l.Add(f) },
		"award of 10 was booked":  func(l *Ledger, f *Fact) { f.prize.awardMinor++; l.Add(f) },
		"leaves a win of 40":      func(l *Ledger, f *Fact) { f.RoundWinMinor++; l.Add(f) },
		"continues before":        func(l *Ledger, f *Fact) { f.Kind, f.Resolved = wallet.KindResolve, true; l.Add(f) },
	} {
		l, reader := NewLedger(nil), NewChainReader(3, 1)
		for i := range w.journal {
			switch f, err := reader.Read(&w.journal[i]); {
			case err != nil:
				t.Fatal(err)
			case f != nil && f.Kind == wallet.KindPayJackpot:
				add(l, f)
			default:
				l.Add(f)
			}
		}
		if got := fmt.Sprint(verdict(w.records, l)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
