package leader

import (
	"context"
	"errors"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// resolveRound takes one person's word about how a round shall end.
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
		res, err = s.playOn(ctx, call, r, meta(call, req.GetReason()), req.GetApprover())
		res.Resolved, played = true, res.Session
	} else {
		res, err = s.speak(ctx, call, &wallet.Resolve{
			Meta: meta(call, req.GetReason()), Wallet: r.Wallet, Round: r.Number, Approver: req.GetApprover(),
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

// freezeRound holds a round until two persons end it.
func (s *Service) freezeRound(ctx context.Context, call *Call, req *edgereelv1.FreezeRoundRequest) (proto.Message, error) {
	r, err := session(req.GetWallet(), req.GetRound())
	if err != nil {
		return nil, err
	}
	res, err := s.speak(ctx, call, &wallet.Resolve{
		Meta: meta(call, req.GetReason()), Wallet: r.Wallet, Round: r.Number, Approver: req.GetPerson(), Resolution: wallet.Freeze,
	})
	if err != nil {
		return nil, err
	}
	return &edgereelv1.FreezeRoundResponse{HeldMinor: res.HeldMinor, Position: s.position(&res)}, nil
}

// speak brings a person's word about a round into the ledger.
func (s *Service) speak(ctx context.Context, call *Call, op *wallet.Resolve) (wallet.Result, error) {
	return s.commit(ctx, call, op.Wallet,
		func(sh *wallet.Shard) (*wallet.Result, error) { return nil, call.own(sh, op.Wallet) },
		func() (wallet.Op, error) { return op, nil })
}

// playOn has a game's declared strategy take the steps of a round that its player left, until
// it is over. Each is committed like one of his, so whoever asks again, at this leader or the
// next, goes on where the round stands.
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

// cutShort is the error of a step for a call whose earlier steps are in the ledger: it may not
// say that nothing changed (PROTOCOL 10).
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
