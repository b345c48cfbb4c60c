package wallet_test

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// TestShard_NaiveRestores compares payments and corrections with a naive model, across blocks,
// snapshots and restores to earlier states. Two brands use the same transaction ids.
func TestShard_NaiveRestores(t *testing.T) {
	met := map[string]int{}
	for seed := range tier.Small[uint64](10, 30) {
		m := &restoreModel{world: newWorld(t), r: rand.New(rand.NewPCG(seed, 49)), met: met}
		m.now = naiveBooks{booked: map[naiveID]naivePayment{}, undone: map[naiveID]naivePayment{}}
		m.must(&wallet.Activate{Version: wallet.Version}, &wallet.RequireTokens{})
		for i, brand := range restoreBrands {
			m.must(&wallet.OpenWallet{Operator: brand, Currency: "EUR", Wallet: walletID(byte(i))})
		}
		m.backUp()
		for turn := range 400 {
			m.act(turn)
			m.compare()
		}
	}
	for _, outcome := range []string{
		"new deposit: player_blocked", "new withdraw: player_blocked", "new withdraw: insufficient_funds", "new withdraw: second_approver_required",
		"new correction: second_approver_required", "new correction: ok despite a block", "new correction: repeat", "new reverse: invalid",
		"undone deposit: ok despite a block", "undone withdraw: ok despite a block", "undone reverse: ok", "undone chargeback: ok", "undone correction: ok",
		"undone deposit: key_reused", "undone twice", "cancelled", "withdrawal left a debt",
	} {
		if met[outcome] == 0 {
			t.Errorf("no operation led to %q: %v", outcome, met)
		}
	}
}

// restoreBrands own the wallets 0 and 1. The second requires a second approver.
var restoreBrands = [2]string{operator, "strict"}

type naiveID struct{ wallet, number int }

// naivePayment is a request. The zero kind is a tombstone.
type naivePayment struct {
	naiveID
	kind wallet.Kind
	// changeMinor is negative for a debit. A reversal has original instead.
	changeMinor int64
	original    int
}

func (p naivePayment) op(approved bool) wallet.Op {
	c := cash(walletID(byte(p.wallet)), fmt.Sprint(p.number), max(p.changeMinor, -p.changeMinor))
	c.Operator, c.Approver, c.ApproverVerified = restoreBrands[p.wallet], "bob", approved
	c.Meta = wallet.Meta{Actor: wallet.TokenActor(c.Operator, "ann"), Reason: "a ticket"}
	switch p.kind {
	case wallet.KindDeposit:
		return &wallet.Deposit{Cash: c}
	case wallet.KindWithdraw:
		return &wallet.Withdraw{Cash: c}
	case wallet.KindChargeback:
		return &wallet.Chargeback{Cash: c}
	case wallet.KindCorrection:
		c.AmountMinor = p.changeMinor
		return &wallet.Correction{Cash: c}
	default:
		return &wallet.Reverse{
			Meta: c.Meta, Operator: c.Operator, Wallet: c.Wallet, TransactionID: c.TransactionID, Original: fmt.Sprint(p.original), Approver: "bob", ApproverVerified: approved,
		}
	}
}

type naiveBooks struct {
	netMinor       [2]int64
	blocked        [2]bool
	booked, undone map[naiveID]naivePayment
	reversed       []naiveID
}

func (b naiveBooks) clone() naiveBooks {
	b.booked, b.undone, b.reversed = maps.Clone(b.booked), maps.Clone(b.undone), slices.Clone(b.reversed)
	return b
}

func (b naiveBooks) expect(p naivePayment, approved bool) string {
	first, used := b.booked[p.naiveID]
	listed, undone := b.undone[p.naiveID]
	switch {
	case used && first.kind == 0:
		return "reversed"
	case used && first == p:
		return "repeat"
	case used, undone && listed != p:
		return "key_reused"
	case undone:
	case b.blocked[p.wallet] && (p.kind == wallet.KindDeposit || p.kind == wallet.KindWithdraw):
		return "player_blocked"
	case !approved && (p.kind == wallet.KindCorrection || p.wallet == 1 && p.kind != wallet.KindDeposit):
		return "second_approver_required"
	case p.kind == wallet.KindWithdraw && b.netMinor[p.wallet]+p.changeMinor < b.reservedMinor(p.wallet):
		return "insufficient_funds"
	}
	return b.expectOfOriginal(p)
}

func (b naiveBooks) reservedMinor(wallet int) (sum int64) {
	for id, p := range b.undone {
		if id.wallet == wallet {
			sum += max(-p.changeMinor, 0)
		}
	}
	return sum
}

func (b naiveBooks) expectOfOriginal(p naivePayment) string {
	id := naiveID{p.wallet, p.original}
	switch {
	case p.kind != wallet.KindReverse:
	case slices.Contains(b.reversed, id):
		return "already_reversed"
	case b.booked[id].kind == wallet.KindReverse:
		return "reversal_of_reversal"
	case b.booked[id].kind == wallet.KindCorrection:
		return "invalid"
	}
	return "ok"
}

type restoreModel struct {
	*world
	r   *rand.Rand
	met map[string]int

	now, backedUp naiveBooks
	backup        *wallet.Frozen
	// sent holds every payment that was ever booked, and later those since the backup.
	sent, later []naivePayment
}

