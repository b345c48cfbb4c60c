package wallet

import (
	"fmt"
	"slices"
)

// Resolution specifies how staff end or freeze an open round.
type Resolution uint8

// Resolutions. Values are written into the log.
const (
	// Refund returns the round's cost and voids its wins, except for a jackpot prize.
	Refund Resolution = 1
	// PayWinSoFar pays what the round has won.
	PayWinSoFar Resolution = 2
	// PlayOn marks a round that the game's declared strategy played to its end. It is
	// not valid in a Resolve operation.
	PlayOn Resolution = 3
	// Freeze lets a single staff member freeze a stalled round, so that two approvers
	// can then end it. It requires version 5.
	Freeze Resolution = 4
)

// Resolve records one approval of a resolution for an open round. The round ends when
// a second approver approves the same resolution. Freeze needs only one.
type Resolve struct {
	Meta
	Wallet     ID
	Round      uint64
	Approver   string
	Resolution Resolution
}

// Kind implements Op.
func (*Resolve) Kind() Kind { return KindResolve }

func (o *Resolve) encode(w *writer) {
	o.Meta.encode(w)
	w.id(o.Wallet)
	w.uint(o.Round)
	w.string(o.Approver)
	w.byte(byte(o.Resolution))
}

func (o *Resolve) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.Round, o.Approver, o.Resolution = r.id(), r.uint(), r.string(), Resolution(r.byte())
}

func (o *Resolve) fieldsVersion() uint8 { return versionFairIf(o.Resolution == Freeze) }

