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
		s.addDetails(ctx, item)
	}
	return res, nil
}

// describeItem returns an item's API message, with its details.
func (s *Service) describeItem(ctx context.Context, box *wallet.Outbox, item *wallet.OutboxItem) *edgereelv1.OutboxItem {
	message := outboxlist.Item(box, item)
	s.addDetails(ctx, message)
	return message
}

// addDetails adds what the ledger's state lacks: the last error, and why and when staff approved.
func (s *Service) addDetails(ctx context.Context, message *edgereelv1.OutboxItem) {
	id, err := wallet.ParseItemID(message.GetTransactionId())
	if err != nil {
		return
	}
	message.LastError = s.sender.lastError(id)
	owner, err := wallet.ParseID(message.GetWallet())
	if err != nil || message.GetApprover() == "" {
		return
	}
	box := s.outboxOf(owner)
	item := box.Find(id)
	if item == nil || item.Approver != message.GetApprover() {
		return // it has changed since the message was made
	}
	if approval, timeMS := s.trailOf(ctx, owner).approval(item.ApprovalSeq()); approval != nil {
		message.ApprovalReason = approval.Reason
		message.ApprovedAtMs = timeMS
	}
}

// approval returns the approval of a settlement and its time, or nil if its record cannot be read.
func (t *trail) approval(seq uint64) (approval *wallet.SettleItem, timeMS int64) {
	rec, err := t.record(seq)
	if err != nil {
		return nil, 0
	}
	res, err := rec.Recalled()
	if err != nil {
		return nil, 0
	}
	op, _ := wallet.DecodeOp(rec.Input) // nil if it fails
	approval, _ = op.(*wallet.SettleItem)
	return approval, res.TimeMS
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
		if err := s.checkSecondApprover(sh, call, op.Approver, box.FirstApprover(op.Item)); err != nil {
			return nil, err
		}
		return sh.DecidedSettlement(op), nil
	}, func() (wallet.Op, error) { return op, nil })
	if err != nil {
		return nil, err
	}
	response := &edgereelv1.SettleOutboxItemResponse{
		Settled: res.Resolved, Position: s.position(&res), Repeat: res.Repeat,
	}
	box := s.outboxOf(op.Wallet)
	if item := box.Find(op.Item); res.Repeat && item != nil {
		response.Item = s.describeItem(ctx, &box, item)
	}
	return response, nil
}
