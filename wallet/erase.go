package wallet

// Erase deletes the directory entry that links a player to a wallet. Since version 6 it
// refuses the entry without a wallet, which holds the blocks. Since version 7 the shard
// remembers the wallet; see [Shard.Unlinked].
type Erase struct {
	Meta
	Wallet ID
	Lookup Hash
}

// Kind implements Op.
func (*Erase) Kind() Kind { return KindErase }

func (o *Erase) encode(w *writer) { o.Meta.encode(w); w.id(o.Wallet); w.hash(o.Lookup) }

func (o *Erase) decode(r *reader) { o.Meta.decode(r); o.Wallet, o.Lookup = r.id(), r.hash() }

func (o *Erase) redacted() Op {
	c := *o
	c.Lookup = Hash{}
	return &c
}

func (o *Erase) apply(s *Shard) (*Result, error) {
	held, err := s.claimed(o.Lookup)
	if err != nil || held == nil || held.Wallet != o.Wallet || o.Wallet.IsZero() && s.version >= versionProtection {
		return nil, refuse(CodeUnknownWallet, "no player is recorded for this wallet")
	}
	s.dropClaim(o.Lookup)
	switch {
	case s.version >= versionReplay:
		s.unlinked.put(o.Wallet, appendInt([]byte{1}, s.nowMS))
	case s.version >= versionErasure:
		s.unlinked.put(o.Wallet, []byte{1})
	}
	return &Result{Wallet: o.Wallet}, nil
}

// Unlinked reports whether [Erase] has deleted a wallet's entry from this shard's directory. If the
// wallet's own shard loses its last operations, that tells an erasure from a lost claim.
func (s *Shard) Unlinked(id ID) bool { return s.unlinked.get(id) != nil }

// UnlinkedMS returns the shard time at which [Erase] deleted a wallet's entry. It is 0 if that has
// not happened, or happened before version 12.
func (s *Shard) UnlinkedMS(id ID) int64 {
	value := s.unlinked.get(id)
	if len(value) <= 1 {
		return 0
	}
	return (&reader{b: value[1:]}).int()
}