func (m *restoreModel) act(turn int) {
	switch dice, i := m.r.IntN(100), m.r.IntN(2); {
	case dice < 3:
		m.backUp()
	case dice < 8:
		m.restore()
	case dice < 12:
		m.s = restored(m.t, m.s)
	case dice < 20:
		order := blockOrder(walletID(byte(i)), fmt.Sprint(turn), 0)
		if m.now.blocked[i] = !m.now.blocked[i]; m.now.blocked[i] {
			order.Blocked = wallet.BlockedPlay | wallet.BlockedDeposit | wallet.BlockedWithdraw
		}
		m.must(order)
	case dice < 50 && len(m.sent) > 0:
		m.pay(m.sent[m.r.IntN(len(m.sent))])
	default:
		kinds := []wallet.Kind{wallet.KindDeposit, wallet.KindDeposit, wallet.KindWithdraw, wallet.KindChargeback, wallet.KindCorrection, wallet.KindReverse}
		p := naivePayment{naiveID: naiveID{i, turn/2 + m.r.IntN(9)}, kind: kinds[m.r.IntN(len(kinds))], changeMinor: 1 + m.r.Int64N(50)}
		if p.kind == wallet.KindReverse {
			p.changeMinor, p.original = 0, p.number-1-m.r.IntN(9)
		} else if p.kind != wallet.KindDeposit && (p.kind != wallet.KindCorrection || turn%2 == 0) {
			p.changeMinor *= -1
		}
		m.pay(p)
	}
}

func (m *restoreModel) pay(p naivePayment) {
	b, approved := &m.now, m.r.IntN(3) > 0
	listed, undone := b.undone[p.naiveID]
	if rebooks := m.s.Rebooks(p.op(approved)) != nil; rebooks != (listed == p) {
		m.t.Fatalf("%+v: Rebooks is %t, and the undone payment is %+v", p, rebooks, listed)
	}
	res := m.apply(p.op(approved))[0]
	got := string(res.Code)
	if res.Effect == wallet.Applied {
		got = map[bool]string{false: "ok", true: "repeat"}[res.Repeat]
	}
	if want := b.expect(p, approved); got != want {
		m.t.Fatalf("%+v: got %s (%s), want %s", p, got, res.Detail, want)
	}
	outcome := fmt.Sprintf("%s %s: %s", map[bool]string{false: "new", true: "undone"}[undone], p.kind, got)
	if m.met[outcome]++; got != "ok" {
		return
	}
	if b.blocked[p.wallet] {
		m.met[outcome+" despite a block"]++
	}
	m.book(p)
}

func (m *restoreModel) book(p naivePayment) {
	b := &m.now
	m.sent, m.later, b.booked[p.naiveID] = append(m.sent, p), append(m.later, p), p
	delete(b.undone, p.naiveID)
	if b.netMinor[p.wallet] += p.changeMinor; p.kind == wallet.KindWithdraw && b.netMinor[p.wallet] < 0 {
		m.met["withdrawal left a debt"]++
	}
	if p.kind != wallet.KindReverse {
		return
	}
	id := naiveID{p.wallet, p.original}
	original := b.booked[id] // a tombstone if there is none
	b.netMinor[p.wallet] -= original.changeMinor
	b.booked[id], b.reversed = original, append(b.reversed, id)
	if _, undone := b.undone[id]; undone {
		delete(b.undone, id)
		m.met["cancelled"]++
	}
}

func (m *restoreModel) backUp() { m.backup, m.backedUp, m.later = m.s.Freeze(), m.now.clone(), nil }

func (m *restoreModel) restore() {
	var snapshot bytes.Buffer
	_, err := m.backup.WriteTo(&snapshot)
	if err == nil {
		m.s, err = wallet.RestoreFrom(&snapshot)
	}
	if err != nil {
		m.t.Fatalf("restore: %v", err)
	}
	head := m.s.Head()
	m.now, m.seq, m.chain = m.backedUp, head.Seq, head.Hash
	m.must(&wallet.NewEpoch{Cluster: fmt.Sprint("after ", head.Epoch), Epoch: head.Epoch + 1})
	for i, p := range m.later {
		op := &wallet.UndonePayment{Epoch: head.Epoch, Seq: uint64(i), MovedMinor: p.changeMinor}
		op.Payment, _ = wallet.PaymentOf(p.op(true))
		if _, again := m.now.undone[p.naiveID]; again {
			m.refused(wallet.NotApplied, wallet.CodeKeyReused, op)
			m.met["undone twice"]++
			continue
		}
		before := m.view(op.Payment.Wallet)
		m.must(op)
		if m.now.undone[p.naiveID] = p; m.view(op.Payment.Wallet).LastSeq != before.LastSeq {
			m.t.Fatalf("an undone payment became a line of the statement")
		}
	}
	m.backUp()
}

func (m *restoreModel) compare() {
	for i, netMinor := range m.now.netMinor {
		if v := m.view(walletID(byte(i))); v.BalanceMinor != max(netMinor, 0) || v.DebtMinor != max(-netMinor, 0) || v.ReservedMinor != m.now.reservedMinor(i) {
			m.t.Fatalf("%+v, want a net balance of %d", v, netMinor)
		}
	}
	if got := len(m.s.UndonePayments()); got != len(m.now.undone) {
		m.t.Fatalf("%d undone payments, want %d", got, len(m.now.undone))
	}
}
