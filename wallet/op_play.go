package wallet

// Play is one evaluated step: stake, outcome and new round state in one
// operation, so that a half-settled spin cannot exist.
type Play struct {
	Meta
	PlayRequest
	Basis
	WinMinor     int64
	Closed       bool
	NextActions  uint32
	State        []byte
	DrawsDigest  Hash
	Draws        uint32
	Presentation []byte
}

// Kind implements Op.
func (*Play) Kind() Kind { return KindPlay }

func (o *Play) encode(w *writer) {
	o.Meta.encode(w)
	o.PlayRequest.encode(w)
	o.Basis.encode(w)
	w.int(o.WinMinor)
	w.bool(o.Closed)
	w.uint(uint64(o.NextActions))
	w.bytes(o.State)
	w.hash(o.DrawsDigest)
	w.uint(uint64(o.Draws))
	w.bytes(o.Presentation)
	encodeLater(w, &o.Basis, &o.PlayRequest)
}

func (o *Play) decode(r *reader) {
	o.Meta.decode(r)
	o.PlayRequest.decode(r)
	o.Basis.decode(r)
	o.WinMinor, o.Closed, o.NextActions, o.State = r.int(), r.bool(), r.uint32(), r.bytes()
	o.DrawsDigest, o.Draws, o.Presentation = r.hash(), r.uint32(), r.bytes()
	decodeLater(r, &o.Basis, &o.PlayRequest)
}

func (o *Play) fieldsVersion() uint8 {
	return stepVersion(&o.Basis, &o.PlayRequest)
}

