package wallet

import (
	"math"
	"slices"
)

// Evaluation is a copy of all the state that determines a step's outcome. The leader
// runs the module on it.
type Evaluation struct {
	Basis
	Game string
	// ModeID and StakeMinor are the same for all steps of a round.
	ModeID     uint32
	StakeMinor int64
	// CostMinor is the amount that this step debits. It is 0 after a round's first
	// step.
	CostMinor int64
	// MaxWinMinor, less WonFraction, is the most that this step may win.
	MaxWinMinor int64
	// WonMinor is the total win of the round's earlier steps.
	WonMinor int64
	// Offered is the bit set of actions that the previous step allowed, or 0 for a new
	// round.
	Offered    uint32
	State      []byte
	ClientSeed string
	Sealed     []byte
	KeyID      string
	Algorithm  uint32
	SessionRef Ref
	// MinCycleMS is the jurisdiction's minimum time between rounds, which the leader
	// also checks against its own clock. It is 0 after a round's first step.
	MinCycleMS int64
	// MeterVersion and FuelPerStep are the step's fuel budget. If they are zero, the
	// node uses its defaults.
	MeterVersion uint16
	FuelPerStep  uint64
	// WonFraction is what the round's earlier steps won beyond WonMinor.
	WonFraction int64
	// NeedsBet is true if the step opens a seamless wallet's round and has no Debit. It must not
	// be evaluated: commit an [Intent], and prepare it again once the casino has confirmed the bet.
	NeedsBet bool
	// Pool is the jackpot that the step must draw for, or nil. Callers must not modify it.
	Pool *JackpotPool

	mode Mode
	// carryFraction is the wallet's carry once the step's cost is paid.
	carryFraction  int64
	fractionalCost bool
	overBudget     bool
}

// PreparePlay returns the state on which a step must be evaluated. It returns a result
// instead if the step is already committed, or a refusal if it is not allowed. Apply
// runs the same checks.
func (s *Shard) PreparePlay(req PlayRequest) (Evaluation, *Result, error) {
	a := s.account(req.Wallet)
	if a == nil {
		return Evaluation{}, nil, refuse(CodeUnknownWallet, "no wallet %s", req.Wallet)
	}
	return s.preparePlay(a, req)
}

func (s *Shard) preparePlay(a *account, req PlayRequest) (Evaluation, *Result, error) {
	ses, repeat, err := s.lookUpStep(a, &req)
	if repeat != nil || err != nil {
		return Evaluation{}, repeat, err
	}
	if err := s.mayDecide(a, ses, req.Person); err != nil {
		return Evaluation{}, nil, err
	}
	ev := Evaluation{
		Basis:         Basis{Epoch: s.epoch, Nonce: ses.nonce + 1},
		Game:          ses.game,
		SessionRef:    Ref{a.id, ses.number},
		carryFraction: a.carryFraction,
	}
	if ses.round != nil {
		err = s.prepareStep(&ev, ses.round, &req)
	} else {
		err = s.prepareRound(&ev, a, ses, &req)
	}
	if err != nil {
		return Evaluation{}, nil, err
	}
	if !s.applying {
		f := ses.fixedPart()
		ev.ClientSeed, ev.Sealed, ev.KeyID, ev.Algorithm = f.clientSeed, slices.Clone(f.sealed), f.keyID, f.algorithm
	}
	return ev, nil, nil
}

// lookUpStep returns the step's session, and also the step's result if it is already
// committed.
func (s *Shard) lookUpStep(a *account, req *PlayRequest) (*session, *Result, error) {
	ses, open := a.find(req.Session)
	if ses == nil {
		if req.Session != 0 && req.Session <= a.lastSession {
			return nil, nil, alreadyDecided(a.id, req.Session)
		}
		return nil, nil, refuse(CodeUnknownSession, "no session %s", Ref{a.id, req.Session})
	}
	if req.Step == 0 {
		return nil, nil, refuse(CodeInvalid, "step numbers start at 1")
	}
	if req.Step <= ses.decided {
		found := ses.step(req.Step)
		switch {
		case found == nil:
			return nil, nil, alreadyDecided(a.id, req.Session)
		case found.request != s.stepDigest(req):
			return nil, nil, refuse(CodeKeyReused, "step %d was asked with another body", req.Step)
		}
		return ses, s.repeatResult(found.saved), nil
	}
	if !open {
		return nil, nil, refuse(CodeUnknownSession, "session %s is closed", Ref{a.id, req.Session})
	}
	if req.Step != ses.decided+1 {
		return nil, nil, refuse(CodeFutureStep, "step %d is ahead: the next one is %d", req.Step, ses.decided+1)
	}
	return ses, nil, nil
}

