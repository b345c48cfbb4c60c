package wallet

import (
	"fmt"
	"slices"
)

// Resolution says how a frozen round ends.
type Resolution uint8

// Resolutions. Values are written into the log.
const (
	// Refund gives the stake back and voids the wins.
	Refund Resolution = 1
	// PayWinSoFar pays what the round has won.
	PayWinSoFar Resolution = 2
	// PlayOn is that of a round which the game's declared strategy ended, step by step. No
	// Resolve has it.
	PlayOn Resolution = 3
	// Freeze ends nothing: one person's word holds a round that stands still until two end it.
	// It needs version 5.
	Freeze Resolution = 4
)

// Resolve is one person's word about an open round. To end a frozen one it is an approval;
// the second person's approval of the same resolution executes it.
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

func (o *Resolve) fieldsVersion() uint8 { return versionIf(o.Resolution == Freeze, versionFair) }

// apply ends a frozen round, an abandoned one, or one of a blocked player, once two persons
// asked for the same.
// The first one's word freezes it: the second has to find what the first one saw.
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
		return nil, a.over(o.Round)
	}
	if o.Resolution == Freeze {
		return s.freeze(a, ses, o)
	}
	if err := s.mayEnd(a, ses); err != nil {
		return nil, err
	}
	if !validName(o.Approver) || o.Resolution != Refund && o.Resolution != PayWinSoFar {
		return nil, refuse(CodeInvalid, "a resolution needs a person and one of refund or pay_win_so_far")
	}
	r := ses.round
	pay, other := r.costMinor, r.winMinor
	if o.Resolution == PayWinSoFar {
		pay, other = other, pay
	}
	if r.stopped && pay < other {
		return nil, refuse(CodeInvalid, "a person froze round %s: it pays the greater of its cost and its win, %d", Ref{o.Wallet, o.Round}, other)
	}
	res := s.about(a)
	res.Game, res.Session, res.Round = ses.game, ses.number, r.number
	said := s.wordOf(o)
	if r.approver == "" || r.approver == o.Approver {
		// A person may change their mind; that never counts as a second one.
		r.approver, r.resolution, r.frozen = o.Approver, o.Resolution, true
		a.seq++
		if s.version >= versionFair {
			a.keepWord(said)
		}
		res.WalletSeq, res.RoundOpen = a.seq, true
		return res, nil
	}
	if r.resolution != o.Resolution {
		return nil, refuse(CodeResolutionMismatch, "the first person asked for another resolution")
	}
	held := r.costMinor + r.winMinor
	if err := s.payOut(a, held, pay); err != nil {
		return nil, fmt.Errorf("resolve round: %w", err)
	}
	a.held -= held
	s.dropRound(a, r)
	s.leave(r)
	ses.round = nil
	if s.version >= versionFair {
		a.keepWord(firstWord(r))
		a.keepWord(said)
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

func (o *Resolve) remember(s *Shard, res *Result) {
	ses, _ := s.account(o.Wallet).find(res.Session)
	switch {
	case !res.Resolved:
		ses.round.approval = s.answerOf(res)
	case s.version < versionFair: // later versions store the result with the approval
		ses.resolved.answer = s.answerOf(res)
	}
}

// freeze holds a round which its player cannot go on with for a reason that no rule foresaw.
// Who can, has a day after each step: nobody stops a round that is played.
func (s *Shard) freeze(a *account, ses *session, o *Resolve) (*Result, error) {
	r := ses.round
	switch {
	case s.version < versionFair:
		return nil, refuseRetryable(CodeUnsupportedVersion, "persons freeze rounds from version %d on, active is %d", versionFair, s.version)
	case !validName(o.Approver) || o.Reason == "":
		return nil, refuse(CodeInvalid, "to freeze a round takes a person and a reason")
	case r.frozen:
		return nil, refuse(CodeRoundFrozen, "round %s is frozen already", Ref{o.Wallet, o.Round})
	case r.steppedMS == 0:
		return nil, refuse(CodeRoundNotStill, "nobody knows when round %s was played last: that was before version %d of the ledger", Ref{o.Wallet, o.Round}, versionFair)
	case s.age(r.steppedMS) < standstillMS:
		return nil, refuse(CodeRoundNotStill, "round %s was played less than a day ago", Ref{o.Wallet, o.Round})
	}
	r.frozen, r.stopped = true, true
	a.seq++
	a.keepWord(s.wordOf(o))
	res := s.about(a)
	res.Game, res.Session, res.Round, res.RoundOpen = ses.game, ses.number, r.number, true
	return res, nil
}

// decidedResolve finds the answer an approval was given before: a person who
// asks again must not be told "refused" while the approval stands. Beside
// the words there is a round's standing approval, and what versions up to 4 kept.
func (s *Shard) decidedResolve(a *account, o *Resolve) *Result {
	if len(a.words) != 0 {
		if found, ok := a.said(s.wordOf(o), a.sessionOfRound(o.Round) == nil); ok {
			return s.again(found)
		}
	}
	for _, ses := range slices.Concat(a.sessions, a.ended()) {
		var found *answer
		if r := ses.round; r != nil && r.number == o.Round && r.approver != "" && r.approver == o.Approver && r.resolution == o.Resolution {
			found = &r.approval
		}
		if d := ses.resolved; d != nil && d.round == o.Round && d.resolution == o.Resolution && d.by(o.Approver) {
			found = &d.answer
		}
		if found != nil {
			return s.again(*found)
		}
	}
	return nil
}

// abandoned says whether the player has long walked away from the open round of a session.
// No round opens in a session older than a day, so the session's age tells that of its round.
func (s *Shard) abandoned(ses *session) bool {
	return s.version >= versionFair && s.age(ses.openedMS) >= abandonedMS
}

func (a *account) sessionOfRound(number uint64) *session {
	for _, ses := range a.sessions {
		if ses.round != nil && ses.round.number == number {
			return ses
		}
	}
	return nil
}
