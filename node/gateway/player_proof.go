package gateway

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// maxPlayerProofs limits the proofs that a node builds for players at once. Each one reads a few
// segments, which must not take the disk and the CPU from play.
const maxPlayerProofs = 2

func (l *lobby) ProveRound(ctx context.Context, req *edgereelv1.ProveRoundRequest) (*edgereelv1.ProveRoundResponse, error) {
	ref, err := wallet.ParseRef(req.GetRound())
	switch {
	case err != nil:
		return nil, invalid("%s", err)
	case ref.Wallet.String() != req.GetWallet():
		return nil, api.Refuse("wrong_wallet", "the round belongs to another wallet")
	case admitted(ctx).demo:
		return nil, api.Refuse("no_proof", "a demo's rounds are not in the ledger")
	case l.cfg.ProveRound == nil:
		return nil, absent("sign checkpoints")
	}
	// The leader checks that the token is not revoked, and its position includes everything that
	// the player has seen.
	read := &edgereelv1.OperatorGetWalletResponse{}
	if err := l.route(ctx, &edgereelv1.OperatorGetWalletRequest{Wallet: req.GetWallet()}, read); err != nil {
		return nil, err
	}
	defer l.playerProofs.Add(-1)
	if l.playerProofs.Add(1) > maxPlayerProofs {
		return nil, api.RefuseFor(time.Second, "overloaded", "this node is building too many proofs")
	}
	text, err := l.cfg.ProveRound(ctx, ref, admitted(ctx).principal.GetGame(), read.GetPosition().GetShardSeq())
	return &edgereelv1.ProveRoundResponse{ProofJson: text}, err
}