// prepareStep validates a step that continues an open round, and fills in ev.
func (s *Shard) prepareStep(ev *Evaluation, r *round, req *PlayRequest) error {
	switch {
	case r.jackpot.Pending:
		return waitingError(req.Wallet, r)
	case r.frozen && (req.Person == "" || !s.canPlayOn(r)):
		return refuse(CodeRoundFrozen, "round %s waits for its resolution", Ref{req.Wallet, r.number})
	case req.StakeMinor != 0 || req.Debit != Debit{}:
		return refuse(CodeBadStake, "a further step of a round takes no stake")
	case req.GrantID != "" && req.GrantID != r.grantID:
		return refuse(CodeNoFreeRounds, "the open round does not belong to that grant")
	case req.Mode != "" && req.Mode != r.mode.Name:
		return refuse(CodeUnknownMode, "the open round is in mode %q", r.mode.Name)
	case req.Action >= 32 || r.nextActions&(1<<req.Action) == 0:
		return refuse(CodeActionNotAllowed, "action %d is not among the allowed ones (mask %#x)", req.Action, r.nextActions)
	}
	limit, err := Mul(r.stakeMinor, r.mode.MaxWinX)
	if err != nil {
		return refuse(CodeOverflow, "the maximum win would overflow 64 bits")
	}
	ev.Round, ev.Digest, ev.ModeID, ev.StakeMinor = r.number, r.digest, r.mode.ID, r.stakeMinor
	won := r.gameWin()
	ev.MaxWinMinor, ev.WonMinor, ev.WonFraction, ev.Offered = limit-won.minor, won.minor, won.fraction, r.nextActions
	ev.MeterVersion, ev.FuelPerStep, ev.mode = r.meter, r.fuel, r.mode
	if mutantModuleSwap {
		ev.Digest = s.games[ev.Game].release.Live.Digest
	}
	ev.StateHash = StateHash(r.state)
	if !s.applying {
		ev.State = slices.Clone(r.state)
	}
	return nil
}

