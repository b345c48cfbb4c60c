package leader

import (
	"context"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/wallet"
)

// syncOperator commits a profile from the registry if it is newer than the shard's, and
// returns the profile that the shard has afterwards.
func (s *Service) syncOperator(ctx context.Context, call *Call, req *edgereelv1.SyncOperatorRequest) (_ proto.Message, err error) {
	var next *wallet.Operator
	if len(req.GetProfile()) > 0 {
		if next, err = wallet.DecodeOperator(req.GetProfile()); err != nil {
			return nil, refuse(wallet.CodeInvalid, "%v", err)
		}
	}
	res, err := s.commitShardWide(ctx, call, func(sh *wallet.Shard) (*wallet.Result, error) {
		if held, _ := sh.OperatorProfile(req.GetOperator()); next.Revision() > held.Revision() {
			return nil, nil
		}
		head := sh.Head()
		return &wallet.Result{Effect: wallet.Applied, Epoch: head.Epoch, Seq: head.Seq, Hash: head.Hash, TimeMS: head.TimeMS, Repeat: true}, nil
	}, func() (wallet.Op, error) { return next.ForShards(), nil })
	if err != nil {
		return nil, err
	}
	response := &edgereelv1.SyncOperatorResponse{Position: s.position(&res)}
	s.cfg.Group.View(func(sh *wallet.Shard) {
		if held, known := sh.OperatorProfile(req.GetOperator()); known {
			response.Profile = wallet.EncodeOp(&held)
		}
	})
	return response, nil
}

// addRules adds the current rules of their games to a wallet's sessions.
func (s *Service) addRules(id wallet.ID, sessions ...*edgereelv1.Session) {
	s.cfg.Group.View(func(sh *wallet.Shard) { brands.AddRules(sh, id, sessions, s.cfg.Registered) })
}
