package leader

import (
	"context"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// ownerPage is how many directory entries are compared while the shard is locked.
const ownerPage = 8192

// findOwner scans this shard's part of the directory, because no index leads from a wallet to its
// player. The replica may be behind, so the caller must confirm the result by the player's id.
func (s *Service) findOwner(ctx context.Context, call *Call, req *edgereelv1.FindOwnerRequest) (proto.Message, error) {
	if s.cfg.OpenIdentity == nil {
		return nil, unknownProcedure(call)
	}
	var id, from wallet.ID
	copy(id[:], req.GetWalletId())
	for ctx.Err() == nil {
		var claim *wallet.Claim
		s.cfg.Group.View(func(sh *wallet.Shard) { claim, from = sh.ClaimOfWallet(id, from, ownerPage) })
		if claim != nil && claim.Operator == call.Principal.GetOperator() {
			player, err := s.claimant(claim)
			return &edgereelv1.FindOwnerResponse{Player: player}, err
		}
		if from.IsZero() {
			return &edgereelv1.FindOwnerResponse{}, nil
		}
	}
	return nil, stillIndexing()
}
