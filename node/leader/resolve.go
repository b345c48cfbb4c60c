package leader

import (
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// resolveRound records one approver's decision on how to settle a round.
func (s *Service) resolveRound(ctx context.Context, call *Call, req *edgereelv1.ResolveRoundRequest) (proto.Message, error) {
	r, err := session(req.GetWallet(), req.GetRound())
	if err != nil {
		return nil, err
	}
	if _, known := edgereelv1.Resolution_name[int32(req.GetResolution())]; !known {
		return nil, refuse(wallet.CodeInvalid, "there is no resolution %d", req.GetResolution())
	}
	var res wallet.Result
	var played uint64
	if req.GetResolution() == edgereelv1.Resolution_RESOLUTION_PLAY_ON {
		res, err = s.playOn(ctx, call, r, meta(call, req.GetReason()), call.person(req.GetApprover()))
		res.Resolved, played = true, res.Session
	} else {
		res, err = s.commitResolution(ctx, call, &wallet.Resolve{
			Meta: meta(call, req.GetReason()), Wallet: r.Wallet, Round: r.Number, Approver: call.person(req.GetApprover()),
			Resolution: wallet.Resolution(req.GetResolution()),
		})
	}
	if err != nil {
		return nil, err
	}
	if res.Resolved {
		if _, err := s.endSessions(ctx, call, r.Wallet, played); err != nil {
			s.cfg.Logger.WarnContext(ctx, "the session of a resolved round stays open", "round", r, "error", err)
		}
	}
	return &edgereelv1.ResolveRoundResponse{Resolved: res.Resolved, BalanceMinor: res.BalanceMinor, Position: s.position(&res)}, nil
}

// freezeRound suspends a round until two approvers resolve it.
func (s *Service) freezeRound(ctx context.Context, call *Call, req *edgereelv1.FreezeRoundRequest) (proto.Message, error) {
	r, err := session(req.GetWallet(), req.GetRound())
	if err != nil {
		return nil, err
	}
	res, err := s.commitResolution(ctx, call, &wallet.Resolve{
		Meta: meta(call, req.GetReason()), Wallet: r.Wallet, Round: r.Number, Approver: call.person(req.GetPerson()), Resolution: wallet.Freeze,
	})
	if err != nil {
		return nil, err
	}
	return &edgereelv1.FreezeRoundResponse{HeldMinor: res.HeldMinor, Position: s.position(&res)}, nil
}

// commitResolution commits an approver's decision about a round.
func (s *Service) commitResolution(ctx context.Context, call *Call, op *wallet.Resolve) (wallet.Result, error) {
	return s.commit(ctx, call, op.Wallet,
		func(sh *wallet.Shard) (*wallet.Result, error) {
			if err := call.own(sh, op.Wallet); err != nil {
				return nil, err
			}
			return nil, s.checkApprover(sh, call, op)
		},
		func() (wallet.Op, error) { return op, nil })
}

// playOn finishes an abandoned round using the game's declared strategy. Each step is
// committed like a player's step, so a retry on any leader continues from the round's
// current state.
func (s *Service) playOn(ctx context.Context, call *Call, r wallet.Ref, from wallet.Meta, person string) (wallet.Result, error) {
	for played := false; ; {
		var step wallet.PlayRequest
		var ev wallet.Evaluation
		res, err := s.commit(ctx, call, r.Wallet, func(sh *wallet.Shard) (repeat *wallet.Result, err error) {
			if err = call.own(sh, r.Wallet); err == nil {
				step, ev, repeat, err = sh.PreparePlayOn(r, person)
			}
			return repeat, err
		}, func() (wallet.Op, error) { return s.evaluate(ctx, from, step, ev) })
		if err == nil && !res.Repeat {
			s.countStep(&res, "", 0)
			played = true
		}
		if err != nil && played {
			return res, cutShort(err)
		}
		if err != nil || !res.RoundOpen {
			return res, err
		}
	}
}

// cutShort converts the error of a step that fails after the same call has committed
// earlier steps. The call is partly applied, so its effect must be reported as
// "unknown" instead of "not applied" (PROTOCOL 10).
func cutShort(err error) error {
	var refusal *wallet.Refusal
	var group *consensus.Error
	switch {
	case errors.As(err, &refusal):
		return &wallet.Refusal{Effect: wallet.Unknown, Code: refusal.Code, Detail: "a part of the round was played: " + refusal.Detail}
	case errors.As(err, &group):
		partly := *group
		partly.Effect = wallet.Unknown
		return &partly
	}
	return err
}
