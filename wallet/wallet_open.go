package wallet

// OpenWallet creates a wallet in its home shard; repeating it changes nothing.
type OpenWallet struct {
	Meta
	Operator string
	Currency string
	Wallet   ID
	// Entry is a copy of the wallet's directory entry, or nil. It requires version 12 and is never journaled.
	Entry *EntryCopy
}

// EntryCopy holds the fields of a [Claim] that identify its player.
type EntryCopy struct {
	Lookup               Hash
	Identity, WrappedKey []byte
}

// Kind implements Op.
func (*OpenWallet) Kind() Kind { return KindOpenWallet }

func (o *OpenWallet) encode(w *writer) {
	o.Meta.encode(w)
	w.string(o.Operator)
	w.string(o.Currency)
	w.id(o.Wallet)
	if e := o.Entry; e != nil {
		w.hash(e.Lookup)
		w.bytes(e.Identity)
		w.bytes(e.WrappedKey)
	}
}

func (o *OpenWallet) decode(r *reader) {
	o.Meta.decode(r)
	o.Operator, o.Currency, o.Wallet = r.string(), r.string(), r.id()
	if r.more() {
		o.Entry = &EntryCopy{r.hash(), r.bytes(), r.bytes()}
	}
}

func (o *OpenWallet) fieldsVersion() uint8 {
	if o.Entry != nil {
		return versionReplay
	}
	return 0
}

func (o *OpenWallet) redacted() Op {
	c := *o
	c.Entry = nil
	return &c
}

func (o *OpenWallet) apply(s *Shard) (*Result, error) {
	profile := s.operators[o.Operator]
	if profile == nil {
		return nil, refuse(CodeUnknownOperator, "operator %q is not set up", o.Operator)
	}
	if a := s.account(o.Wallet); a != nil {
		if a.operator != o.Operator || a.currency.Code != o.Currency {
			return nil, refuse(CodeWalletMismatch, "the wallet belongs to another operator or currency")
		}
		return s.unchanged(o, s.walletResult(a)), nil
	}
	currency, err := s.currency(o.Operator, o.Currency)
	if err != nil {
		return nil, err
	}
	if o.Wallet.IsZero() {
		return nil, refuse(CodeInvalid, "the wallet id must not be zero")
	}
	if e := o.Entry; e != nil {
		if s.version < versionReplay || e.Lookup.IsZero() || max(len(e.Identity), len(e.WrappedKey)) > maxPersonBytes {
			return nil, refuse(CodeInvalid, "a copy of a directory entry needs a lookup and ledger version %d", versionReplay)
		}
		s.keepClaimCopy(&Claim{Operator: o.Operator, Currency: o.Currency, Wallet: o.Wallet, Lookup: e.Lookup, Identity: e.Identity, WrappedKey: e.WrappedKey})
	}
	a := &account{id: o.Wallet, operator: o.Operator, currency: currency, seq: 1}
	if profile.Seamless() {
		a.packedOutbox = new(outbox).pack()
	}
	s.add(a)
	return s.walletResult(a), nil
}
