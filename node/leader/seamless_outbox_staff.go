package leader

import (
	"context"
	"strings"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/seamless/outboxlist"
	"github.com/edgereel/edgereel/wallet"
)

// listOutbox returns one shard's part of a page. The gateway has checked the operator.
func (s *Service) listOutbox(ctx context.Context, call *Call, req *edgereelv1.ListOutboxRequest) (proto.Message, error) {
	page, err := outboxlist.NewPage(req)
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	// A read of no wallet is refused only after it has passed through the log (PROTOCOL 20).
	_, err = s.commit(ctx, call, wallet.ID{15: 1}, undecided, func() (wallet.Op, error) { return &wallet.Read{}, nil })
	if !isCode(err, wallet.CodeUnknownWallet) {
		return nil, err
	}
	s.eachOutbox(ctx, func(box *wallet.Outbox) {
		if req.GetOperator() == "" || req.GetOperator() == box.Operator {
			page.AddOutbox(box)
		}
	})
	if ctx.Err() != nil {
		return nil, late()
	}
	res := page.Response()
	for _, item := range res.GetItems() {
		if id, err := wallet.ParseItemID(item.GetTransactionId()); err == nil {
			item.LastError = s.sender.lastError(id)
		}
	}
	return res, nil
}

// settleOutboxItem records one approver's decision about an item.
func (s *Service) settleOutboxItem(ctx context.Context, call *Call, req *edgereelv1.SettleOutboxItemRequest) (proto.Message, error) {
	op := &wallet.SettleItem{Meta: meta(call, strings.TrimSpace(req.GetReason())), Approver: call.person(req.GetApprover())}
	var err error
	if op.Wallet, err = wallet.ParseID(req.GetWallet()); err == nil {
		op.Item, err = wallet.ParseItemID(req.GetTransactionId())
	}
	if err == nil {
		op.Settlement, err = outboxlist.ParseSettlement(req.GetSettlement())
	}
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	res, err := s.commit(ctx, call, op.Wallet, func(sh *wallet.Shard) (*wallet.Result, error) {
		if err := call.own(sh, op.Wallet); err != nil {
			return nil, err
		}
		box, _ := sh.Outbox(op.Wallet)
		return nil, s.checkSecondApprover(sh, call, op.Approver, box.FirstApprover(op.Item))
	}, func() (wallet.Op, error) { return op, nil })
	if err != nil {
		return nil, err
	}
	return &edgereelv1.SettleOutboxItemResponse{Settled: res.Resolved, Position: s.position(&res)}, nil
}
