package leader

import (
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// blockBehind returns the term of the block because of which a call failed with err, or nil. A block
// also revokes the player's tokens, so a player who was playing gets token_revoked.
func (s *Service) blockBehind(call *Call, err error) (term *edgereelv1.BlockTerm) {
	if !isCode(err, wallet.CodePlayerBlocked) && !isCode(err, CodeTokenRevoked) || call.UnlessDecided == string(CodeTokenExpired) {
		return nil
	}
	s.cfg.Group.View(func(sh *wallet.Shard) {
		var blocks wallet.BlockState
		switch req := call.Request.(type) {
		case *edgereelv1.ClaimRequest:
			blocks, _ = sh.PlayerBlock(s.cfg.Directory.Lookup(call.Principal.GetOperator(), req.GetPlayer(), ""))
		case interface{ GetWallet() string }:
			id, _ := wallet.ParseID(req.GetWallet()) // the handler has validated it
			blocks, _ = sh.WalletBlock(id)
		}
		term = blockTerm(blocks, sh.ClockMS())
	})
	return term
}

// blockTerm returns nil if no block is in force.
func blockTerm(blocks wallet.BlockState, nowMS int64) *edgereelv1.BlockTerm {
	records := blocks.All(wallet.BlockOrigin{})
	if records.Blocked(nowMS) == 0 {
		return nil
	}
	selfExclusion, untilMS := records.Term(nowMS)
	return &edgereelv1.BlockTerm{SelfExclusion: selfExclusion, UntilMs: untilMS}
}
