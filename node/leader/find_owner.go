package leader

import (
	"bytes"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// findOwner scans this shard's part of the directory, because no index leads from a wallet to its
// player. The replica may be behind, so the caller must confirm the result by the player's id.
func (s *Service) findOwner(ctx context.Context, call *Call, req *edgereelv1.FindOwnerRequest) (_ proto.Message, err error) {
	if s.cfg.OpenIdentity == nil {
		return nil, unknownProcedure(call)
	}
	res := &edgereelv1.FindOwnerResponse{}
	for after := (wallet.Hash{}); ctx.Err() == nil; {
		var claims []wallet.Claim
		s.cfg.Group.View(func(sh *wallet.Shard) { claims, after, err = sh.ClaimsAfter(call.Principal.GetOperator(), after, indexPage) })
		if i := slices.IndexFunc(claims, func(c wallet.Claim) bool { return bytes.Equal(c.Wallet[:], req.GetWalletId()) }); i >= 0 {
			res.Player, err = s.claimant(&claims[i])
			return res, err
		}
		if err != nil || after.IsZero() {
			return res, err
		}
	}
	return nil, stillIndexing()
}
