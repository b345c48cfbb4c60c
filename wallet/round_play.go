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
	// UnitStake is the module's unit stake, or 0. Only such a module can win WinFraction beyond
	// WinMinor. Both require version 6.
	UnitStake   int64
	WinFraction int64
	// Jackpot is set if and only if Evaluation.Pool is. A hit keeps the round open until
	// [PayJackpot], even if Closed is true. It requires version 8.
	Jackpot JackpotDraw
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
	encodeLater(w, &o.Basis, &o.PlayRequest, o.scaled() || o.Jackpot.isSet())
	if o.scaled() {
		w.byte(tagCarry)
		w.int(o.UnitStake)
		w.fraction(o.WinFraction)
	}
	o.Jackpot.encode(w)
}

func (o *Play) scaled() bool { return o.UnitStake != 0 || o.WinFraction != 0 }

func (o *Play) win() exact { return exact{o.WinMinor, o.WinFraction} }

func (o *Play) decode(r *reader) {
	o.Meta.decode(r)
	o.PlayRequest.decode(r)
	o.Basis.decode(r)
	o.WinMinor, o.Closed, o.NextActions, o.State = r.int(), r.bool(), r.uint32(), r.bytes()
	o.DrawsDigest, o.Draws, o.Presentation = r.hash(), r.uint32(), r.bytes()
	decodeLater(r, &o.Basis, &o.PlayRequest)
	if o.UnitStake, o.WinFraction = 0, 0; r.tagged(tagCarry) {
		o.UnitStake, o.WinFraction = r.int(), r.uncheckedFraction()
		r.set(o.scaled())
	}
	o.Jackpot.decode(r)
}

