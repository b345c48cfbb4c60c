package check

import (
	"fmt"

	"github.com/edgereel/edgereel/wallet"
)

// price identifies one mode of one build of a game.
type price struct {
	game   string
	digest wallet.Hash
	mode   string
}

// prices maps each mode to the cost of a round, in hundredths of the stake.
type prices map[price]uint32

// learn records the prices that a Catalogue or Release operation sets.
func (p prices) learn(op wallet.Op) {
	offer := func(game string, digest wallet.Hash, modes []wallet.Mode) {
		for _, m := range modes {
			p[price{game, digest, m.Name}] = m.CostX100
		}
	}
	switch o := op.(type) {
	case *wallet.Catalogue:
		offer(o.Game, o.Digest, o.Modes)
	case *wallet.Release:
		for _, b := range o.AllBuilds() {
			offer(o.Game, b.Digest, b.Modes)
		}
	}
}

// judge checks one game step and describes the violation, or returns "". The step's
// result must have the same epoch, round, nonce and module as its evaluation. The
// amount debited must match the price of the game mode. That comparison never divides
// the price, so that it cannot repeat a rounding error of the ledger.
func (p prices) judge(op wallet.Op, res *wallet.Result) string {
	var basis wallet.Basis
	var asked wallet.PlayRequest
	switch o := op.(type) {
	case *wallet.Play:
		basis, asked = o.Basis, o.PlayRequest
	case *wallet.Incident:
		basis, asked = o.Basis, o.PlayRequest
	default:
		return ""
	}
	if basis.Epoch != res.Epoch || basis.Round != res.Round || basis.Nonce != res.Nonce || basis.Digest != res.Digest {
		return fmt.Sprintf("evaluated as round %d, nonce %d of epoch %d on module %.8s, recorded as round %d, nonce %d of epoch %d on module %.8s",
			basis.Round, basis.Nonce, basis.Epoch, basis.Digest, res.Round, res.Nonce, res.Epoch, res.Digest)
	}
	costX100, known := p[price{res.Game, res.Digest, asked.Mode}]
	charge := chargeOf(res)
	if asked.StakeMinor == 0 || res.Incident != "" {
		if charge != (amount{}) {
			return fmt.Sprintf("a step that opens no round took %s from the wallet", charge)
		}
		return ""
	}
	charge.Minor += res.Free.StakeMinor
	if known && newAmount(100*charge.Minor, 100*charge.Fraction) != (amount{Minor: asked.StakeMinor * int64(costX100)}) {
		return fmt.Sprintf("a stake of %d in a mode that costs %d hundredths of it was debited as %s", asked.StakeMinor, costX100, charge)
	}
	return ""
}

// rounds tracks the rounds of one wallet. Round numbers must be consecutive, and each
// round must finish on the module that it started on.
type rounds struct {
	// known is false until the journal has revealed the wallet's round counter.
	known bool
	// partial is true if the wallet may have open rounds whose first step was not read.
	partial bool
	last    uint64
	open    map[uint64]wallet.Hash // module by round
}

// follow checks the wallet's next journaled operation. It returns a description of the
// violation, or "" if there is none.
func (r *rounds) follow(f *Fact) string {
	module, open := r.open[f.round]
	switch {
	case f.Kind == wallet.KindOpenWallet:
		r.known = true
		return ""
	case f.Resolved, f.Kind == wallet.KindPayJackpot && !f.RoundOpen:
		delete(r.open, f.round)
		return ""
	case f.Class != classStep:
		return ""
	case open && module != f.ModuleDigest:
		return fmt.Sprintf("round %d began on module %.8s and continues on %.8s", f.round, module, f.ModuleDigest)
	case r.partial && f.StakeMinor == 0 && (!r.known || f.round <= r.last):
		// Only a round's first step has a stake. A later one does not reveal the counter.
	case !open && r.known && f.round != r.last+1:
		return fmt.Sprintf("round %d begins after round %d", f.round, r.last)
	default:
		r.known, r.last = true, max(r.last, f.round)
	}
	if !f.RoundOpen {
		delete(r.open, f.round)
		return ""
	}
	if r.open == nil {
		r.open = map[uint64]wallet.Hash{}
	}
	r.open[f.round] = f.ModuleDigest
	return ""
}
