package wallet

import (
	"errors"
	"math"
)

// versionExpiry is the first version in which the leader ends sessions and rounds by itself,
// and in which every sound round is guaranteed the greater of its cost and its win.
const versionExpiry = 6

// ExpiryActor is the Meta.Actor of the operations by which the leader closes a session or
// plays out a round without being asked. It is also the Person of such a step.
const ExpiryActor = "system:expiry"

// Overdue is a session that the leader should close.
type Overdue struct {
	Session Ref
	// Round is the number of the abandoned round that must be played out first, or 0.
	Round uint64
}

var errPageFull = errors.New("the page is full")

// FindOverdue examines at most limit wallets in order of their ids, starting at from. It
// returns their overdue sessions and the id to continue from, which is zero at the end.
func (s *Shard) FindOverdue(from ID, limit int) (found []Overdue, next ID) {
	if s.version < versionExpiry || s.wallets.root == nil {
		return nil, ID{}
	}
	var a account
	_ = s.wallets.root.ascendFrom(&from, 0, func(id ID, packed []byte) error {
		if limit--; limit < 0 {
			next = id
			return errPageFull
		}
		if openSessions(packed) == 0 {
			return nil
		}
		a = account{id: id, sessions: a.sessions[:0]}
		err := a.unpack(packed, s.names.list) // cannot fail; see Shard.account
		for _, ses := range a.sessions {
			switch {
			case ses.round == nil && s.age(ses.openedMS) >= sessionAgeMS:
				found = append(found, Overdue{Session: Ref{id, ses.number}})
			case ses.round != nil && !ses.round.jackpot.Pending && s.pastTerm(&a, ses):
				found = append(found, Overdue{Session: Ref{id, ses.number}, Round: ses.round.number})
			}
		}
		return err
	})
	return found, next
}

// pastTerm reports whether the player has left the session's round untouched for the
// operator's term.
func (s *Shard) pastTerm(a *account, ses *session) bool {
	return s.version >= versionExpiry && ses.pastTerm(s.operators[a.operator], s.nowMS, s.setBackMS)
}

func (s *session) pastTerm(operator *Operator, nowMS, setBackMS int64) bool {
	termMS := operator.AbandonedAfterMS()
	if s.round.steppedMS == 0 { // the last step predates version 5
		return termMS != 0 && age(s.openedMS, nowMS, setBackMS) >= max(termMS, abandonedMS)
	}
	return termMS != 0 && age(s.round.steppedMS, nowMS, setBackMS) >= termMS
}

// PreparePlayOut is like PreparePlayOn, for a round that FindOverdue returned. It refuses
// if the player has returned since, or if the round's module is quarantined.
func (s *Shard) PreparePlayOut(r Ref) (PlayRequest, Evaluation, *Result, error) {
	req, ev, repeat, err := s.PreparePlayOn(r, ExpiryActor)
	if repeat != nil || err != nil {
		return req, ev, repeat, err
	}
	a := s.account(r.Wallet)
	if !s.pastTerm(a, a.sessionOfRound(r.Number)) {
		return req, ev, nil, refuse(CodeRoundNotFrozen, "round %s is not abandoned", r)
	}
	if _, quarantined := s.quarantined[ev.Digest]; quarantined {
		return req, ev, nil, refuse(CodeGameDisabled, "the module of round %s is quarantined", r)
	}
	return req, ev, nil, nil
}

// IdlestSession returns the session to close if a wallet needs room for another: the least
// recently used one without an open round. Before version 6, it must also have expired. The
// result is 0 if there is none.
func (s *Shard) IdlestSession(id ID) (number uint64) {
	a := s.account(id)
	if a == nil {
		return 0
	}
	oldestSeq := uint64(math.MaxUint64)
	for _, ses := range a.sessions {
		usedSeq := ses.opened.seq
		if last := ses.step(ses.decided); last != nil {
			usedSeq = last.saved.seq
		}
		if ses.round == nil && usedSeq < oldestSeq && (s.version >= versionExpiry || s.age(ses.openedMS) >= sessionAgeMS) {
			number, oldestSeq = ses.number, usedSeq
		}
	}
	return number
}
