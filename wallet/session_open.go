package wallet

import "slices"

// OpenSession starts a game session and commits to its seed.
type OpenSession struct {
	Meta
	Wallet     ID
	Key        string
	Game       string
	ClientSeed string
	// Session is the number that the proposer expects the session to get. The seed's
	// encryption is bound to that number.
	Session    uint64
	Epoch      uint32
	Commitment Hash
	Sealed     []byte
	KeyID      string
	Algorithm  uint32
}

// Kind implements Op.
func (*OpenSession) Kind() Kind { return KindOpenSession }

func (o *OpenSession) encode(w *writer) {
	o.Meta.encode(w)
	w.id(o.Wallet)
	w.string(o.Key)
	w.string(o.Game)
	w.string(o.ClientSeed)
	w.uint(o.Session)
	w.uint(uint64(o.Epoch))
	w.hash(o.Commitment)
	w.bytes(o.Sealed)
	w.string(o.KeyID)
	w.uint(uint64(o.Algorithm))
}

func (o *OpenSession) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.Key, o.Game, o.ClientSeed = r.id(), r.string(), r.string(), r.string()
	o.Session, o.Epoch, o.Commitment = r.uint(), r.uint32(), r.hash()
	o.Sealed, o.KeyID, o.Algorithm = r.bytes(), r.string(), r.uint32()
}

// SessionBasis holds the data that a proposer needs to encrypt the seed of a new
// session.
type SessionBasis struct {
	Session uint64
	Epoch   uint32
	// Next is the seed that was committed for the session. If it is nil, the proposer
	// generates one.
	Next *Committed
}

// PrepareSession returns the values that an OpenSession must carry. It returns a
// result instead if the idempotency key is already committed, or a refusal if the
// session cannot be opened.
func (s *Shard) PrepareSession(wallet ID, key, game string) (SessionBasis, *Result, error) {
	a := s.account(wallet)
	if a == nil {
		return SessionBasis{}, nil, refuse(CodeUnknownWallet, "no wallet %s", wallet)
	}
	if key == "" || len(key) > maxKeyBytes {
		return SessionBasis{}, nil, refuse(CodeInvalid, "a session key must have 1 to %d bytes", maxKeyBytes)
	}
	if ses := a.openedBy(key); ses != nil {
		if ses.game != game {
			return SessionBasis{}, nil, refuse(CodeKeyReused, "key %q opened a session of another game", key)
		}
		res := s.repeatResult(ses.opened)
		res.Wallet, res.Session = wallet, ses.number
		return SessionBasis{}, res, nil
	}
	if err := s.checkNewSession(a, game); err != nil {
		return SessionBasis{}, nil, err
	}
	basis := SessionBasis{Session: a.lastSession + 1, Epoch: s.epoch}
	if next := s.committedNext(a); next != nil && !s.applying {
		basis.Next = &Committed{Commitment: next.Commitment, Sealed: slices.Clone(next.Sealed), KeyID: next.KeyID}
	}
	return basis, nil, nil
}

func (s *Shard) checkNewSession(a *account, game string) error {
	if err := a.blocked(BlockedPlay, s.ClockMS()); err != nil {
		return err
	}
	g := s.games[game]
	if g == nil {
		return refuse(CodeUnknownGame, "no game %q", game)
	}
	if s.buildFor(a, g) == nil {
		return s.disabledError(a, g)
	}
	living := 0
	for _, ses := range a.sessions {
		if ses.dead {
			continue
		}
		living++
		if ses.game == game {
			return refuse(CodeSessionExists, "session %s of game %q is open: continue or close it",
				Ref{a.id, ses.number}, game)
		}
	}
	// This comes after CodeSessionExists, which leads a client back to its open round.
	if err := s.operators[a.operator].CheckOffered(game, a.currency.Code); err != nil {
		return err
	}
	if living >= maxSessions {
		return refuse(CodeTooManySessions, "the wallet has %d open sessions", living)
	}
	return nil
}

func (o *OpenSession) apply(s *Shard) (*Result, error) {
	basis, repeat, err := s.PrepareSession(o.Wallet, o.Key, o.Game)
	if repeat != nil || err != nil {
		return repeat, err
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	if o.Session != basis.Session || o.Epoch != basis.Epoch {
		return nil, refuseRetryable(CodeStaleEvaluation, "the seed was sealed for session %d of epoch %d", o.Session, o.Epoch)
	}
	if len(o.ClientSeed) > maxKeyBytes || !validSeal(o.Commitment, o.Sealed, o.KeyID) {
		return nil, refuse(CodeInvalid, "a session needs a sealed seed, its commitment, and a client seed of at most %d bytes", maxKeyBytes)
	}
	a := s.account(o.Wallet)
	seedSeq, err := s.takeCommitted(a, o)
	if err != nil {
		return nil, err
	}
	a.lastSession++
	a.seq++
	a.sessions = append(a.sessions, &session{
		number: o.Session, game: o.Game, openedMS: s.nowMS,
		fixed: fixed{
			key: o.Key, clientSeed: o.ClientSeed, commitment: o.Commitment,
			sealed: o.Sealed, keyID: o.KeyID, algorithm: o.Algorithm,
		},
	})
	res := s.walletResult(a)
	res.Reality = s.startSitting(a)
	res.Game, res.Session, res.Commitment, res.SeedSeq = o.Game, o.Session, o.Commitment, seedSeq
	return res, nil
}

func (o *OpenSession) remember(s *Shard, res *Result) {
	ses, _ := s.account(o.Wallet).find(res.Session)
	ses.opened = s.saveResult(res)
}
