package leader

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

func (s *Service) setLimits(ctx context.Context, call *Call, req *edgereelv1.SetLimitsRequest) (proto.Message, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	op := &wallet.SetLimits{Meta: meta(call, req.GetReason()), Wallet: id, Key: req.GetKey(), Currency: req.GetCurrency(), Confirm: req.GetConfirm()}
	var higherStakes *int64
	if req.HigherStakes != nil {
		if higherStakes = new(int64); req.GetHigherStakes() {
			*higherStakes = 1
		}
	}
	for kind, value := range []*int64{
		wallet.DailyLoss: req.DailyLossMinor, wallet.WeeklyLoss: req.WeeklyLossMinor, wallet.MonthlyLoss: req.MonthlyLossMinor, wallet.SessionTime: req.SessionTimeMs,
		wallet.StakeCap: req.StakeCapMinor, wallet.RealityCheckInterval: req.RealityCheckIntervalMs, wallet.HigherStakes: higherStakes,
	} {
		if value != nil {
			op.Changes = append(op.Changes, wallet.LimitChange{Kind: wallet.LimitKind(kind), Value: *value})
		}
	}
	committed, err := s.commitOwn(ctx, call, id, op)
	if err != nil {
		return nil, err
	}
	_, siblings := s.sharedLimits(id)
	if err := cmp.Or(s.shareLimits(ctx, call, id, siblings, siblingTimeout), s.recountLosses(ctx, call, id)); ctx.Err() == nil && err != nil {
		return nil, &wallet.Refusal{Effect: wallet.Unknown, Code: "shards_left", Detail: "the limits apply in this wallet, but may not cover the player's other wallets or earlier losses yet"}
	} else if err != nil {
		return nil, &wallet.Refusal{Effect: wallet.Unknown, Code: "unresolved", Detail: "the limits were committed, but the call timed out"}
	}
	res, err := s.read(ctx, call, req.GetWallet())
	if err != nil {
		return nil, &wallet.Refusal{Effect: wallet.Unknown, Code: "unresolved", Detail: "the limits were committed, but the wallet could not be read"}
	}
	return &edgereelv1.SetLimitsResponse{Wallet: WalletMessage(res.View), Position: s.position(&committed)}, nil
}

func (s *Service) signOutWallet(ctx context.Context, call *Call, req *edgereelv1.SignOutWalletRequest) (proto.Message, error) {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return nil, refuse(wallet.CodeInvalid, "%v", err)
	}
	_, err = s.commitOwn(ctx, call, id, &wallet.SignOut{Meta: meta(call, req.GetReason()), Wallet: id, Key: req.GetKey()})
	return &edgereelv1.SignOutResponse{}, err
}

// commitOwn commits an operation on a wallet of the caller's operator.
func (s *Service) commitOwn(ctx context.Context, call *Call, id wallet.ID, op wallet.Op) (wallet.Result, error) {
	return s.commitKeyed(ctx, call, id, op, func(sh *wallet.Shard) (*wallet.Result, error) { return nil, call.own(sh, id) },
		func() (wallet.Op, error) { return op, nil })
}

func limitMessages(views []wallet.LimitView) (list []*edgereelv1.PlayerLimit) {
	for _, v := range views {
		list = append(list, &edgereelv1.PlayerLimit{
			Kind: v.Kind.String(), Value: v.Value, Used: v.Used, ResetsAtMs: v.ResetsAtMS, PendingValue: v.Pending, PendingAtMs: v.PendingAtMS,
			NeedsConfirmation: v.NeedsConfirmation, LimitedIn: v.LimitedIn,
		})
	}
	return list
}

func realityMessage(c wallet.RealityCheck) *edgereelv1.RealityCheck {
	if !c.Valid {
		return nil
	}
	return &edgereelv1.RealityCheck{NetMinor: c.NetMinor, ElapsedMs: c.ElapsedMS}
}

func blockMessages(records wallet.BlockRecords, nowMS int64) *edgereelv1.BlockRecords {
	m := &edgereelv1.BlockRecords{}
	for _, b := range records {
		m.Records = append(m.Records, &edgereelv1.BlockRecord{
			BlockId: b.ID, Deposits: b.Blocked&wallet.BlockedDeposit != 0, Withdrawals: b.Blocked&wallet.BlockedWithdraw != 0,
			SelfExclusion: b.SelfExclusion, UntilMs: b.UntilMS, Reason: b.Reason, Person: b.Person, TimeMs: b.TimeMS,
			NeedsId: b.NeedsID, Expires: b.Expires, Active: b.Active(nowMS),
		})
	}
	return m
}

func blockRecords(m *edgereelv1.BlockRecords) (list wallet.BlockRecords) {
	for _, b := range m.GetRecords() {
		list = append(list, wallet.BlockRecord{
			BlockOrigin: wallet.BlockOrigin{Reason: b.GetReason(), Person: b.GetPerson(), TimeMS: b.GetTimeMs()},
			ID:          b.GetBlockId(), Blocked: blockedActions(true, b.GetDeposits(), b.GetWithdrawals()), UntilMS: b.GetUntilMs(),
			SelfExclusion: b.GetSelfExclusion(), NeedsID: b.GetNeedsId(), Expires: b.GetExpires(),
		})
	}
	return list
}
