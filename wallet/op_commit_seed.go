package wallet

import "slices"

// CommitSeed seals the seed of a wallet's next session, before anybody can know
// the player's part of it: whoever draws a seed after that could try many until it
// likes the outcomes. It needs version 5.
type CommitSeed struct {
	Meta
	Wallet ID
	// Session is the number that the next session will have.
	Session    uint64
	Epoch      uint32
	Commitment Hash
	Sealed     []byte
	KeyID      string
}

// Kind implements Op.
func (*CommitSeed) Kind() Kind { return KindCommitSeed }

func (o *CommitSeed) encode(w *writer) {
	o.Meta.encode(w)
	w.id(o.Wallet)
	w.uint(o.Session)
	w.uint(uint64(o.Epoch))
	w.hash(o.Commitment)
	w.bytes(o.Sealed)
	w.string(o.KeyID)
}

func (o *CommitSeed) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.Session, o.Epoch = r.id(), r.uint(), r.uint32()
	o.Commitment, o.Sealed, o.KeyID = r.hash(), r.bytes(), r.string()
}

func (o *CommitSeed) apply(s *Shard) (*Result, error) {
	basis, present, err := s.PrepareCommit(o.Wallet)
	switch {
	case err != nil:
		return nil, err
	case present:
		res, err := (&Read{Wallet: o.Wallet}).apply(s)
		if err == nil {
			res.Repeat = true
		}
		return res, err
	case o.Session != basis.Session || o.Epoch != basis.Epoch:
		return nil, refuseRetryable(CodeStaleEvaluation, "the seed was sealed for session %d of epoch %d", o.Session, o.Epoch)
	case !validSeal(o.Commitment, o.Sealed, o.KeyID):
		return nil, refuse(CodeInvalid, "a seed is committed by its seal and its commitment")
	}
	a := s.account(o.Wallet)
	a.next = &Committed{Commitment: o.Commitment, Sealed: o.Sealed, KeyID: o.KeyID, epoch: s.epoch, atMS: s.nowMS}
	// The wallet's sequence counts what its owner did: this only prepares for it.
	res := s.about(a)
	res.Session, res.Commitment = o.Session, o.Commitment
	if v, ok := s.View(o.Wallet); ok {
		res.View = &v
	}
	return res, nil
}

// Committed is the sealed seed that the next session of a wallet takes.
type Committed struct {
	Commitment Hash
	Sealed     []byte
	KeyID      string

	epoch uint32
	atMS  int64
}

// committedNext gives the seed that a wallet's next session takes, nil for none. One of
// an earlier epoch died with it. One that nobody used for as long as a session may last
// holds for nothing any more: the key that sealed it may be gone.
func (s *Shard) committedNext(a *account) *Committed {
	if a.next == nil || a.next.epoch != s.epoch || s.age(a.next.atMS) >= sessionAgeMS {
		return nil
	}
	return a.next
}

// PrepareCommit says for which session and epoch a seed must be sealed, or that the
// wallet has one already. Only time and a new epoch end one: whoever could replace it
// would draw until it likes the outcomes.
func (s *Shard) PrepareCommit(wallet ID) (SessionBasis, bool, error) {
	a := s.account(wallet)
	switch {
	case a == nil:
		return SessionBasis{}, false, refuse(CodeUnknownWallet, "no wallet %s", wallet)
	case s.version < versionFair:
		return SessionBasis{}, false, refuseRetryable(CodeUnsupportedVersion, "seeds are committed ahead from version %d on, active is %d", versionFair, s.version)
	}
	return SessionBasis{Session: a.lastSession + 1, Epoch: s.epoch}, s.committedNext(a) != nil, nil
}

func validSeal(commitment Hash, sealed []byte, keyID string) bool {
	return len(sealed) > 0 && len(sealed) <= maxSealBytes && !commitment.IsZero() && validName(keyID)
}

// takeCommitted holds a new session to the seed that was committed for it.
func (s *Shard) takeCommitted(a *account, o *OpenSession) error {
	next := s.committedNext(a)
	if next != nil && (o.Commitment != next.Commitment || o.KeyID != next.KeyID || !slices.Equal(o.Sealed, next.Sealed)) {
		return refuseRetryable(CodeStaleEvaluation, "the session takes the seed that was committed for it")
	}
	a.next = nil
	return nil
}

func (c *Committed) pack(w *writer, n *names) {
	w.uint(uint64(c.epoch))
	w.int(c.atMS)
	w.hash(c.Commitment)
	w.bytes(c.Sealed)
	w.uint(n.number(c.KeyID))
}

func (c *Committed) unpack(r *reader, list []string) {
	c.epoch, c.atMS, c.Commitment = r.uint32(), r.int(), r.hash()
	c.Sealed, c.KeyID = r.take(r.uint()), r.name(list)
}
