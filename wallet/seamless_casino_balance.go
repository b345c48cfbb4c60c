package wallet

// versionCasinoBalance is the first ledger version with [CasinoBalance].
const versionCasinoBalance = 8

// CasinoBalance records the balance that the casino has reported for a seamless wallet. The later
// steps of a round do not call the casino, so they would otherwise show the balance after its bet.
// It moves no money, is not part of the wallet's statement, and requires version 8.
type CasinoBalance struct {
	Meta
	Wallet ID
	// WalletSeq is the wallet's sequence before the casino was asked.
	WalletSeq    uint64
	BalanceMinor int64
}

// Kind implements Op.
func (*CasinoBalance) Kind() Kind { return KindCasinoBalance }

func (o *CasinoBalance) encode(w *writer) {
	o.Meta.encode(w)
	w.id(o.Wallet)
	w.uint(o.WalletSeq)
	w.int(o.BalanceMinor)
}

func (o *CasinoBalance) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.WalletSeq, o.BalanceMinor = r.id(), r.uint(), r.int()
}

func (o *CasinoBalance) apply(s *Shard) (*Result, error) {
	a, box, err := s.seamlessAccount(o.Wallet)
	switch {
	case err != nil:
		return nil, err
	case o.BalanceMinor < 0:
		return nil, refuse(CodeInvalid, "the casino's balance must not be negative")
	case o.WalletSeq != a.seq:
		return nil, refuseRetryable(CodeStaleEvaluation, "the wallet has changed since the casino was asked")
	}
	box.balanceMinor = o.BalanceMinor
	a.packedOutbox = box.pack()
	return s.walletResult(a), nil
}

// NewBalance returns the operation that records a balance which the casino has reported since o was
// read. It returns nil if no open round would show another balance.
func (o *Outbox) NewBalance(from Meta, balanceMinor int64) *CasinoBalance {
	if !o.followsBalance || balanceMinor == o.BalanceMinor {
		return nil
	}
	return &CasinoBalance{Meta: from, Wallet: o.Wallet, WalletSeq: o.walletSeq, BalanceMinor: balanceMinor}
}
