package wallet

// CancelFreeRounds cancels the rounds of a grant that have not started.
type CancelFreeRounds struct {
	Meta
	Operator string
	Wallet   ID
	GrantID  string
}

// Kind implements Op.
func (*CancelFreeRounds) Kind() Kind { return KindCancelFreeRounds }

func (o *CancelFreeRounds) encode(w *writer) {
	o.Meta.encode(w)
	w.string(o.Operator)
	w.id(o.Wallet)
	w.string(o.GrantID)
}

func (o *CancelFreeRounds) decode(r *reader) {
	o.Meta.decode(r)
	o.Operator, o.Wallet, o.GrantID = r.string(), r.id(), r.string()
}

func (o *CancelFreeRounds) decided(s *Shard) (*Result, error) {
	if err := s.checkOwner(o.Operator, o.Wallet); err != nil {
		return nil, err
	}
	// The key covers the whole request, so there is no body to compare.
	return s.decidedCash(purposeKey(o.Wallet, o.GrantID, purposeCancelGrant), func() Hash { return Hash{} })
}

func (o *CancelFreeRounds) apply(s *Shard) (*Result, error) {
	if res, err := o.decided(s); res != nil || err != nil {
		return res, err
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	a := s.account(o.Wallet)
	// A restore cancels a grant without reading the key files.
	isListed := s.version >= versionReplay && s.grantsOf(a).find(o.GrantID) != nil
	if !isListed && !s.keyUsed(purposeKey(o.Wallet, o.GrantID, purposeGrant)) {
		return nil, refuse(CodeUnknownGrant, "the wallet has no grant %q", o.GrantID)
	}
	a.seq++
	res := s.walletResult(a)
	res.Free.GrantID = o.GrantID
	list := s.grantsOf(a)
	if g := list.find(o.GrantID); g != nil {
		res.Free.RoundsCancelled = g.roundsLeft(s.nowMS)
		g.cancelled = true
		s.setGrants(a, list)
	}
	s.keepCash(purposeKey(o.Wallet, o.GrantID, purposeCancelGrant), &cashRecord{})
	return res, nil
}
