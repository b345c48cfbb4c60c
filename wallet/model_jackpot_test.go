package wallet_test

import (
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// jackpotPlayer is the model of a wallet. Its amounts are in hundredths of a minor unit.
type jackpotPlayer struct {
	id                           wallet.ID
	session, step, round         uint64
	money, cost, win, prize      int64
	open, waiting, ended, frozen bool
}

func (p *jackpotPlayer) settle(paid int64) {
	p.money += paid + p.prize
	p.open, p.frozen, p.win, p.prize = false, false, 0, 0
}

type jackpotModel struct {
	*world

	random         *rand.Rand
	players, queue []*jackpotPlayer
	held           bool
	countedMinor   int64
	rangesMinor    int64
}

// Rounds with fractions hit, wait, continue and are resolved after restores, in a random order.
func TestJackpot_Model(t *testing.T) {
	for seed := range uint64(20) {
		w, _ := jackpotWorld(t)
		m := &jackpotModel{world: w, random: rand.New(rand.NewPCG(seed, 71))}
		for n := range byte(3) {
			m.players = append(m.players, &jackpotPlayer{id: w.open(n+2, 1e7), money: 1e9})
		}
		for range 200 {
			switch p, n := m.players[m.random.IntN(3)], m.random.IntN(30); {
			case n == 0:
				m.restore()
			case n < 8 && m.held:
				m.setPools(goldPool())
				m.held = false
			case p.waiting:
				m.pay()
			case p.frozen && n%2 == 0:
				m.must(resolve(p.id, p.round, "ann", wallet.Refund), resolve(p.id, p.round, "bob", wallet.Refund))
				p.settle(p.cost)
			case p.frozen:
				m.must(resolve(p.id, p.round, "ann", wallet.PayWinSoFar), resolve(p.id, p.round, "bob", wallet.PayWinSoFar))
				p.settle(p.win)
			default:
				m.takeStep(p)
			}
			m.compare(seed)
		}
	}
}

func (m *jackpotModel) restore() {
	epoch := m.s.Head().Epoch + 1
	m.must(&wallet.NewEpoch{Cluster: "c" + decimal(int64(epoch)), Epoch: epoch})
	m.held = true
	for _, p := range m.players {
		p.session, p.step, p.frozen = 0, 0, p.open
	}
}

func (m *jackpotModel) takeStep(p *jackpotPlayer) {
	if p.session == 0 {
		p.session = m.session(p.id, decimal(int64(m.seq)), "lines")
	}
	p.step++
	req, tier, win := further(p.id, p.session, p.step), uint8(m.random.IntN(3)), m.random.Int64N(9000)
	if !p.open {
		req.Mode, req.StakeMinor = "ante", 10+m.random.Int64N(5000)
		p.cost = req.StakeMinor * 125
		if !m.held {
			m.countedMinor += min(p.money/100-(p.money-p.cost)/100, 4000) // 1/6,000 + 1/12,000 = 1/4,000
			p.waiting = tier != miss
		}
		p.money, p.round, p.open = p.money-p.cost, p.round+1, true
	}
	if got := m.inspect(req).WonMinor; got != p.win/100 {
		m.t.Fatalf("the module sees a win of %d in %+v", got, p)
	}
	op := m.drawn(req, outcome{win: win / 100, next: m.random.Uint32N(2)}, tier)
	op.UnitStake, op.WinFraction = 100, win%100*(wallet.FractionsPerMinor/100)
	m.must(op)
	if p.win, p.ended = p.win+win, op.Closed; p.waiting {
		m.queue = append(m.queue, p)
	} else if p.ended {
		p.settle(p.win)
	}
}

func (m *jackpotModel) pay() {
	p, op := m.queue[0], m.award(m.random.Int64N(9000))
	if op.SeedMinor == 1000 { // the capped pot is full, or does not drop
		op = []*wallet.PayJackpot{m.award(12_000), {Wallet: op.Wallet, Claim: op.Claim}}[m.random.IntN(2)]
	}
	m.refused(wallet.NotAppliedRetryable, wallet.CodeStaleEvaluation, op, op)
	m.queue, m.rangesMinor = m.queue[1:], m.rangesMinor+op.ToMinor-op.FromMinor
	if p.waiting, p.prize = false, 100*op.PrizeMinor(); p.ended {
		p.settle(p.win)
	}
}

func (m *jackpotModel) compare(seed uint64) {
	m.s = restored(m.t, m.s)
	escrowMinor, _ := m.s.EscrowAndPromotion(operator, "EUR")
	for _, p := range m.players {
		v := m.view(p.id)
		if escrowMinor -= v.HeldMinor; v.BalanceMinor != p.money/100 || (v.HeldMinor != 0) != p.open {
			m.t.Fatalf("seed %d: the wallet is %+v, and the model %+v", seed, v, p)
		}
	}
	report, paidMinor := m.s.JackpotReport(), int64(0)
	for _, c := range report.Counters {
		want := m.countedMinor * map[string]int64{"mini": 3333, "grand": 10_000}[c.Pot.Tier]
		if paidMinor += c.PaidMinor; c.Contributed != (wallet.PotAmount{Minor: want / 1e6, Micros: want % 1e6}) {
			m.t.Fatalf("seed %d: the counter is %+v, want %d millionths", seed, c, want)
		}
	}
	if escrowMinor != 0 || paidMinor != m.rangesMinor || len(report.Claims) != len(m.queue) {
		m.t.Fatalf("seed %d: %d in escrow is unexplained; %+v must have paid %d", seed, escrowMinor, report, m.rangesMinor)
	}
}

func TestJackpot_APrizeIsNotInTheGamesStatistics(t *testing.T) {
	tallies := func(rangeMinor int64) []wallet.Tally {
		w, id := jackpotWorld(t)
		w.must(w.drawn(spin(id, 1, 1, 100), outcome{win: 30}, mini))
		w.must(w.award(rangeMinor))
		return w.s.Counted()
	}
	if small, large := tallies(0), tallies(1e9); len(small) != 1 || small[0].Rounds != 1 || !reflect.DeepEqual(small, large) {
		t.Errorf("the statistics are %+v with a small prize and %+v with a large one", small, large)
	}
}