// apply ends a round once two approvers have asked for the same resolution. The round
// must be frozen, be abandoned, or belong to a blocked player. Both approvers must see
// the same state: up to version 5 the first approval freezes the round, and since version 6
// a further step voids that approval.
func (o *Resolve) apply(s *Shard) (*Result, error) {
	a := s.account(o.Wallet)
	if a == nil {
		return nil, refuse(CodeUnknownWallet, "no wallet %s", o.Wallet)
	}
	if res := s.decidedResolve(a, o); res != nil {
		return res, nil
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	ses := a.sessionOfRound(o.Round)
	if ses == nil {
		return nil, a.notOpenError(o.Round)
	}
	if ses.round.jackpot.Pending {
		return nil, waitingError(a.id, ses.round)
	}
	if o.Resolution == Freeze {
		return s.freeze(a, ses, o)
	}
	if err := s.mayEnd(a, ses); err != nil {
		return nil, err
	}
	if !validName(o.Approver) || o.Resolution != Refund && o.Resolution != PayWinSoFar {
		return nil, refuse(CodeInvalid, "a resolution needs an approver, and must be refund or pay_win_so_far")
	}
	if s.RequiresTokens() && !o.RequestedBy(o.Approver) {
		return nil, refuse(CodeSecondApprover, "each approver must use their own personal token")
	}
	r := ses.round
	due, other, postedMinor := r.cost(), r.win, r.costMinor
	if o.Resolution == PayWinSoFar {
		due, other, postedMinor = other, due, r.win.minor
	}
	if s.isSound(ses) && due.less(other) {
		return nil, refuse(CodeInvalid, "round %s must pay the greater of its cost and its win, %s: choose the other resolution, or play it on", Ref{o.Wallet, o.Round}, a.currency.Text(other.minor))
	}
	res := s.walletResult(a)
	res.Game, res.Session, res.Round, res.Jackpot = ses.game, ses.number, r.number, r.jackpot
	res.Free = s.freeResult(a, r.grantID, r.capped.minor)
	given := s.approvalOf(o)
	if first := r.firstApprover(s.byTokenSeq); first == "" || first == o.Approver {
		// The first approver may change their mind. That never counts as a second
		// approval.
		r.approver, r.resolution, r.frozen = o.Approver, o.Resolution, r.frozen || s.version < versionExpiry
		a.seq++
		if s.version >= versionFair {
			a.keepApproval(given)
		}
		res.WalletSeq, res.RoundOpen, res.Casino = a.seq, true, s.followRound(a, roundChange{game: ses.game, round: r})
		return res, nil
	}
	if r.resolution != o.Resolution {
		return nil, refuse(CodeResolutionMismatch, "the first person asked for another resolution")
	}
	held := r.costMinor + r.wonMinor()
	total := due.plus(exact{fraction: a.carryFraction})
	pay := total.minor + r.jackpot.PrizeMinor
	var err error
	if r.grantID != "" && o.Resolution == Refund {
		res.Free, err = s.refundFreeRound(a, r)
	} else {
		err = s.payOut(a, held, pay, 0)
	}
	if err != nil {
		return nil, fmt.Errorf("resolve round: %w", err)
	}
	res.Carry = CarryResult{BeforeFraction: a.carryFraction, Fraction: total.fraction, RoundWinFraction: r.win.fraction, CarriedMinor: total.minor - postedMinor}
	a.held, a.carryFraction = a.held-held, total.fraction
	res.Casino = s.followRound(a, roundChange{game: ses.game, round: r, closed: true, paidMinor: pay})
	s.countPayout(a, r, pay)
	s.dropRound(a, r)
	s.leave(r)
	ses.round = nil
	if s.version >= versionFair {
		a.keepApproval(firstApproval(r))
		a.keepApproval(given)
	} else {
		ses.resolved = &resolved{round: r.number, approvers: [2]string{r.approver, o.Approver}, resolution: o.Resolution}
	}
	if ses.dead {
		s.endSession(a, ses)
	}
	a.seq++
	res.WalletSeq, res.BalanceMinor, res.HeldMinor, res.DebtMinor = a.seq, a.balance, a.held, a.debt
	res.WinMinor, res.Resolved = pay, true
	return res, nil
}

// isSound reports whether a resolution must pay the session's round the greater of its cost
// and its win. Up to version 5, that applies only after Freeze. Since version 6, the only
// exceptions are frozen rounds whose module is quarantined or whose seed was discarded.
func (s *Shard) isSound(ses *session) bool {
	r := ses.round
	if r.stopped || s.version < versionExpiry {
		return r.stopped
	}
	_, quarantined := s.quarantined[r.digest]
	return !r.frozen || !quarantined && !ses.dead
}

// voidApproval discards the first approval of a pending resolution.
func (o *round) voidApproval() { o.approver, o.resolution, o.approval = "", 0, savedResult{} }

func (o *Resolve) remember(s *Shard, res *Result) {
	ses, _ := s.account(o.Wallet).find(res.Session)
	switch {
	case o.Resolution == Freeze && ses.round.approver != "": // the pending approval keeps its own position
	case !res.Resolved:
		ses.round.approval = s.saveResult(res)
	case s.version < versionFair: // later versions store the result with the approval
		ses.resolved.saved = s.saveResult(res)
	}
}

// freeze freezes a round that its player cannot continue for an unforeseen reason. The
// last step must be at least a day old, so that staff cannot stop a round that is
// being played.
func (s *Shard) freeze(a *account, ses *session, o *Resolve) (*Result, error) {
	r := ses.round
	switch {
	case s.version < versionFair:
		return nil, refuseRetryable(CodeUnsupportedVersion, "freezing a round needs ledger version %d, but version %d is active", versionFair, s.version)
	case !validName(o.Approver) || o.Reason == "":
		return nil, refuse(CodeInvalid, "freezing a round needs a person and a reason")
	case r.frozen:
		return nil, refuse(CodeRoundFrozen, "round %s is already frozen", Ref{o.Wallet, o.Round})
	case r.steppedMS == 0:
		return nil, refuse(CodeRoundNotStill, "round %s was last played before ledger version %d, so the time of its last step is unknown", Ref{o.Wallet, o.Round}, versionFair)
	case s.age(r.steppedMS) < standstillMS:
		return nil, refuse(CodeRoundNotStill, "round %s was played less than a day ago", Ref{o.Wallet, o.Round})
	}
	r.frozen, r.stopped = true, true
	a.seq++
	a.keepApproval(s.approvalOf(o))
	res := s.walletResult(a)
	res.Game, res.Session, res.Round, res.RoundOpen, res.Jackpot = ses.game, ses.number, r.number, true, r.jackpot
	return res, nil
}

// PrepareResolve returns the earlier result if o is a retry. Otherwise it returns the
// round's first approver, if there is one.
func (s *Shard) PrepareResolve(o *Resolve) (repeat *Result, firstApprover string) {
	a := s.account(o.Wallet)
	if a == nil {
		return nil, ""
	}
	if res := s.decidedResolve(a, o); res != nil {
		return res, ""
	}
	if ses := a.sessionOfRound(o.Round); ses != nil {
		return nil, ses.round.firstApprover(s.byTokenSeq)
	}
	return nil, ""
}

// decidedResolve returns the earlier result if o is a retry, or nil. A retry must not
// be refused while its approval is in effect. It searches the wallet's approvals, the
// pending approval of each open round, and the resolutions stored by versions up to 4.
func (s *Shard) decidedResolve(a *account, o *Resolve) *Result {
	over := a.sessionOfRound(o.Round) == nil
	// An approval from before RequireTokens no longer counts, so its approver may give it
	// again with a personal token.
	var fromSeq uint64
	if !over && o.Resolution != Freeze && o.RequestedBy(o.Approver) {
		fromSeq = s.byTokenSeq
	}
	if len(a.approvals) != 0 {
		if found, ok := a.findApproval(s.approvalOf(o), over); ok && found.seq >= fromSeq {
			return s.repeatResult(found)
		}
	}
	for _, ses := range slices.Concat(a.sessions, a.closedSessions()) {
		var found *savedResult
		if r := ses.round; r != nil && r.number == o.Round && r.approver != "" && r.approver == o.Approver && r.resolution == o.Resolution {
			found = &r.approval
		}
		if d := ses.resolved; d != nil && d.round == o.Round && d.resolution == o.Resolution && d.by(o.Approver) {
			found = &d.saved
		}
		if found != nil && found.seq >= fromSeq {
			return s.repeatResult(*found)
		}
	}
	return nil
}

// abandoned reports whether the session's open round is old enough to count as
// abandoned. Rounds open only during a session's first day, so the session's age
// approximates the round's. An operator can set a shorter term.
func (s *Shard) abandoned(a *account, ses *session) bool {
	return s.version >= versionFair && s.age(ses.openedMS) >= abandonedMS || s.pastTerm(a, ses)
}

func (a *account) sessionOfRound(number uint64) *session {
	for _, ses := range a.sessions {
		if ses.round != nil && ses.round.number == number {
			return ses
		}
	}
	return nil
}
