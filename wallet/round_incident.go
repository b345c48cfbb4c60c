package wallet

// Incident records that the module failed during a step. If it was the first step of a
// round, nothing is debited. Otherwise the round is frozen until it is resolved.
type Incident struct {
	Meta
	PlayRequest
	Basis
	// Trap is the kind of failure, such as "trap" or "bad_output".
	Trap        string
	DrawsDigest Hash
	Draws       uint32
}

// Kind implements Op.
func (*Incident) Kind() Kind { return KindIncident }

func (o *Incident) encode(w *writer) {
	o.Meta.encode(w)
	o.PlayRequest.encode(w)
	o.Basis.encode(w)
	w.string(o.Trap)
	w.hash(o.DrawsDigest)
	w.uint(uint64(o.Draws))
	encodeLater(w, &o.Basis, &o.PlayRequest, false)
}

func (o *Incident) decode(r *reader) {
	o.Meta.decode(r)
	o.PlayRequest.decode(r)
	o.Basis.decode(r)
	o.Trap, o.DrawsDigest, o.Draws = r.string(), r.hash(), r.uint32()
	decodeLater(r, &o.Basis, &o.PlayRequest)
}

func (o *Incident) fieldsVersion() uint8 {
	return stepVersion(&o.Basis, &o.PlayRequest)
}

// apply records the failed step, consumes its nonce and quarantines (disables) the
// module in this shard. It debits nothing. If the step was the first of a round, the
// round's number is consumed too, so that no later round has the same number.
func (o *Incident) apply(s *Shard) (*Result, error) {
	ev, repeat, err := s.PreparePlay(o.PlayRequest)
	if repeat != nil || err != nil {
		return repeat, err
	}
	if err := checkEvaluated(&o.Basis, &ev); err != nil {
		return nil, err
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	if !validName(o.Trap) {
		return nil, refuse(CodeInvalid, "an incident must name the kind of failure")
	}
	a := s.account(o.Wallet)
	ses, _ := a.find(o.Session)
	ses.decided, ses.nonce = o.Step, ev.Nonce
	s.quarantined[o.Digest] = struct{}{}
	s.countIncident(o.Digest, ev.mode.Name)
	a.seq++
	res := s.walletResult(a)
	res.Reality, res.Carry = s.realityCheck(a), CarryResult{BeforeFraction: a.carryFraction, Fraction: a.carryFraction}
	if r := ses.round; r != nil {
		r.frozen, r.stopped = true, false // the failed step must never be played again
		r.voidApproval()
		res.Carry.RoundWinFraction = r.win.fraction
		res.RoundWinMinor, res.Jackpot, res.Free = r.wonMinor(), r.jackpot, s.freeResult(a, r.grantID, r.capped.minor)
		res.Casino = s.followRound(a, roundChange{game: ses.game, round: r})
	} else {
		a.lastRound, res.Free, res.Casino = ev.Round, s.freeResult(a, o.GrantID, 0), s.cancelDebit(a, o.Debit)
	}
	res.Game, res.Session, res.Round, res.Step, res.Nonce = ses.game, ses.number, ev.Round, o.Step, ev.Nonce
	res.Digest, res.DrawsDigest, res.Incident, res.RoundOpen = ev.Digest, o.DrawsDigest, o.Trap, ses.round != nil
	return res, nil
}
