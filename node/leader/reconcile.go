package leader

import (
	"context"
	"strings"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

func (s *Service) correct(ctx context.Context, call *Call, req *edgereelv1.CorrectRequest) (proto.Message, error) {
	return s.cash(ctx, call, req.GetWallet(), func(id wallet.ID) wallet.Op {
		return &wallet.Correction{Cash: wallet.Cash{
			Meta: meta(call, strings.TrimSpace(req.GetReason())), Operator: call.Principal.GetOperator(), Wallet: id,
			TransactionID: req.GetTransactionId(), AmountMinor: req.GetAmountMinor(), Currency: req.GetCurrency(),
		}}
	})
}

// revealSeeds records that the clusters of all earlier epochs have stopped.
func (s *Service) revealSeeds(ctx context.Context, call *Call, req *edgereelv1.RevealSeedsRequest) (proto.Message, error) {
	op := &wallet.DeclareEpoch{Meta: meta(call, req.GetReason()), Status: wallet.EpochStopped}
	res, err := s.commitShardWide(ctx, call, func(sh *wallet.Shard) (*wallet.Result, error) {
		switch op.Epoch = sh.Head().Epoch - 1; {
		case op.Epoch == 0:
			return &wallet.Result{Effect: wallet.Applied, Repeat: true}, nil
		case sh.IsCopy() && !req.GetPromotedCopy():
			return nil, refuse(wallet.CodeInvalid, "this cluster is a test copy, and its original may still use the seeds; "+
				"if it has replaced the original for good, confirm that with --promoted-copy")
		}
		return nil, nil
	}, func() (wallet.Op, error) { return op, nil })
	if err != nil {
		return nil, err
	}
	if res.Repeat {
		return &edgereelv1.RevealSeedsResponse{}, nil
	}
	return &edgereelv1.RevealSeedsResponse{Positions: []*edgereelv1.Position{s.position(&res)}}, nil
}