// apply settles one evaluated step.
func (o *Play) apply(s *Shard) (*Result, error) {
	ev, repeat, err := s.PreparePlay(o.PlayRequest)
	if repeat != nil || err != nil {
		return repeat, err
	}
	if mutantLeaderRoundID {
		ev.Round = o.Round
	}
	if o.Basis != ev.Basis && !mutantStaleEvaluation {
		return nil, refuseRetryable(CodeStaleEvaluation, "the step was evaluated on another state")
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	if err := checkOutcome(o, &ev); err != nil {
		return nil, err
	}
	if mutantLocalRandomness {
		o.WinMinor = mutantRoll(ev.MaxWinMinor)
	}
	a := s.account(o.Wallet)
	ses, _ := a.find(o.Session)
	before, b := a.balance, s.booksOf(a)
	game, escrow := b.of(houseGame), b.of(houseEscrow)
	r := ses.round
	opens := r == nil
	if opens {
		if ses.scratch == nil {
			ses.scratch = &round{}
		}
		r = ses.scratch
		*r = round{
			number: ev.Round, digest: ev.Digest, mode: ev.mode, stakeMinor: o.StakeMinor, costMinor: ev.CostMinor,
			meter: ev.MeterVersion, fuel: ev.FuelPerStep, grantID: o.GrantID,
		}
	}
	var free FreeResult
	switch {
	case r.grantID != "":
		free, err = s.postFreeStep(a, r, o)
	case opens && o.Closed:
		net := o.WinMinor - ev.CostMinor
		err = s.post(posting{account: a, delta: net}, posting{house: game, delta: -net})
	case opens:
		err = s.post(posting{account: a, delta: -ev.CostMinor}, posting{house: escrow, delta: ev.CostMinor + o.WinMinor},
			posting{house: game, delta: -o.WinMinor})
	case o.Closed:
		held := r.costMinor + r.winMinor
		err = s.payOut(a, held, r.winMinor+o.WinMinor, 0)
	default:
		err = s.post(posting{house: escrow, delta: o.WinMinor}, posting{house: game, delta: -o.WinMinor})
	}
	if err != nil {
		return nil, err
	}
	win := o.WinMinor - free.CappedMinor
	s.moveRound(a, ses, r, o, win, opens)
	s.countStep(a, &o.PlayRequest, ev.CostMinor)
	if o.Closed {
		s.countPayout(a, r, r.winMinor)
		s.countRound(r)
		if o.Person != "" {
			a.keepApproval(s.approvalOf(&Resolve{Meta: o.Meta, Round: r.number, Approver: o.Person, Resolution: PlayOn}))
		}
	}
	ses.decided, ses.nonce = o.Step, ev.Nonce
	a.seq++
	res := s.walletResult(a)
	res.BalanceBeforeMinor, res.CostMinor, res.WinMinor, res.RoundWinMinor = before, ev.CostMinor, win, r.winMinor
	res.Free, res.Reality = free, s.realityCheck(a)
	res.Game, res.Session, res.Round, res.Step, res.Nonce = ses.game, ses.number, r.number, o.Step, ev.Nonce
	res.RoundOpen, res.NextActions, res.Digest, res.DrawsDigest = !o.Closed, r.nextActions, ev.Digest, o.DrawsDigest
	return res, nil
}

// checkOutcome checks a module's output against the ledger's limits. The leader has
// already checked it, so a failure here indicates a bug, not a bad request.
func checkOutcome(o *Play, ev *Evaluation) error {
	switch {
	case o.WinMinor < 0 || o.WinMinor > ev.MaxWinMinor:
		return refuse(CodeInvalid, "a win of %d is outside 0 to %d", o.WinMinor, ev.MaxWinMinor)
	case len(o.State) > maxRoundState || o.Closed && len(o.State) != 0:
		return refuse(CodeInvalid, "a round's state may have at most %d bytes, and must be empty once the round is closed", maxRoundState)
	case len(o.Presentation) > maxPresentation:
		return refuse(CodeInvalid, "a presentation may have at most %d bytes", maxPresentation)
	case !o.Closed && o.NextActions == 0:
		return refuse(CodeInvalid, "an open round must allow at least one next action")
	}
	return nil
}

// moveRound opens, continues or ends the round of a session.
func (s *Shard) moveRound(a *account, ses *session, r *round, o *Play, winMinor int64, opens bool) {
	heldBefore := int64(0)
	if opens {
		a.lastRound, a.lastRoundMS = r.number, s.nowMS
		ses.rounds++
	} else {
		heldBefore = r.costMinor + r.winMinor
		s.dropRound(a, r)
	}
	r.winMinor += winMinor
	r.nextActions, r.state = o.NextActions, o.State
	if o.Closed {
		r.nextActions, ses.round = 0, nil
		a.held -= heldBefore
		return
	}
	ses.round = r
	r.voidApproval()
	// Since version 6, a round stays abandoned while the strategy plays it.
	if s.version >= versionFair && (o.Person == "" || s.version < versionExpiry) {
		r.steppedMS = s.nowMS
	}
	a.held += r.costMinor + r.winMinor - heldBefore
	if opens {
		s.join(r)
	}
	s.holdRound(a, r)
}

// winnable returns the most that an open round can still win.
func (o *round) winnable() int64 {
	// Overflow was ruled out when the round opened.
	limit, _ := Mul(o.stakeMinor, o.mode.MaxWinX)
	return limit - o.winMinor
}

// holdRound adds an open round to the shard's running totals: the number of open
// rounds, the size of their states, their possible wins and the modules in use.
// dropRound reverses it.
func (s *Shard) holdRound(a *account, r *round) {
	s.stateBytes += len(r.state)
	s.openRounds++
	b := s.booksOf(a)
	b.winnable = b.winnable.add(r.winnable())
	p := s.pins[r.digest]
	if p == nil {
		p = &pin{}
		s.pins[r.digest] = p
	}
	p.rounds++
	p.meter, p.fuel = max(p.meter, r.meter), max(p.fuel, r.fuel)
}

func (s *Shard) dropRound(a *account, r *round) {
	s.stateBytes -= len(r.state)
	s.openRounds--
	b := s.booksOf(a)
	b.winnable = b.winnable.add(-r.winnable())
	p := s.pins[r.digest]
	if p.rounds--; p.rounds == 0 {
		*p = pin{}
	}
}
