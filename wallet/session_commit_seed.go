package wallet

import "slices"

// CommitSeed commits to the server seed of a wallet's next session before the client
// seed is known. A server that chose its seed afterwards could try many and keep a
// favourable one. It requires version 5.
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
		return nil, refuse(CodeInvalid, "committing a seed needs the sealed seed, its key id and its commitment")
	}
	a := s.account(o.Wallet)
	a.next = &Committed{Commitment: o.Commitment, Sealed: o.Sealed, KeyID: o.KeyID, epoch: s.epoch, atMS: s.nowMS}
	if s.version >= versionSeedSeq {
		a.next.seq = s.seq + 1
	}
	// a.seq is not incremented. It counts the wallet's activity, and this operation
	// only prepares a session.
	res := s.walletResult(a)
	res.Session, res.Commitment = o.Session, o.Commitment
	if v, ok := s.View(o.Wallet); ok {
		res.View = &v
	}
	return res, nil
}

// Committed is the encrypted server seed that a wallet's next session must use.
type Committed struct {
	Commitment Hash
	Sealed     []byte
	KeyID      string

	epoch uint32
	atMS  int64
	// seq is the sequence of the CommitSeed, or 0 if it predates version 7.
	seq uint64
}

// committedNext returns the seed committed for the wallet's next session, or nil if
// there is no valid one. A seed from an earlier epoch, that is, from before a cluster
// recovery, is invalid. An unused seed expires after the maximum session age, because
// the key that encrypted it may have been deleted.
func (s *Shard) committedNext(a *account) *Committed {
	if a.next == nil || a.next.epoch != s.epoch || s.age(a.next.atMS) >= sessionAgeMS {
		return nil
	}
	return a.next
}

// PrepareCommit returns the session number and epoch to which a new seed's encryption
// must be bound, and reports whether the wallet already has a committed seed. A
// committed seed cannot be replaced until it expires or a new epoch begins. Otherwise
// a server could keep drawing seeds until the outcomes were favourable.
func (s *Shard) PrepareCommit(wallet ID) (SessionBasis, bool, error) {
	a := s.account(wallet)
	switch {
	case a == nil:
		return SessionBasis{}, false, refuse(CodeUnknownWallet, "no wallet %s", wallet)
	case s.version < versionFair:
		return SessionBasis{}, false, refuseRetryable(CodeUnsupportedVersion, "committing a seed needs ledger version %d, but version %d is active", versionFair, s.version)
	}
	return SessionBasis{Session: a.lastSession + 1, Epoch: s.epoch}, s.committedNext(a) != nil, nil
}

func validSeal(commitment Hash, sealed []byte, keyID string) bool {
	return len(sealed) > 0 && len(sealed) <= maxSealBytes && !commitment.IsZero() && validName(keyID)
}

// takeCommitted checks that a new session uses the committed seed, if there is one,
// and consumes that seed. It returns the session's Result.SeedSeq.
func (s *Shard) takeCommitted(a *account, o *OpenSession) (seedSeq uint64, err error) {
	next := s.committedNext(a)
	if next != nil && (o.Commitment != next.Commitment || o.KeyID != next.KeyID || !slices.Equal(o.Sealed, next.Sealed)) {
		return 0, refuseRetryable(CodeStaleEvaluation, "the session must use the seed that was committed for it")
	}
	a.next = nil
	switch {
	case next != nil:
		return next.seq, nil
	case s.version >= versionSeedSeq:
		return s.seq + 1, nil
	}
	return 0, nil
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
