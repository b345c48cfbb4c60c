package wallet_test

import (
	"slices"
	"strconv"

	"github.com/edgereel/edgereel/wallet"
)

// cycleMS is the shortest time between two rounds of one of the brands.
const cycleMS = 800

// seat is a wallet's session of one game; session 0 is none.
type seat struct {
	game          string
	session, step uint64
	seed          [32]byte
	openedMS      int64
	openedShardMS int64
	round         *cycle
}

// doneOp is an operation that was carried out, to be sent again.
type doneOp struct {
	op  wallet.Op
	seq uint64
}

func (l *life) did(op wallet.Op, res *wallet.Result) {
	l.done = append(l.done, doneOp{op, res.Seq})
	if again := l.do(op); !again.Repeat || again.Seq != res.Seq {
		l.t.Fatalf("the retry of %+v: %+v, first %+v", op, again, res)
	}
}

// late sends a copy of what was carried out at any time before: it changes nothing.
func (l *life) late(i int) {
	if len(l.done) == 0 {
		return
	}
	d := l.done[l.recent(len(l.done))]
	l.met["late"]++
	switch res := l.do(d.op); {
	case res.Repeat && res.Seq == d.seq, res.Code == wallet.CodeAlreadyDecided && res.Effect == wallet.Unknown:
	case d.op.Kind() == wallet.KindCloseSession && res.Code == wallet.CodeSessionExpired: // it ended with its epoch
	case d.op.Kind() == wallet.KindOpenSession && res.Effect != wallet.Applied: // its key is forgotten, its number is not
	default:
		l.t.Fatalf("operation %d: a late copy of %+v: %+v", i, d.op, res)
	}
}

// commit has the seed of the wallet's next session committed.
func (l *life) commit(i int, s *place) {
	p := l.n.purses[s.id]
	basis, _, _ := l.w.s.PrepareCommit(s.id)
	op := commitOp(s.id, basis.Session, max(basis.Epoch, 1), byte(l.r.IntN(3)))
	res := l.do(op)
	if l.n.version < 5 {
		if l.heard(&res) != "unsupported_version" {
			l.t.Fatalf("operation %d: a seed is committed in version %d: %+v", i, l.n.version, res)
		}
		return
	}
	l.met["committed"]++
	shown := res.View.NextCommitment
	// One that nobody used for a day may give way.
	if held := !p.next.IsZero(); shown != p.next && held && l.n.ms-p.committedMS < dayMS || shown != p.next && shown != op.Commitment {
		l.t.Fatalf("operation %d: %s is committed, %s was", i, shown, p.next)
	}
	if shown != p.next {
		p.next, p.committedMS = shown, l.n.ms
	}
}

// sit opens a session with the seed that was committed for it, if there is one: never another.
func (l *life) sit(i int, s *place, at *seat) {
	p, key := l.n.purses[s.id], strconv.Itoa(i)
	basis, _, _ := l.w.s.PrepareSession(s.id, key, at.game)
	op := l.w.sessionOp(s.id, key, at.game)
	seed := seedOf(s.id, basis.Session)
	if next := basis.Next; next != nil {
		if res := l.do(op); res.Code != wallet.CodeStaleEvaluation {
			l.t.Fatalf("operation %d: a session takes another seed than %s: %+v", i, next.Commitment, res)
		}
		l.met["another seed"]++
		op.Commitment, op.Sealed, op.KeyID = next.Commitment, next.Sealed, next.KeyID
		seed[31] ^= next.Sealed[0] // as commitOp draws it
	}
	res := l.do(op)
	switch got := l.heard(&res); {
	case p.blocked && got == "player_blocked":
		return
	case p.blocked || got != "ok":
		l.t.Fatalf("operation %d: a session opens: %+v, blocked %v", i, res, p.blocked)
	case !p.next.IsZero() && l.n.ms-p.committedMS < dayMS && res.Commitment != p.next:
		l.t.Fatalf("operation %d: a session opens with %s, committed was %s", i, res.Commitment, p.next)
	}
	at.session, at.step, at.seed, at.openedMS, at.round, p.next = res.Session, 1, seed, l.n.ms, nil, wallet.Hash{}
	at.openedShardMS = res.TimeMS
	l.did(op, &res)
}

// stakes gives the least and greatest stake of a wallet at a game.
func (n *naive) stakes(s *place, game string) (least, greatest int64) {
	least, greatest = 10, 10_000
	for _, brand := range []string{"", s.operator} {
		for _, x := range n.limits {
			if game == "lines" && x.Operator == brand && x.Currency == s.currency {
				least, greatest = x.MinStakeMinor, x.MaxStakeMinor
			}
		}
	}
	return least, greatest
}

