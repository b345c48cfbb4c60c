package wallet

import "slices"

// CloseSession ends a session and reveals its seed.
type CloseSession struct {
	Meta
	Wallet  ID
	Session uint64
	Seed    [32]byte
}

// Kind implements Op.
func (*CloseSession) Kind() Kind { return KindCloseSession }

func (o *CloseSession) encode(w *writer) {
	o.Meta.encode(w)
	w.id(o.Wallet)
	w.uint(o.Session)
	w.hash(o.Seed)
}

func (o *CloseSession) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.Session, o.Seed = r.id(), r.uint(), r.hash()
}

// ClosingSession holds the data that a proposer needs to reveal a session's seed.
type ClosingSession struct {
	Sealed []byte
	KeyID  string
}

// PrepareClose returns the session's encrypted seed, which the caller must decrypt and
// put into the CloseSession operation. It returns a result instead if the session is
// already closed, or a refusal if it cannot be closed.
func (s *Shard) PrepareClose(wallet ID, number uint64) (ClosingSession, *Result, error) {
	a := s.account(wallet)
	if a == nil {
		return ClosingSession{}, nil, refuse(CodeUnknownWallet, "no wallet %s", wallet)
	}
	ses, open := a.find(number)
	switch {
	case ses != nil && !open:
		if ses.dead || ses.closing == (savedResult{}) {
			return ClosingSession{}, nil, refuse(CodeSessionExpired, "session %s ended when the cluster was recovered", Ref{wallet, number})
		}
		return ClosingSession{}, s.repeatResult(ses.closing), nil
	case ses == nil && number != 0 && number <= a.lastSession:
		return ClosingSession{}, nil, alreadyDecided(wallet, number)
	case ses == nil:
		return ClosingSession{}, nil, refuse(CodeUnknownSession, "no session %s", Ref{wallet, number})
	case ses.round != nil:
		return ClosingSession{}, nil, refuse(CodeRoundOpen, "round %s is open: finish it first", Ref{wallet, ses.round.number})
	}
	f := ses.fixedPart()
	return ClosingSession{Sealed: slices.Clone(f.sealed), KeyID: f.keyID}, nil, nil
}

func (o *CloseSession) apply(s *Shard) (*Result, error) {
	_, repeat, err := s.PrepareClose(o.Wallet, o.Session)
	if repeat != nil || err != nil {
		return repeat, err
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	a := s.account(o.Wallet)
	ses, _ := a.find(o.Session)
	commitment := ses.fixedPart().commitment
	if SeedCommitment(o.Seed) != commitment {
		return nil, refuse(CodeBadSeed, "the revealed seed does not match its commitment")
	}
	s.endSession(a, ses)
	a.seq++
	res := s.walletResult(a)
	res.Game, res.Session, res.Commitment, res.Seed = ses.game, ses.number, commitment, o.Seed
	return res, nil
}

func (o *CloseSession) remember(s *Shard, res *Result) {
	ses, _ := s.account(o.Wallet).find(o.Session)
	ses.closing = s.saveResult(res)
}

// endSession moves a session to the wallet's list of recently closed sessions.
func (s *Shard) endSession(a *account, ses *session) {
	a.sessions = slices.DeleteFunc(a.sessions, func(x *session) bool { return x == ses })
	if ses.fixed.sealed = nil; s.version >= versionPacked {
		ses.retire()
	}
	a.closed = append(a.closedSessions(), ses)
	if len(a.closed) > retainedSessions {
		a.closed = slices.Delete(a.closed, 0, len(a.closed)-retainedSessions)
	}
}

// alreadyDecided returns the refusal for a retry whose result is no longer retained.
// The caller must look the result up in the journal. The request is never executed
// again.
func alreadyDecided(wallet ID, session uint64) error {
	return &Refusal{
		Effect: Unknown, Code: CodeAlreadyDecided,
		Detail: "session " + Ref{wallet, session}.String() + " decided this step before: look it up",
	}
}
