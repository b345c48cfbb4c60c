package wallet

// OpenWallet creates a wallet in its home shard; repeating it changes nothing.
type OpenWallet struct {
	Meta
	Operator string
	Currency string
	Wallet   ID
}

// Kind implements Op.
func (*OpenWallet) Kind() Kind { return KindOpenWallet }

func (o *OpenWallet) encode(w *writer) {
	o.Meta.encode(w)
	w.string(o.Operator)
	w.string(o.Currency)
	w.id(o.Wallet)
}

func (o *OpenWallet) decode(r *reader) {
	o.Meta.decode(r)
	o.Operator, o.Currency, o.Wallet = r.string(), r.string(), r.id()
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
	a := &account{id: o.Wallet, operator: o.Operator, currency: currency, seq: 1}
	if profile.Seamless() {
		a.packedOutbox = new(outbox).pack()
	}
	s.add(a)
	return s.walletResult(a), nil
}
