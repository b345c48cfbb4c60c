package wallet

// Read returns a view of a wallet as of the read's position in the log. It changes
// nothing and is not journaled.
type Read struct {
	Meta
	Wallet ID
}

// Kind implements Op.
func (*Read) Kind() Kind { return KindRead }

func (o *Read) encode(w *writer) { o.Meta.encode(w); w.id(o.Wallet) }

func (o *Read) decode(r *reader) { o.Meta.decode(r); o.Wallet = r.id() }

func (o *Read) apply(s *Shard) (*Result, error) {
	v, ok := s.View(o.Wallet)
	if !ok {
		return nil, refuse(CodeUnknownWallet, "no wallet %s", o.Wallet)
	}
	res := s.blank()
	res.Kind, res.Effect, res.Epoch, res.Seq, res.TimeMS, res.Hash = KindRead, Applied, s.epoch, s.seq, s.nowMS, s.chain
	res.Wallet, res.WalletSeq, res.Currency = v.Wallet, v.Seq, v.Currency.Code
	res.BalanceBeforeMinor, res.BalanceMinor, res.HeldMinor, res.DebtMinor, res.View = v.BalanceMinor, v.BalanceMinor, v.HeldMinor, v.DebtMinor, &v
	return res, nil
}
