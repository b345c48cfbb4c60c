package leader

import (
	"errors"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/wallet"
)

// PriorityOf returns the priority that a request claims under overload. Only the shard can
// confirm that a step belongs to an open round, or that a request is a retry.
func PriorityOf(request proto.Message) consensus.Priority {
	switch r := request.(type) {
	case *edgereelv1.PlayRequest:
		if r.GetStakeMinor() > 0 {
			return consensus.PriorityLow
		}
		return consensus.PriorityHigh
	case *edgereelv1.WithdrawRequest, *edgereelv1.ReverseRequest, *edgereelv1.FindPlayerRequest, *edgereelv1.FindPlayersRequest, *edgereelv1.BlockWalletRequest,
		*edgereelv1.ResolveRoundRequest, *edgereelv1.FreezeRoundRequest, *edgereelv1.ChargebackRequest, *edgereelv1.CancelFreeRoundsRequest,
		*edgereelv1.SetLimitsRequest, *edgereelv1.SignOutWalletRequest, *edgereelv1.SettleOutboxItemRequest,
		*edgereelv1.SetGameRequest, *edgereelv1.SetOperatorRequest, *edgereelv1.SyncOperatorRequest, *edgereelv1.ConfirmClocksRequest:
		return consensus.PriorityHigh
	case *edgereelv1.DepositRequest, *edgereelv1.CloseSessionRequest, *edgereelv1.ClaimRequest, *edgereelv1.OpenClaimedRequest,
		*edgereelv1.CorrectRequest, *edgereelv1.RevealSeedsRequest, *edgereelv1.LinkWalletsRequest, *edgereelv1.ExchangeLimitsRequest,
		*edgereelv1.CloseWalletRequest, *edgereelv1.EraseReasonsRequest, *edgereelv1.UnlinkWalletRequest:
		return consensus.PriorityNormal
	}
	return consensus.PriorityLow
}

// schedule returns the task for the shard's queue.
func (s *Service) schedule(t task, id wallet.ID) consensus.Task {
	queued := consensus.Task{Wallet: id, Prepare: t.prepare, Tenant: t.call.Principal.GetOperator(), Priority: s.priority(t)}
	_, queued.Concurrent = t.proposal.(*spin)
	// Players cannot expedite, or a retry would move their next spin to the front.
	queued.Expedite = queued.Priority == consensus.PriorityHigh && t.call.Principal.GetWallet() == "" && !t.call.urgent
	if queued.Priority == consensus.PriorityLow && s.cfg.MaxWait != nil {
		queued.MaxWait = s.cfg.MaxWait()
	}
	return queued
}

// priority checks a request's claim against the shard's state. It skips that lookup if the
// queue is so short that the order does not matter.
func (s *Service) priority(t task) consensus.Priority {
	if t.call.urgent {
		return consensus.PriorityHigh
	}
	if s.cfg.Backlogged != nil && s.cfg.Backlogged() {
		switch committed, err := t.lookUp(s.cfg.Group.View); {
		case committed != nil && t.keyed():
			return consensus.PriorityHigh
		case err != nil || t.call.UnlessDecided != "":
			return consensus.PriorityLow // it is going to be refused
		}
	}
	return PriorityOf(t.call.Request)
}

// resultIfShed returns the stored result of a retry that the queue has shed with err, or nil.
// An applied result stays valid under any leader, so it needs no entry (PROTOCOL 9 and 20).
func (s *Service) resultIfShed(t task, err error) *wallet.Result {
	if failed, ok := errors.AsType[*consensus.Error](err); ok && failed.Code == consensus.CodeOverloaded && t.keyed() {
		if committed, err := t.lookUp(s.cfg.Group.View); err == nil {
			return committed
		}
	}
	return nil
}

func (t task) keyed() bool { return api.AccessOf(t.call.Request) == api.Keyed }
