package check

import (
	"cmp"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/wallet"
)

// kindKeyless is the kind of the records that withExpiry makes of operations without a key.
const kindKeyless = "keyless"

// isUnrecorded reports whether f is one of the operations that a leader may commit without a
// client: closing a session, or continuing an abandoned round. A history also lacks sign-outs,
// because their requests name no wallet.
func (f *Fact) isUnrecorded() bool {
	step := f.Kind == wallet.KindPlay || f.Kind == wallet.KindIncident
	return f.Kind == wallet.KindSignOut || f.Actor == wallet.ExpiryActor && (f.Kind == wallet.KindCloseSession || step && f.StakeMinor == 0)
}

// withExpiry adds the unrecorded operations to a settled history, so that wallet sequences
// and balances can be followed across them. Those include blocks, closings and resolutions,
// whose calls a client cannot record, because it does not learn their place in each wallet.
func (e *Evidence) withExpiry(settled []*history.Record) []*history.Record {
	expiries := map[string][]*Fact{}
	for _, facts := range e.ledger.facts {
		if f := facts[0]; f.isUnrecorded() {
			expiries[f.Wallet] = append(expiries[f.Wallet], f)
		}
	}
	for _, f := range e.ledger.keyless {
		if !e.paysRecordedClaim(f) {
			expiries[f.Wallet] = append(expiries[f.Wallet], f)
		}
	}
	if len(expiries) == 0 {
		return settled
	}
	// A client may have fetched such a result long afterwards. Durable checks that response.
	settled = slices.DeleteFunc(settled, func(r *history.Record) bool {
		facts := e.ledger.facts[keyOf(r)]
		return r.Mutating() && len(facts) > 0 && facts[0].isUnrecorded()
	})
	byWallet := map[string][]*history.Record{}
	for _, r := range settled {
		if expiries[r.Wallet] != nil && r.Kind != history.KindOpenWallet {
			byWallet[r.Wallet] = append(byWallet[r.Wallet], r)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(byWallet)) {
		slices.SortFunc(expiries[id], func(a, b *Fact) int { return cmp.Compare(a.WalletSeq, b.WalletSeq) })
		for _, f := range expiries[id] {
			if r := expiryRecord(f, byWallet[id]); r != nil {
				settled, byWallet[id] = append(settled, r), append(byWallet[id], r)
			}
		}
	}
	return settled
}

// expiryRecord returns a record of f that starts after the wallet's earlier calls have started,
// and ends when the first later one returns. It returns nil unless there are both.
func expiryRecord(f *Fact, records []*history.Record) *history.Record {
	r := &history.Record{Kind: cmp.Or(rules[f.Kind].history, kindKeyless), Wallet: f.Wallet, Key: f.Key, Incident: f.Incident, ReturnNS: never}
	if fill(r, f); r.Kind == kindKeyless && f.CasinoRound == "" {
		r.AmountMinor = rules[f.Kind].delta(f)
	}
	var earlier, later bool
	for _, other := range records {
		if other.WalletSeq < f.WalletSeq {
			earlier, r.CallNS = true, max(r.CallNS, other.CallNS+1)
		} else {
			later, r.ReturnNS = true, min(r.ReturnNS, other.ReturnNS)
		}
	}
	if !earlier || !later {
		return nil
	}
	r.CallNS = min(r.CallNS, r.ReturnNS)
	return r
}
