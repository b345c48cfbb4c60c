package wallet

import "fmt"

// Holdings is the money of one wallet.
type Holdings struct {
	Operator, Jurisdiction  string
	Currency                Currency
	BalanceMinor, DebtMinor int64
}

// ScanHoldings visits every wallet with its open rounds, in the order of their ids.
func (f *Frozen) ScanHoldings(visit func(Holdings, []OpenRound)) error {
	switch {
	case f.released:
		return fmt.Errorf("list the wallets: %w", ErrReleased)
	case f.whole:
		return refuseRetryable(CodeUnsupportedVersion, "listing the wallets needs ledger version %d, but version %d is active", versionPacked, f.head.Version)
	}
	var a account
	return f.wallets.ascend(func(id ID, packed []byte) error {
		a = account{id: id, sessions: a.sessions[:0]}
		if err := a.unpack(packed, f.names); err != nil {
			return fmt.Errorf("read wallet %s: %w: %w", id, err, ErrDamaged)
		}
		var rounds []OpenRound
		for _, ses := range a.sessions {
			if ses.round != nil {
				rounds = append(rounds, f.openRound(&a, ses))
			}
		}
		visit(Holdings{a.operator, f.operators[a.operator].Jurisdiction, a.currency, a.balance, a.debt}, rounds)
		return nil
	})
}