// play makes one step at a game, sends it twice, and rotates sessions that are due. Some
// steps end in an incident.
func (l *life) play(i int, s *place, at *seat) {
	if at.session == 0 {
		l.sit(i, s, at)
		return
	}
	l.do(&wallet.Read{Wallet: s.id}) // what the step is prepared on knows the time
	p, r := l.n.purses[s.id], at.round
	req, o := spin(s.id, at.session, at.step, 20*(1+l.r.Int64N(6))), outcome{win: l.r.Int64N(400)}
	cost := req.StakeMinor
	if l.r.IntN(4) == 0 {
		req.Mode, cost = "ante", cost*5/4
	}
	if r != nil {
		req, o.win = further(s.id, at.session, at.step), min(o.win, r.stake*500-r.win)
	}
	if l.r.IntN(3) == 0 {
		o.next, o.state = 1, []byte{byte(i)}
	}
	var op wallet.Op = l.w.play(req, o)
	fails := l.r.IntN(12) == 0
	if fails {
		op, o.win = l.w.incident(req), 0
	}
	res := l.do(op)
	if got := l.heard(&res); !l.allowed(s, at, &req, cost, got) {
		l.t.Fatalf("operation %d: a step comes to %s (%s); purse %+v, round %+v", i, got, res.Detail, p, r)
	} else if got != "ok" {
		if got == "session_expired" {
			l.leave(i, s, at)
		}
		return
	}
	l.met["played"]++
	at.step++
	if r == nil && !fails {
		r = &cycle{number: res.Round, stake: req.StakeMinor, cost: cost, openedShardMS: at.openedShardMS}
		at.round, p.rounds, p.beganMS = r, append(p.rounds, r), l.n.ms
		p.balance, p.beganShardMS = p.balance-cost, l.w.s.Head().TimeMS
	}
	if at.round != nil && l.n.version >= 5 {
		at.round.steppedMS, at.round.approver = l.n.ms, ""
		if !fails {
			at.round.steppedShardMS = l.w.s.Head().TimeMS
		}
	}
	switch {
	case fails && r != nil:
		r.frozen = true
	case fails:
	default:
		if r.win += o.win; o.next == 0 {
			l.over(s, r, r.win)
		}
	}
	l.did(op, &res)
	if fails {
		l.do(l.catalogue("lines", l.n.limits))
		l.do(l.catalogue("spins", nil))
	}
}

// allowed says whether an answer is one that a step may get now.
func (l *life) allowed(s *place, at *seat, req *wallet.PlayRequest, cost int64, got string) bool {
	p, r := l.n.purses[s.id], at.round
	least, greatest := l.n.stakes(s, at.game)
	// Shard time stands still where the clocks were behind it, and until they agree in a new
	// epoch. From version 5 on it is set back, and counts from then on.
	since := l.w.s.Head().TimeMS - p.beganShardMS
	if since < 0 && l.n.version >= 5 {
		since = l.w.s.Head().TimeMS - l.backShardMS
	}
	clocksBack := since >= 0 && since < cycleMS || l.n.ms-l.backMS < cycleMS
	tooFast := s.operator == "beta" && l.n.ms-p.beganMS < cycleMS
	switch {
	case p.blocked:
		return got == "player_blocked"
	case r != nil && r.frozen:
		return got == "round_frozen"
	case r != nil:
		return got == "ok"
	case req.StakeMinor < least || req.StakeMinor > greatest:
		return got == "stake_limit"
	case got == "session_expired":
		return l.n.ms-at.openedMS >= dayMS
	case cost > p.balance:
		return got == "insufficient_funds"
	case got == "overflow": // the wallet or its brand has no room for the greatest win
		return p.balance > 1e15 || l.rich(s)
	case got == "too_fast":
		return tooFast || s.operator == "beta" && clocksBack
	}
	return got == "ok" && !tooFast
}

// rich says whether a brand's accounts in a currency may be full.
func (l *life) rich(s *place) bool {
	return slices.ContainsFunc(l.sent, func(o *order) bool { return o.brand == s.operator && o.amount > 1e15 })
}

func (l *life) leave(i int, s *place, at *seat) {
	op := &wallet.CloseSession{Wallet: s.id, Session: at.session, Seed: at.seed}
	res := l.do(op)
	if res.Code != "" {
		l.t.Fatalf("operation %d: close: %s", i, res.Detail)
	}
	at.session = 0
	l.did(op, &res)
}

// over ends a round.
func (l *life) over(s *place, r *cycle, pays int64) {
	p := l.n.purses[s.id]
	p.credit(pays)
	p.rounds = slices.DeleteFunc(p.rounds, func(x *cycle) bool { return x == r })
	for _, at := range s.seats {
		if at.round == r {
			at.round = nil
		}
	}
}
