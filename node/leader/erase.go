package leader

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/wallet"
)

func (s *Service) erasureApprover(call *Call, req *edgereelv1.ErasePlayerRequest) (name string, verified bool, err error) {
	return s.secondApprover(call, req, token.Payment{ErasedPlayer: req.GetPlayer()})
}

// closeWallet closes a wallet of a player who is being erased, or only checks that it can.
func (s *Service) closeWallet(ctx context.Context, call *Call, req *edgereelv1.CloseWalletRequest) (proto.Message, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	op := &wallet.CloseWallet{Meta: meta(call, wallet.ErasedReason), Wallet: id}
	if op.Approver, op.ApproverVerified, err = s.erasureApprover(call, req.GetErasure()); err != nil {
		return nil, err
	}
	_, err = s.commit(ctx, call, id, func(sh *wallet.Shard) (*wallet.Result, error) {
		if err := call.own(sh, id); err != nil {
			return nil, err
		}
		if err := s.awaitPolicy(sh); err != nil {
			return nil, err
		}
		return nil, sh.CheckClose(op) //nolint:wrapcheck // it is a refusal
	}, func() (wallet.Op, error) {
		if req.GetCheckOnly() {
			return &wallet.Read{Wallet: id}, nil
		}
		return op, nil
	})
	if err != nil || req.GetCheckOnly() {
		return &edgereelv1.CloseWalletResponse{}, err
	}
	if _, err := s.endSessions(ctx, call, id, 0); err != nil {
		s.cfg.Logger.WarnContext(ctx, "a closed wallet keeps its sessions until they expire", "wallet", id.String(), "error", err)
	}
	return &edgereelv1.CloseWalletResponse{}, nil
}

// eraseReasons deletes the reasons of a player's blocks in the shard that numbers them, and returns
// the blocks for the other shards.
func (s *Service) eraseReasons(ctx context.Context, call *Call, req *edgereelv1.EraseReasonsRequest) (_ proto.Message, err error) {
	player := req.GetErasure().GetPlayer()
	op := &wallet.EraseReasons{Meta: meta(call, wallet.ErasedReason), Lookup: s.cfg.Directory.Lookup(call.Principal.GetOperator(), player, "")}
	if op.Approver, op.ApproverVerified, err = s.erasureApprover(call, req.GetErasure()); err != nil {
		return nil, err
	}
	_, err = s.commit(ctx, call, wallet.ID(op.Lookup[:16]), func(sh *wallet.Shard) (*wallet.Result, error) {
		return nil, cmp.Or(s.checkArea(sh, call.Principal.GetOperator(), op.Lookup), s.awaitPolicy(sh))
	}, func() (wallet.Op, error) { return op, nil })
	if err != nil {
		return nil, err
	}
	return s.playerEntries(ctx, call, player)
}

// unlinkWallet deletes the directory entry of a wallet that the gateway has closed. An entry that
// names another wallet stays, because the player has registered again.
func (s *Service) unlinkWallet(ctx context.Context, call *Call, req *edgereelv1.UnlinkWalletRequest) (proto.Message, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	op := &wallet.Erase{Meta: meta(call, wallet.ErasedReason), Wallet: id, Lookup: s.cfg.Directory.Lookup(call.Principal.GetOperator(), req.GetPlayer(), req.GetCurrency())}
	_, err = s.commit(ctx, call, wallet.ID(op.Lookup[:16]), undecided, func() (wallet.Op, error) { return op, nil })
	if isCode(err, wallet.CodeUnknownWallet) {
		err = nil
	}
	return &edgereelv1.UnlinkWalletResponse{}, err
}
