package leader

import (
	"fmt"

	"github.com/edgereel/edgereel/wallet"
)

// checkArea returns an error if an operator's area puts a directory entry in another shard. A node
// that does not know the operator yet would otherwise miss a wallet, claim a second one, or have a
// second shard number the player's blocks (PROTOCOL 60). It must see the state that the proposer sees.
func (s *Service) checkArea(sh *wallet.Shard, operator string, lookup wallet.Hash) error {
	profile, _ := sh.OperatorProfile(operator)
	if area := profile.Area(); area != nil && area.DirectoryShard(int(lookup[0])) != s.cfg.Shard {
		return &wallet.Refusal{
			Effect: wallet.NotAppliedRetryable, Code: "not_here",
			Detail: fmt.Sprintf("the node that was asked does not know yet that operator %s is in area %s", operator, area.Name),
		}
	}
	return nil
}

// checkClaim returns an error unless this shard may store a directory entry.
func (s *Service) checkClaim(sh *wallet.Shard, operator string, lookup wallet.Hash) error {
	profile, known := sh.OperatorProfile(operator)
	switch {
	case !known:
		return refuse(wallet.CodeUnknownOperator, "operator %q is not set up", operator)
	case profile.Area() == nil:
		return s.checkSlot(s.cfg.OwnsDirectory, wallet.ID(lookup[:16]))
	}
	return s.checkArea(sh, operator, lookup)
}
