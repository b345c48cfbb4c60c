package wallet_test

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// TestShard_NaiveCarry compares the wallets of two brands with a model that holds money as
// rational numbers and knows nothing of a carry.
func TestShard_NaiveCarry(t *testing.T) { carryRuns(t, 1, 30, 4000) }

func TestLongNaiveCarry(t *testing.T) {
	tier.Long(t)
	carryRuns(t, tier.Soak[uint64](1, 4), 600, 60_000)
}

func carryRuns(t *testing.T, runs uint64, wallets, turns int) {
	met := map[string]int{}
	for seed := range runs {
		l := newLife(t, rand.New(rand.NewPCG(seed, 80)), met, wallets)
		l.do(&wallet.Activate{Version: wallet.Version})
		l.do(&wallet.Operator{Operator: "beta"})
		var models []*rationalWallet
		for _, p := range l.places {
			models = append(models, &rationalWallet{promotionModel: &promotionModel{life: l, id: p.id}, place: p, open: map[string]*rationalRound{}})
		}
		for turn := range turns {
			m := models[l.r.IntN(wallets)]
			m.turn = turn
			m.act()
			m.compareMoney()
			if turn%(3*wallets) == 0 {
				l.twin = restored(t, l.twin)
				checkSums(t, l.w.s)
			}
			if turn%(10*wallets) == 0 {
				l.newEpoch()
				for _, m := range models {
					m.resolveRounds()
					m.compareMoney()
				}
			}
		}
	}
	for _, outcome := range []string{"repeat", "insufficient_funds", "capped", "carry in debt", "resolved -1", "resolved 0", "resolved 1"} {
		if met[outcome] == 0 {
			t.Errorf("no operation led to %q: %v", outcome, met)
		}
	}
}

type rationalWallet struct {
	*promotionModel
	place *place
	// money is the balance less the debt.
	money big.Rat
	open  map[string]*rationalRound // by game
	// grantLeft is what the newest grant can still win.
	grantID   string
	grantLeft *big.Rat
}

type rationalRound struct {
	number                uint64
	stakeMinor, unitStake int64
	cost, win             big.Rat
	grantLeft             *big.Rat
}

func rational(minor, fraction int64) *big.Rat {
	return new(big.Rat).Add(big.NewRat(minor, 1), big.NewRat(fraction, wallet.FractionsPerMinor))
}

func (m *rationalWallet) act() {
	payment := wallet.Cash{Operator: m.place.operator, Wallet: m.id, Currency: m.place.currency, TransactionID: fmt.Sprint(m.turn), AmountMinor: 1 + m.r.Int64N(60)}
	switch dice := m.r.IntN(100); {
	case dice < 6:
		m.expect("ok", &wallet.Deposit{Cash: payment})
		m.money.Add(&m.money, rational(payment.AmountMinor, 0))
	case dice < 10:
		m.expect("ok", &wallet.Chargeback{Cash: payment})
		m.money.Sub(&m.money, rational(payment.AmountMinor, 0))
	case dice < 14 && (m.grantLeft == nil || m.grantLeft.Sign() == 0):
		op := m.w.grantOp(m.id, fmt.Sprint(m.turn))
		op.Operator, op.Currency, op.Rounds, op.MaxWinMinor = payment.Operator, payment.Currency, 1000, payment.AmountMinor
		m.expect("ok", op)
		m.grantID, m.grantLeft = op.GrantID, rational(op.MaxWinMinor, 0)
	default:
		m.step([]string{"lines", "spins"}[m.r.IntN(2)])
	}
}

func (m *rationalWallet) bet(req *wallet.PlayRequest) *rationalRound {
	r := &rationalRound{stakeMinor: 10 + m.r.Int64N(8), unitStake: []int64{9, 30, 88, 100, 243, 1_000_000}[m.r.IntN(6)]}
	switch req.Mode = "base"; {
	case m.r.IntN(2) == 0:
		req.Mode = "ante"
		r.cost.SetFrac64(5*r.stakeMinor, 4)
	case m.grantLeft != nil && m.grantLeft.Sign() > 0:
		req.GrantID, r.grantLeft, r.stakeMinor = m.grantID, m.grantLeft, naiveStakeMinor
	default:
		r.cost.SetInt64(r.stakeMinor)
	}
	req.StakeMinor = r.stakeMinor
	return r
}

func (m *rationalWallet) step(game string) {
	req, r, want := m.nextStep(game), m.open[game], "ok"
	if r == nil {
		if r = m.bet(&req); r.grantLeft == nil && m.money.Cmp(&r.cost) < 0 {
			want = "insufficient_funds"
		}
	}
	product := m.r.Int64N(r.unitStake) * r.stakeMinor
	op := m.w.play(req, outcome{win: product / r.unitStake, next: m.r.Uint32N(2)})
	op.UnitStake, op.WinFraction = r.unitStake, product%r.unitStake*(wallet.FractionsPerMinor/r.unitStake)
	if !m.expect(want, op) {
		return
	}
	m.expect("repeat", op)
	if m.open[game] == nil {
		m.money.Sub(&m.money, &r.cost)
		m.open[game], r.number = r, op.Round
	}
	win := big.NewRat(product, r.unitStake)
	if r.grantLeft != nil {
		if win.Cmp(r.grantLeft) > 0 {
			win.Set(r.grantLeft)
			m.met["capped"]++
		}
		r.grantLeft.Sub(r.grantLeft, win)
	}
	if r.win.Add(&r.win, win); op.Closed {
		m.money.Add(&m.money, &r.win)
		delete(m.open, game)
	}
}

func (m *rationalWallet) resolveRounds() {
	for _, game := range []string{"lines", "spins"} {
		r, how := m.open[game], []wallet.Resolution{wallet.Refund, wallet.PayWinSoFar}[m.r.IntN(2)]
		if r == nil {
			continue
		}
		m.expect("ok", resolve(m.id, r.number, "ann", how))
		m.met[fmt.Sprint("resolved ", m.do(resolve(m.id, r.number, "bob", how)).Carry.CarriedMinor)]++
		m.expect("repeat", resolve(m.id, r.number, "bob", how))
		switch {
		case how == wallet.PayWinSoFar:
			m.money.Add(&m.money, &r.win)
		case r.grantLeft == nil:
			m.money.Add(&m.money, &r.cost)
		default:
			r.grantLeft.Add(r.grantLeft, &r.win)
		}
	}
	clear(m.open)
}

func (m *rationalWallet) compareMoney() {
	v := m.w.view(m.id)
	if rational(v.BalanceMinor-v.DebtMinor, v.CarryFraction).Cmp(&m.money) != 0 || len(m.open) == 0 && v.HeldMinor != 0 {
		m.t.Fatalf("turn %d: %+v, want %s in all", m.turn, v, &m.money)
	}
	for _, s := range v.Sessions {
		if r := m.open[s.Game]; r != nil && rational(s.Round.WinMinor, s.Round.WinFraction).Cmp(&r.win) != 0 {
			m.t.Fatalf("turn %d: %+v, want a win of %s", m.turn, s.Round, &r.win)
		}
	}
	if v.DebtMinor > 0 && v.CarryFraction > 0 {
		m.met["carry in debt"]++
	}
}
