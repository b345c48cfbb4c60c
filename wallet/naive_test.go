package wallet_test

import (
	"math"

	"github.com/edgereel/edgereel/wallet"
)

// naive is a ledger as a child would keep it: a purse for each wallet and a list of what
// was paid. It knows no chain and no formats. Other than the model beside TestShard_Model it
// meets months, several brands and currencies, amounts at the edge of 64 bits, clocks that
// lie, and upgrades in the middle.
type naive struct {
	version uint8
	// ms is the time that has passed, whatever the clocks say.
	ms     int64
	purses map[wallet.ID]*purse
	paid   map[string]*payment
	// second has the brands that want a second person, limits the stakes of some wallets.
	second map[string]bool
	limits []wallet.StakeLimit
	// byTokenSeq is the operation from which approvers need tokens, or 0.
	byTokenSeq uint64
	// revision counts the changes of operators' settings.
	revision uint64
}

type purse struct {
	balance, debt int64
	rounds        []*cycle
	words         []said
	// next is the seed committed for the next session, zero for none.
	next        wallet.Hash
	committedMS int64
	redeemed    []redeemed
	// blocked keeps the player from everything but reversals.
	blocked bool
	// beganMS is when the last round began, beganShardMS the shard's time then.
	beganMS, beganShardMS int64
	// termMS is the operator's term for abandoned rounds, or 0.
	termMS int64
}

// cycle is an open round. openedShardMS is when its session was opened.
type cycle struct {
	number           uint64
	stake, cost, win int64
	openedShardMS    int64
	frozen           bool
	// steppedMS is when its last step was decided, 0 for before version 5; stopped says that a
	// person froze it.
	steppedMS int64
	stopped   bool
	// steppedShardMS is the shard time at steppedMS.
	steppedShardMS int64
	// seedLost is true if the round is from an earlier epoch.
	seedLost bool
	// approver is the first person who spoke about it, and how what they want.
	approver string
	how      wallet.Resolution
}

type payment struct {
	body     string
	wallet   wallet.ID
	kind     byte // d, w, r, or t for a tombstone
	amount   int64
	ms       int64
	reversed bool
	seq      uint64
}

// keptMS is how long a key answers at least.
const keptMS = 124 * dayMS

func (p *purse) credit(amount int64) {
	paid := min(p.debt, amount)
	p.debt -= paid
	p.balance += amount - paid
}

// room is what may come in so that the greatest win still fits.
func (p *purse) room() int64 {
	room := math.MaxInt64 - p.balance
	for _, r := range p.rounds {
		room -= r.cost + r.stake*500
	}
	return room
}

func (p *purse) held() (minor int64) {
	for _, r := range p.rounds {
		minor += r.cost + r.win
	}
	return minor
}

// order is one cash operation in the words of both ledgers.
type order struct {
	op       wallet.Op
	key      string
	original string
	// brand is the operator's name, alone says that only one person asks.
	brand string
	alone bool
	// verified is true if a token authenticated the approver.
	verified bool
	payment
}

// name is what a key is noted under: from version 5 on it is its wallet's, unless it was noted
// before.
func (n *naive) name(w wallet.ID, key string) string {
	if n.version < 5 || n.paid[key] != nil {
		return key
	}
	return key + " of " + w.String()
}

// answer gives what has to come of a request: ok, repeat, or a code; and whether its key, or the
// original's, is so old that it may have expired.
func (n *naive) answer(r *order) (want string, old bool) {
	if k := n.paid[n.name(r.wallet, r.key)]; k != nil {
		old = n.ms-k.ms >= keptMS
		switch {
		case k.kind == 't':
			return "reversed", old
		case k.body != r.body:
			return "key_reused", old
		}
		return "repeat", old
	}
	p := n.purses[r.wallet]
	o := n.paid[n.name(r.wallet, r.original)]
	switch {
	case r.kind != 'r' && n.version >= 5 && r.amount > 1e15, r.original == r.key:
		return "invalid", false
	case r.kind != 'r' && p.blocked:
		return "player_blocked", false
	case r.kind != 'd' && (r.alone || n.byTokenSeq != 0 && !r.verified) && n.second[r.brand]:
		return "second_approver_required", false
	case r.kind == 'd' && r.amount > p.room():
		return "overflow", false
	case r.kind == 'w' && r.amount > p.balance:
		return "insufficient_funds", false
	case r.kind != 'r' || o == nil:
		return "ok", false
	}
	old = n.ms-o.ms >= keptMS
	switch {
	case o.kind == 't' || o.reversed:
		return "already_reversed", old
	case o.kind == 'r':
		return "reversal_of_reversal", old
	case o.wallet != r.wallet:
		return "wallet_mismatch", old
	case o.kind == 'w' && o.amount > p.room():
		return "overflow", old
	}
	return "ok", old
}

// book takes in a request that was applied.
func (n *naive) book(r *order, seq uint64) {
	p, o := n.purses[r.wallet], n.paid[n.name(r.wallet, r.original)]
	switch {
	case r.kind == 'd':
		p.credit(r.amount)
	case r.kind == 'w':
		p.balance -= r.amount
	case o == nil:
		n.paid[n.name(r.wallet, r.original)] = &payment{kind: 't', ms: n.ms}
	case o.kind == 'w':
		p.credit(o.amount)
		o.reversed = true
	default:
		taken := min(o.amount, p.balance)
		p.balance -= taken
		if n.version >= 5 {
			p.debt += o.amount - taken
		}
		o.reversed = true
	}
	kept := r.payment
	kept.ms, kept.seq = n.ms, seq
	n.paid[n.name(r.wallet, r.key)] = &kept
}
