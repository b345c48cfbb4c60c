package audit

import (
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// withholds reports whether an operation is a step of a round that is still open, in a game whose
// draws are secret (PROTOCOL 59). Its record has the round's state and the digest of its draws.
func (s scope) withholds(seq uint64, op wallet.Op) bool {
	var id wallet.ID
	var basis wallet.Basis
	switch o := op.(type) {
	case *wallet.Play:
		id, basis = o.Wallet, o.Basis
	case *wallet.Incident:
		id, basis = o.Wallet, o.Basis
	default:
		return false
	}
	if !s.limited() || !s.hidesDraws(basis.Digest) {
		return false
	}
	var v wallet.View
	var applied bool // after a restart, the journal is ahead of the state
	s.state.View(func(sh *wallet.Shard) {
		v, _ = sh.View(id)
		applied = sh.Head().Seq >= seq
	})
	return !applied || slices.ContainsFunc(v.Sessions, func(ses wallet.SessionView) bool { return ses.Round != nil && ses.Round.Round == basis.Round })
}
