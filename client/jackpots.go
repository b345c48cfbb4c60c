package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Error codes of rounds that wait for a jackpot's decision.
const (
	// CodeJackpotPending means that the step was played. Retry it, or call [Session.Settle], to get
	// its result. A prize is paid even if nobody does.
	CodeJackpotPending = "jackpot_pending"
	// CodeJackpotBusy means that the request was not applied, because an earlier step is waiting.
	CodeJackpotBusy = "jackpot_busy"
)

// GetJackpots returns the pools of the player's operator and their pots, from the nearest node.
func (p *Player) GetJackpots(ctx context.Context, request *edgereelv1.GetJackpotsRequest) (*edgereelv1.GetJackpotsResponse, error) {
	return invoke(ctx, &p.handle, operation{kind: "get_jackpots", local: true}, (*node).getJackpots, request)
}

func (n *node) getJackpots(ctx context.Context, request *edgereelv1.GetJackpotsRequest) (*edgereelv1.GetJackpotsResponse, error) {
	return n.lobby.GetJackpots(ctx, request)
}

// ListJackpots returns the pools that the token may see, the accounts of their pots and the latest winners.
func (o *Operator) ListJackpots(ctx context.Context, request *edgereelv1.ListJackpotsRequest) (*edgereelv1.ListJackpotsResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "list_jackpots", timeout: operateCall}, (*node).ListJackpots, request)
}

// AdjustJackpot submits one administrator's approval of an adjustment. The second approver's call
// applies it. It is safe to retry.
func (o *Operator) AdjustJackpot(ctx context.Context, request *edgereelv1.AdjustJackpotRequest) (*edgereelv1.AdjustJackpotResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "adjust_jackpot", timeout: operateCall}, (*node).AdjustJackpot, request)
}
