package wallet_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// TestShard_NaivePromotions compares free rounds and chargebacks with a naive model that
// forgets nothing, across retries, snapshots, blocks and new epochs.
func TestShard_NaivePromotions(t *testing.T) { promotionRuns(t, tier.Small[uint64](2, 6)) }

func TestLongNaivePromotions(t *testing.T) {
	tier.Long(t)
	promotionRuns(t, tier.Soak[uint64](40, 200))
}

func promotionRuns(t *testing.T, runs uint64) {
	met := map[string]int{}
	for seed := range runs {
		l := newLife(t, rand.New(rand.NewPCG(seed, 79)), met, 1)
		l.do(&wallet.Activate{Version: wallet.Version})
		m := &promotionModel{life: l, id: l.places[0].id, grants: map[string]*naiveGrant{}, rounds: map[string]*naiveRound{}}
		for m.turn = range 1500 {
			m.act()
			m.compareBooks()
		}
	}
	for _, outcome := range []string{"repeat", "no_free_rounds", "unknown_grant", "player_blocked", "capped", "free in debt", "outlived its grant", "free refund", "free payout"} {
		if met[outcome] == 0 {
			t.Errorf("no operation led to %q: %v", outcome, met)
		}
	}
}

type promotionModel struct {
	*life
	id   wallet.ID
	turn int
	// netMinor is the balance less the debt.
	netMinor, promotionMinor int64
	blocked                  bool
	grants                   map[string]*naiveGrant
	rounds                   map[string]*naiveRound // by game
	committed                []wallet.Op
}

type naiveGrant struct {
	wallet.GrantTerms
	played    uint32
	wonMinor  int64
	cancelled bool
}

type naiveRound struct {
	number              uint64
	grant               *naiveGrant
	costMinor, winMinor int64
}

const naiveStakeMinor = 20

func (m *promotionModel) left(g *naiveGrant) uint32 {
	if g == nil || g.cancelled || m.w.s.Head().TimeMS >= g.ExpiresAtMS || g.MaxWinMinor > 0 && g.wonMinor >= g.MaxWinMinor {
		return 0
	}
	return g.Rounds - g.played
}

// expect applies op, and reports whether it changed the ledger.
func (m *promotionModel) expect(want string, op wallet.Op) bool {
	m.t.Helper()
	res := m.do(op)
	if got := m.heard(&res); got != want {
		m.t.Fatalf("turn %d: %+v: got %s (%s), want %s", m.turn, op, got, res.Detail, want)
	}
	return want == "ok"
}

func (m *promotionModel) commitKeyed(op wallet.Op) {
	m.expect("ok", op)
	m.committed = append(m.committed, op)
}

// someGrant returns the id of a recent grant, or of the next one.
func (m *promotionModel) someGrant() string { return fmt.Sprint(len(m.grants) - m.r.IntN(4)) }

func (m *promotionModel) act() {
	payment := cash(m.id, fmt.Sprint(m.turn), 1+m.r.Int64N(300))
	payment.Currency = "JPY"
	switch dice := m.r.IntN(100); {
	case dice < 7:
		m.grant()
	case dice < 10:
		m.cancel()
	case dice < 13:
		m.commitKeyed(&wallet.Deposit{Cash: payment})
		m.netMinor += payment.AmountMinor
	case dice < 19:
		m.commitKeyed(&wallet.Chargeback{Cash: payment})
		m.netMinor -= payment.AmountMinor
	case dice < 25 && len(m.committed) > 0:
		m.expect("repeat", m.committed[m.r.IntN(len(m.committed))])
	case dice < 27:
		m.twin = restored(m.t, m.twin)
	case dice < 32:
		m.goOn(hourMS)
		m.do(&wallet.Clock{ReadingsMS: []int64{m.w.nowMS}})
		m.w.sinceMS = 0
	case dice < 34:
		m.resolveAfterNewEpoch()
	case dice < 35:
		m.actBlocked()
	default:
		m.step([]string{"lines", "spins"}[m.r.IntN(2)])
	}
}

func (m *promotionModel) actBlocked() {
	m.step("lines") // opens a session
	m.blocked = m.expect("ok", blockOrder(m.id, fmt.Sprint("block", m.turn), wallet.BlockedPlay))
	m.grant()
	m.cancel()
	m.step("lines")
	m.blocked = !m.expect("ok", blockOrder(m.id, fmt.Sprint("unblock", m.turn), 0))
}

func (m *promotionModel) grant() {
	op := &wallet.GrantFreeRounds{Operator: operator, Wallet: m.id, Currency: "JPY", GrantTerms: wallet.GrantTerms{
		GrantID: fmt.Sprint(len(m.grants)), Games: []string{"lines", "spins"}[m.r.IntN(2):], StakeMinor: naiveStakeMinor,
		Rounds: 1 + m.r.Uint32N(4), ExpiresAtMS: m.w.s.Head().TimeMS + 2*hourMS, MaxWinMinor: 40 * m.r.Int64N(3),
	}}
	if m.blocked {
		m.expect("player_blocked", op)
		return
	}
	m.commitKeyed(op)
	m.grants[op.GrantID] = &naiveGrant{GrantTerms: op.GrantTerms}
}