// prepareRound validates the first step of a new round, and fills in ev.
func (s *Shard) prepareRound(ev *Evaluation, a *account, ses *session, req *PlayRequest) error {
	game := s.games[ses.game]
	build, g := s.buildFor(a, game), &game.release
	if build == nil {
		return s.disabledError(a, game)
	}
	mode, ok := build.mode(req.Mode)
	least, greatest := s.stakes(g, a)
	switch {
	case !ok:
		return refuse(CodeUnknownMode, "game %q has no mode %q", ses.game, req.Mode)
	case req.StakeMinor <= 0:
		return refuse(CodeBadStake, "the stake is %s; it must be positive", a.currency.Text(req.StakeMinor))
	case req.StakeMinor < least || req.StakeMinor > greatest:
		return refuse(CodeStakeLimit, "the stake is %s; the game takes %s to %s", a.currency.Text(req.StakeMinor), a.currency.Text(least), a.currency.Text(greatest))
	case ses.rounds >= sessionRounds || s.age(ses.openedMS) >= sessionAgeMS:
		return refuse(CodeSessionExpired, "the session's seed is due for rotation: close it and open a new one")
	case s.endedByBreak(a, ses):
		return refuse(CodeSessionExpired, "the session ended with a break: close it and open a new one")
	}
	if err := s.checkStateBudget(ev, a.operator); err != nil {
		return err
	}
	price, err := s.roundCost(req.StakeMinor, mode)
	if err != nil {
		return err
	}
	if err := s.checkOffer(a, ses.game, mode, req, price.roundedUp()); err != nil {
		return err
	}
	if req.GrantID != "" {
		if err := s.checkFreeRound(a, ses.game, mode, req); err != nil {
			return err
		}
		price = exact{}
	}
	// The carry pays the price's fraction if it can. Otherwise it gets the change from one more unit.
	after := exact{fraction: a.carryFraction}.minus(price)
	cost := -after.minor
	ev.carryFraction, ev.fractionalCost = after.fraction, price.fraction != 0
	if err := s.checkPlayerLimits(a, cost); err != nil {
		return err
	}
	if err := s.checkGameSwitch(a, ses.game); err != nil {
		return err
	}
	if err := s.checkFunds(ev, a, req, cost); err != nil {
		return err
	}
	limit, err := Mul(req.StakeMinor, mode.MaxWinX)
	if err != nil || !s.hasRoom(a, cost, limit) {
		return refuse(CodeOverflow, "the maximum win would overflow 64 bits")
	}
	if err := s.preparePool(ev, a, cost, limit); err != nil {
		return err
	}
	if p := s.operators[a.operator]; p != nil && p.MinCycleMS > 0 {
		ev.MinCycleMS = p.MinCycleMS
		if a.lastRoundMS != 0 && s.waited(a.lastRoundMS) < p.MinCycleMS {
			refusal := refuseRetryable(CodeTooFast, "a game cycle lasts at least %d ms", p.MinCycleMS)
			refusal.RetryAfterMS = s.waitEndMS(a.lastRoundMS, p.MinCycleMS) - s.ClockMS()
			return refusal
		}
	}
	ev.Round, ev.Digest, ev.ModeID, ev.StakeMinor = a.lastRound+1, build.Digest, mode.ID, req.StakeMinor
	if mutantLeaderRoundID && !s.applying {
		ev.Round = uint64(mutantRoll(math.MaxInt64))
	}
	ev.CostMinor, ev.MaxWinMinor = cost, limit
	ev.MeterVersion, ev.FuelPerStep, ev.mode = build.MeterVersion, build.FuelPerStep, mode
	if s.version >= versionFair {
		ev.Meter, ev.Fuel = build.MeterVersion, build.FuelPerStep
	}
	return nil
}

// exposure returns the most that the wallet's open rounds can pay, including their
// held stakes. The balance must stay at least this far below math.MaxInt64. Otherwise
// a win could overflow the balance and be refused, which would reveal the outcome
// without settling it.
func (a *account) exposure() int64 {
	var total int64
	for _, ses := range a.sessions {
		if r := ses.round; r != nil {
			// Overflow was ruled out when the round opened.
			limit, _ := Mul(r.stakeMinor, r.mode.MaxWinX)
			total += r.costMinor + limit + r.jackpot.PrizeMinor + r.reservedMinor()
		}
	}
	return total
}

// hasRoom reports whether a new round can win its maximum, limit, without overflowing
// the wallet's balance or the operator's house accounts, even if the rounds that are
// already open win their maximum too. The check of the wallet omits cost, because that
// amount only moves from the balance into the round. Up to version 4, the check of the
// house accounts ignores what other open rounds can still win.
func (s *Shard) hasRoom(a *account, cost, limit int64) bool {
	if limit > math.MaxInt64-a.balance-a.exposure() {
		return false
	}
	b := s.readBooks(a)
	game, escrow := b.of(houseGame).minor, b.of(houseEscrow).minor
	wins := wide{}.add(limit)
	if s.version >= versionFair {
		wins = wins.plus(b.winnable)
	}
	// ^game is -game-1. Plain negation would overflow for math.MinInt64.
	_, gameErr := wins.add(^game).narrow()
	_, escrowErr := wins.add(cost).add(escrow).narrow()
	if a.seamless() {
		cash := b.of(houseCash).minor
		_, payoutErr := wins.add(escrow).add(cash).narrow()
		if _, err := Add(cash, -cost); err != nil || payoutErr != nil {
			return false
		}
	}
	return gameErr == nil && escrowErr == nil
}
