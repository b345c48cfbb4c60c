package wallet

// Claim assigns a wallet id to an (operator, player, currency) triple. The first claim
// wins. Lookup is a keyed digest of the triple. Identity is the player's id, encrypted
// under its own key, which is stored in WrappedKey. Lookup and WrappedKey are never
// journaled, so deleting them from the state erases the player's identity.
type Claim struct {
	Meta
	Operator   string
	Currency   string
	Wallet     ID
	Lookup     Hash
	Identity   []byte
	WrappedKey []byte
	// Person is the digest under which the player's block is stored. It requires
	// version 5 and is never journaled.
	Person Hash
}

// Kind implements Op.
func (*Claim) Kind() Kind { return KindClaim }

func (o *Claim) encode(w *writer) {
	o.Meta.encode(w)
	w.string(o.Operator)
	w.string(o.Currency)
	w.id(o.Wallet)
	w.hash(o.Lookup)
	w.bytes(o.Identity)
	w.bytes(o.WrappedKey)
	if !o.Person.IsZero() {
		w.hash(o.Person)
	}
}

func (o *Claim) decode(r *reader) {
	o.Meta.decode(r)
	o.Operator, o.Currency, o.Wallet = r.string(), r.string(), r.id()
	o.Lookup, o.Identity, o.WrappedKey = r.hash(), r.bytes(), r.bytes()
	if r.more() {
		o.Person = r.hash()
		r.set(!o.Person.IsZero())
	}
}

func (o *Claim) fieldsVersion() uint8 { return versionFairIf(!o.Person.IsZero()) }

func (o *Claim) redacted() Op {
	c := *o
	c.Lookup, c.Person, c.WrappedKey = Hash{}, Hash{}, nil
	return &c
}

func (o *Claim) apply(s *Shard) (*Result, error) {
	held, err := s.claimed(o.Lookup)
	if err != nil {
		return nil, err
	}
	if held != nil {
		return &Result{
			Kind: KindClaim, Effect: Applied, Epoch: s.epoch, Seq: s.seq, TimeMS: s.nowMS, Hash: s.chain,
			Wallet: held.Wallet, Currency: held.Currency, Repeat: true,
		}, nil
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	if s.operators[o.Operator] == nil {
		return nil, refuse(CodeUnknownOperator, "operator %q is not set up", o.Operator)
	}
	if o.Lookup.IsZero() || o.Wallet.IsZero() || len(o.Identity) > maxPersonBytes || len(o.WrappedKey) > maxPersonBytes {
		return nil, refuse(CodeInvalid, "a claim needs a lookup and a wallet")
	}
	if _, err := s.currency(o.Operator, o.Currency); err != nil {
		return nil, err
	}
	if err := s.mayClaim(o); err != nil {
		return nil, err
	}
	s.keepClaim(o)
	return &Result{Wallet: o.Wallet, Currency: o.Currency}, nil
}