func (m *promotionModel) cancel() {
	op := &wallet.CancelFreeRounds{Operator: operator, Wallet: m.id, GrantID: m.someGrant()}
	switch g := m.grants[op.GrantID]; {
	case g == nil:
		m.expect("unknown_grant", op)
	case g.cancelled:
		m.expect("repeat", op)
	default:
		m.commitKeyed(op)
		g.cancelled = true
	}
}

// nextStep returns a request for the next step of a game, in a session that is not expired.
func (m *promotionModel) nextStep(game string) wallet.PlayRequest {
	for _, s := range m.w.view(m.id).Sessions {
		switch {
		case s.Game != game:
		case s.Round != nil || m.blocked:
			return further(m.id, s.Session, s.NextStep)
		default:
			m.expect("ok", closing(m.id, s.Session))
		}
	}
	return further(m.id, m.do(m.w.sessionOp(m.id, fmt.Sprint(m.turn), game)).Session, 1)
}

func (m *promotionModel) step(game string) {
	req, r, want := m.nextStep(game), m.rounds[game], "ok"
	if r == nil {
		r, want = m.bet(&req, game)
	}
	if m.blocked {
		want = "player_blocked"
	}
	op := m.w.play(req, outcome{win: m.r.Int64N(40), next: m.r.Uint32N(2)})
	if !m.expect(want, op) {
		return
	}
	m.expect("repeat", op)
	if m.rounds[game] == nil {
		m.netMinor -= r.costMinor
		m.rounds[game], r.number = r, op.Round
	}
	if r.grant == nil {
		r.winMinor += op.WinMinor
	} else {
		r.winMinor += m.charge(r.grant, op)
	}
	if op.Closed {
		m.netMinor += r.winMinor
		delete(m.rounds, game)
	}
}

func (m *promotionModel) bet(req *wallet.PlayRequest, game string) (r *naiveRound, want string) {
	req.Mode, req.StakeMinor = "base", naiveStakeMinor
	if m.r.IntN(4) == 0 {
		if m.netMinor < naiveStakeMinor {
			return nil, "insufficient_funds"
		}
		return &naiveRound{costMinor: naiveStakeMinor}, "ok"
	}
	req.GrantID = m.someGrant()
	if g := m.grants[req.GrantID]; m.left(g) > 0 && slices.Contains(g.Games, game) {
		return &naiveRound{grant: g}, "ok"
	}
	return nil, "no_free_rounds"
}

// charge returns what a step of a free round pays.
func (m *promotionModel) charge(g *naiveGrant, op *wallet.Play) int64 {
	if op.GrantID != "" {
		g.played++
		m.promotionMinor -= naiveStakeMinor
	}
	if g.cancelled || m.w.s.Head().TimeMS >= g.ExpiresAtMS {
		m.met["outlived its grant"]++
	}
	if m.netMinor < 0 {
		m.met["free in debt"]++
	}
	before := g.wonMinor
	if g.wonMinor += op.WinMinor; g.MaxWinMinor > 0 && g.wonMinor > g.MaxWinMinor {
		g.wonMinor = g.MaxWinMinor
		m.met["capped"]++
	}
	return g.wonMinor - before
}

func (m *promotionModel) resolveAfterNewEpoch() {
	m.newEpoch()
	for _, game := range []string{"lines", "spins"} {
		r, how := m.rounds[game], []wallet.Resolution{wallet.Refund, wallet.PayWinSoFar}[m.r.IntN(2)]
		if r == nil {
			continue
		}
		m.expect("ok", resolve(m.id, r.number, "ann", how))
		m.expect("ok", resolve(m.id, r.number, "bob", how))
		switch {
		case how == wallet.PayWinSoFar:
			if m.netMinor += r.winMinor; r.grant != nil {
				m.met["free payout"]++
			}
		case r.grant == nil:
			m.netMinor += r.costMinor
		default:
			r.grant.played--
			r.grant.wonMinor -= r.winMinor
			m.promotionMinor += naiveStakeMinor
			m.met["free refund"]++
		}
	}
	clear(m.rounds)
}

func (m *promotionModel) compareBooks() {
	var heldMinor int64
	for _, r := range m.rounds {
		heldMinor += r.costMinor + r.winMinor
	}
	v := m.w.view(m.id)
	escrow, promotion := m.w.s.EscrowAndPromotion(operator, "JPY")
	if v.BalanceMinor != max(m.netMinor, 0) || v.DebtMinor != max(-m.netMinor, 0) || v.HeldMinor != heldMinor || escrow != heldMinor || promotion != m.promotionMinor {
		m.t.Fatalf("turn %d: %+v, escrow %d, promotion %d; want net %d, held %d, promotion %d", m.turn, v, escrow, promotion, m.netMinor, heldMinor, m.promotionMinor)
	}
	for id, g := range m.grants {
		i := slices.IndexFunc(v.Grants, func(got wallet.GrantView) bool { return got.GrantID == id })
		if i < 0 && m.left(g) > 0 || i >= 0 && (v.Grants[i].RoundsLeft != m.left(g) || v.Grants[i].WonMinor != g.wonMinor) {
			m.t.Fatalf("turn %d: %+v, want %+v among them", m.turn, v.Grants, g)
		}
	}
	checkSums(m.t, m.w.s)
}
