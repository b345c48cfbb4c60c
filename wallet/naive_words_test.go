package wallet_test

import (
	"errors"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// said is one person's word about one round.
type said struct {
	round          uint64
	person, reason string
	how            wallet.Resolution
	seq            uint64
	version        uint8
	// unverified is true if the request does not come with the person's own token.
	unverified bool
}

// surelyKept is how many of a wallet's last words answer whatever else was said.
const surelyKept = 4

// speak has a person say how a round shall end: one that waits, one that is played, or one
// that is over, often in words that were used.
func (l *life) speak(i int, s *place) {
	p := l.n.purses[s.id]
	now := said{
		person: []string{"ann", "bob", "eve"}[l.r.IntN(3)], reason: []string{"a", "b"}[l.r.IntN(2)],
		how: []wallet.Resolution{wallet.Refund, wallet.PayWinSoFar}[l.r.IntN(2)], version: l.n.version,
	}
	switch {
	case len(p.words) > 0 && l.r.IntN(3) == 0:
		now = p.words[l.recent(len(p.words))]
		now.version = l.n.version
	case len(p.rounds) > 0:
		now.round = p.rounds[l.r.IntN(len(p.rounds))].number
	default:
		return
	}
	k := slices.IndexFunc(p.rounds, func(r *cycle) bool { return r.number == now.round })
	var r *cycle
	if k >= 0 {
		r = p.rounds[k]
	}
	op := because(now.reason, resolve(s.id, now.round, now.person, now.how))
	if now.unverified = l.n.version < 6 || l.r.IntN(4) == 0; !now.unverified {
		op.Actor = wallet.TokenActor(s.operator, now.person)
	}
	seq, sure := p.answered(&now, r, l.n.byTokenSeq)
	res := l.do(op)
	got := l.heard(&res)
	if got == "repeat" && seq[res.Seq] {
		return
	}
	want := l.comesTo(p, &now, r)
	if sure || got != want && !(want == "unknown_round" && got == "already_decided" && len(p.words) > surelyKept) {
		l.t.Fatalf("operation %d: %+v comes to %s at %d (%s), want %s, or a repeat of %v; round %+v", i, now, got, res.Seq, res.Detail, want, seq, r)
	}
	if got != "ok" {
		return
	}
	now.seq = res.Seq
	p.words = append(p.words, now)
	if r.approver == "" || r.approver == now.person {
		if !r.frozen {
			l.met["abandoned"]++
		}
		r.approver, r.how, r.frozen = now.person, now.how, r.frozen || l.n.version < 6
		return
	}
	l.met["resolved"]++
	if l.n.byTokenSeq != 0 {
		l.met["resolved by token"]++
	}
	if now.how == wallet.Refund {
		l.over(s, r, r.cost)
	} else {
		l.over(s, r, r.win)
	}
}

// answered gives the operations that a word may be answered with, and whether it has to be.
func (p *purse) answered(now *said, r *cycle, byTokenSeq uint64) (seqs map[uint64]bool, sure bool) {
	seqs = map[uint64]bool{}
	standing := r != nil && r.approver == now.person && r.how == now.how
	for k, w := range p.words {
		if w.round != now.round || w.how != now.how {
			continue
		}
		if w.person != now.person {
			// Up to version 4 both persons have the answer of the second.
			seqs[w.seq] = r == nil && w.version < 5
			continue
		}
		if r != nil && w.seq < byTokenSeq && w.how != wallet.Freeze {
			seqs[w.seq] = now.unverified // with a token, a voided approval is given again
			continue
		}
		if r == nil || standing || w.reason == now.reason {
			seqs[w.seq] = true
			sure = sure || standing || w.version >= 5 && len(p.words)-k <= surelyKept
		}
	}
	return seqs, sure
}

// comesTo says what a new word leads to.
func (l *life) comesTo(p *purse, now *said, r *cycle) string {
	switch {
	case r == nil:
		return "unknown_round"
	case now.how == wallet.Freeze: // said before, and forgotten
		return "round_frozen"
	case !r.frozen && !p.blocked && !l.pastTerm(p, r) && (l.n.version < 5 || l.shardAge(r.openedShardMS) < 30*dayMS):
		return "round_not_frozen"
	case l.n.byTokenSeq != 0 && now.unverified:
		return "second_approver_required"
	case (r.stopped || l.n.version >= 6 && !r.seedLost) && paysLess(now.how, r.cost, r.win): // no quarantine lasts here
		return "invalid"
	case r.approver != "" && r.approver != now.person && r.how != now.how:
		return "resolution_mismatch"
	}
	return "ok"
}

func paysLess(how wallet.Resolution, cost, win int64) bool {
	return how == wallet.Refund && cost < win || how == wallet.PayWinSoFar && win < cost
}

// playOn has the declared strategy take the next step of a round.
func (l *life) playOn(i int, s *place) {
	l.do(&wallet.Read{Wallet: s.id}) // what the step is prepared on knows the time
	p := l.n.purses[s.id]
	if len(p.rounds) == 0 {
		return
	}
	r := p.rounds[l.r.IntN(len(p.rounds))]
	asked := said{round: r.number, person: "eve", reason: "left", how: wallet.PlayOn, version: l.n.version}
	req, _, repeat, err := l.w.s.PreparePlayOn(wallet.Ref{Wallet: s.id, Number: r.number}, asked.person)
	want, got := l.comesTo(p, &said{person: r.approver}, r), "ok"
	if r.frozen && (!r.stopped || r.seedLost || l.n.version < 6) {
		want = "round_frozen"
	}
	var refused *wallet.Refusal
	if errors.As(err, &refused) {
		got = string(refused.Code)
	}
	if repeat != nil || got != want {
		l.t.Fatalf("operation %d: round %+v is played on: %s (%v), want %s; repeat %v", i, r, got, err, want, repeat)
	}
	if got != "ok" {
		return
	}
	l.strategyStep(i, s, r, req, asked)
}

// strategyStep commits a step that was prepared on the player's behalf.
func (l *life) strategyStep(i int, s *place, r *cycle, req wallet.PlayRequest, asked said) {
	p := l.n.purses[s.id]
	o := outcome{win: min(l.r.Int64N(400), r.stake*500-r.win)}
	if l.r.IntN(3) == 0 {
		o.next, o.state = 1, []byte{byte(i)}
	}
	op := l.w.play(req, o)
	op.Reason = asked.reason
	res := l.do(op)
	if l.heard(&res) != "ok" {
		l.t.Fatalf("operation %d: a step of the strategy comes to %+v", i, res)
	}
	l.met["played on"]++
	s.seats[slices.IndexFunc(s.seats, func(at *seat) bool { return at.round == r })].step++
	if r.approver = ""; l.n.version < 6 {
		r.steppedMS, r.steppedShardMS = l.n.ms, res.TimeMS
	}
	if r.win += o.win; o.next == 0 {
		l.over(s, r, r.win)
		asked.seq = res.Seq
		p.words = append(p.words, asked)
	}
	l.did(op, &res)
}

// freeze has a person stop a round.
func (l *life) freeze(i int, s *place) {
	p := l.n.purses[s.id]
	if len(p.rounds) == 0 {
		return
	}
	r := p.rounds[l.r.IntN(len(p.rounds))]
	now := said{round: r.number, person: "eve", reason: "stuck", how: wallet.Freeze, version: l.n.version}
	op := because(now.reason, resolve(s.id, now.round, now.person, now.how))
	res := l.do(op)
	got, still := l.heard(&res), l.n.ms-r.steppedMS
	ok := got == "ok"
	switch {
	case l.n.version < 5:
		ok = got == "unsupported_version"
	case r.frozen:
		ok = got == "round_frozen" || got == "repeat" && r.stopped
	case r.steppedMS == 0 || still < dayMS-hourMS:
		ok = got == "round_not_still"
	case still < dayMS+hourMS || l.backMS >= r.steppedMS: // shard time may be an hour off, and was set back
		ok = ok || got == "round_not_still"
	}
	if !ok {
		l.t.Fatalf("operation %d: round %+v is frozen after %d ms: %s (%s)", i, r, still, got, res.Detail)
	}
	if got != "ok" {
		return
	}
	l.met["stopped"]++
	r.frozen, r.stopped, now.seq = true, true, res.Seq
	p.words = append(p.words, now)
	l.did(op, &res)
}