func (o *Play) fieldsVersion() uint8 {
	if o.Jackpot.Terms.haveLaterRule() {
		return versionEqualShares
	}
	if o.Jackpot.Capped != (CappedDraw{}) {
		return versionCapRule
	}
	if o.Jackpot.isSet() {
		return versionJackpots
	}
	if o.scaled() {
		return max(versionCarry, stepVersion(&o.Basis, &o.PlayRequest))
	}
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
	if err := checkEvaluated(&o.Basis, &ev); err != nil {
		return nil, err
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	if err := s.checkFractions(o, &ev); err != nil {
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
	before, r := a.balance, ses.round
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
	potMinor := s.knownPotMinor(a, &ev, o.Jackpot.Capped)
	closes := o.Closed && o.Jackpot.Hit(potMinor) == 0
	var free FreeResult
	credit := r.credit(s.payableWin(a, r, o.win()), closes, ev.carryFraction)
	if r.grantID != "" {
		free, err = s.postFreeStep(a, r, o, &credit)
	} else {
		err = s.postPaidStep(a, r, credit.postedMinor, opens, closes)
	}
	if err != nil {
		return nil, err
	}
	carry := CarryResult{BeforeFraction: a.carryFraction, Fraction: credit.carryFraction, RoundWinFraction: credit.roundWin.fraction, CarriedMinor: credit.carriedMinor}
	if o.UnitStake != 0 {
		carry.UnitStake, carry.StakeMinor = o.UnitStake, r.stakeMinor
	}
	a.carryFraction = credit.carryFraction
	roundWinMinor := r.wonMinor() + credit.postedMinor
	s.countDraw(a, r, ev.Pool, &o.Jackpot, potMinor)
	s.moveRound(a, ses, r, o, credit.roundWin, opens, closes)
	s.countStep(a, &o.PlayRequest, ev.CostMinor)
	s.noteGame(a, ses.game, &o.PlayRequest)
	if closes {
		s.countPayout(a, r, roundWinMinor)
		s.countRound(r)
		if o.Person != "" {
			a.keepApproval(s.approvalOf(&Resolve{Meta: o.Meta, Round: r.number, Approver: o.Person, Resolution: PlayOn}))
		}
	}
	ses.decided, ses.nonce = o.Step, ev.Nonce
	a.seq++
	res := s.walletResult(a)
	res.BalanceBeforeMinor, res.CostMinor, res.WinMinor, res.RoundWinMinor = before, ev.CostMinor, credit.postedMinor, roundWinMinor
	res.Free, res.Reality, res.Carry, res.Jackpot, res.PotMinor = free, s.realityCheck(a), carry, r.jackpot, potMinor
	res.Casino = s.followRound(a, roundChange{ses.game, r, o.Debit, closes, roundWinMinor})
	res.Game, res.Session, res.Round, res.Step, res.Nonce = ses.game, ses.number, r.number, o.Step, ev.Nonce
	res.RoundOpen, res.NextActions, res.Digest, res.DrawsDigest = !closes, r.nextActions, ev.Digest, o.DrawsDigest
	return res, nil
}

// postPaidStep posts a step of a round that the player pays for.
func (s *Shard) postPaidStep(a *account, r *round, winMinor int64, opens, closes bool) error {
	b := s.booksOf(a)
	game, escrow := b.of(houseGame), b.of(houseEscrow)
	switch {
	case opens && closes:
		net := winMinor - r.costMinor
		return s.post(posting{account: a, delta: net}, posting{house: game, delta: -net})
	case opens:
		return s.post(posting{account: a, delta: -r.costMinor}, posting{house: escrow, delta: r.costMinor + winMinor},
			posting{house: game, delta: -winMinor})
	case closes:
		return s.payOut(a, r.costMinor+r.wonMinor(), r.wonMinor()+winMinor, 0)
	}
	return s.post(posting{house: escrow, delta: winMinor}, posting{house: game, delta: -winMinor})
}

// checkOutcome checks a module's output against the ledger's limits. The leader has
// already checked it, so a failure here indicates a bug, not a bad request.
func checkOutcome(o *Play, ev *Evaluation) error {
	left := exact{minor: ev.MaxWinMinor}.minus(exact{fraction: ev.WonFraction})
	switch {
	case o.WinMinor < 0 || left.less(o.win()):
		return refuse(CodeInvalid, "a win of %d is outside 0 to %d", o.WinMinor, ev.MaxWinMinor)
	case len(o.State) > maxRoundState || o.Closed && len(o.State) != 0:
		return refuse(CodeInvalid, "a round's state may have at most %d bytes, and must be empty once the round is closed", maxRoundState)
	case len(o.Presentation) > maxPresentation:
		return refuse(CodeInvalid, "a presentation may have at most %d bytes", maxPresentation)
	case !o.Closed && o.NextActions == 0:
		return refuse(CodeInvalid, "an open round must allow at least one next action")
	}
	return o.Jackpot.check(ev.Pool)
}

// moveRound opens, continues or ends the round of a session.
func (s *Shard) moveRound(a *account, ses *session, r *round, o *Play, roundWin exact, opens, closes bool) {
	heldBefore := int64(0)
	if opens {
		a.lastRound, a.lastRoundMS = r.number, s.nowMS
		ses.rounds++
	} else {
		heldBefore = r.costMinor + r.wonMinor()
		s.dropRound(a, r)
	}
	r.win = roundWin
	r.nextActions, r.state = o.NextActions, o.State
	if o.Closed {
		r.nextActions = 0
	}
	if closes {
		ses.round = nil
		a.held -= heldBefore
		return
	}
	ses.round = r
	r.voidApproval()
	// Since version 6, a round stays abandoned while the strategy plays it.
	if s.version >= versionFair && (o.Person == "" || s.version < versionExpiry) {
		r.steppedMS = s.nowMS
	}
	a.held += r.costMinor + r.wonMinor() - heldBefore
	if opens {
		s.join(r)
	}
	s.holdRound(a, r)
}

// winnable returns the most that an open round can still win.
func (o *round) winnable() int64 {
	// Overflow was ruled out when the round opened.
	limit, _ := Mul(o.stakeMinor, o.mode.MaxWinX)
	return limit - o.win.minor + o.reservedMinor()
}

// holdRound adds an open round to the shard's running totals: the number of open
// rounds, the size of their states, their possible wins and the modules in use.
// dropRound reverses it.
func (s *Shard) holdRound(a *account, r *round) {
	s.stateBytes += len(r.state)
	s.stateBytesOf[a.operator] += len(r.state)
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
	s.stateBytesOf[a.operator] -= len(r.state)
	s.openRounds--
	b := s.booksOf(a)
	b.winnable = b.winnable.add(-r.winnable())
	p := s.pins[r.digest]
	if p.rounds--; p.rounds == 0 {
		*p = pin{}
	}
}
