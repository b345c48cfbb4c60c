package jackpots

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// Show returns an operator's pools for its players, without calling another node. The game and the
// currency are optional filters.
func (s *Service) Show(operator, game, currency string) *edgereelv1.GetJackpotsResponse {
	state := s.cfg.Registry.State()
	shown := slices.DeleteFunc(state.Jackpots().Jackpots(state.Operator(operator), s.cfg.Cluster), func(j *edgereelv1.Jackpot) bool {
		return game != "" && !slices.Contains(j.GetPool().GetGames(), game) || currency != "" && j.GetPool().GetCurrency() != currency
	})
	return &edgereelv1.GetJackpotsResponse{Jackpots: shown, Stale: len(shown) > 0 && s.stale()}
}

// List returns the jackpots of an operator, or of all if it is "".
func (s *Service) List(ctx context.Context, operator string, withShards bool) *edgereelv1.ListJackpotsResponse {
	s.cfg.Registry.CatchUp(ctx)
	pots, state := s.Current(ctx), s.cfg.Registry.State()
	if !hasPools(state) {
		return &edgereelv1.ListJackpotsResponse{}
	}
	visible := func(owner string) bool { return operator == "" || owner == operator }
	res := &edgereelv1.ListJackpotsResponse{
		Accounts: pots.Book.Accounts(operator, state.Operator), Wins: pots.Book.Wins(operator),
		Stale: s.stale(), Restoring: pots.Book.Cluster != "" && pots.Book.Cluster != s.cfg.Cluster,
	}
	for _, profile := range state.Operators() {
		if visible(profile.Operator) {
			res.Jackpots = append(res.Jackpots, pots.Book.Jackpots(profile, s.cfg.Cluster)...)
		}
	}
	for _, a := range slices.Backward(pots.Adjustments) {
		if visible(a.Operator()) && !a.Expired(s.cfg.Now().UnixMilli()) {
			res.Adjustments = append(res.Adjustments, adjustmentMessage(&a))
		}
	}
	var reports []wallet.JackpotReport
	if withShards {
		reports, res.UnreadShards = s.gather(ctx)
	}
	for _, report := range reports {
		for _, claim := range report.Claims {
			if visible(claim.Pot.Operator) {
				res.WaitingClaims++
				res.OldestClaimAtMs = min(cmp.Or(res.GetOldestClaimAtMs(), claim.TimeMS), claim.TimeMS)
			}
		}
	}
	return res
}

// CheckOpen returns a retryable error until the pots have been compared with every shard of this cluster.
func (s *Service) CheckOpen(ctx context.Context) error {
	if s.cfg.Registry.CatchUp(ctx); !hasPools(s.cfg.Registry.State()) || s.isOpen() {
		return nil
	}
	if err := s.open(ctx); err != nil {
		return api.RefuseWithHint("registry_unavailable", leadersHint, "the pots have not been compared with every shard of this cluster yet")
	}
	return nil
}

// Adjust records an administrator's approval of an adjustment.
func (s *Service) Adjust(ctx context.Context, by *token.Claims, req *edgereelv1.AdjustJackpotRequest) (*edgereelv1.AdjustJackpotResponse, error) {
	if err := s.CheckOpen(ctx); err != nil {
		return nil, err
	}
	if !hasPools(s.cfg.Registry.State()) {
		return nil, api.Refuse("invalid", "no operator has a jackpot")
	}
	asked := req.GetAdjustment()
	transfer := registry.PotTransfer{ID: asked.GetId(), From: jackpot.PotIDFrom(asked.GetFrom()), To: jackpot.PotIDFrom(asked.GetTo()), AmountMinor: asked.GetAmountMinor()}
	_, err := s.submit(ctx, registry.Op{
		Person: cmp.Or(req.GetPerson(), by.Subject), Actor: by.Actor(), Reason: strings.TrimSpace(req.GetReason()),
		AdjustPot: &registry.AdjustPot{PotTransfer: transfer, ByToken: s.cfg.ByToken()},
	})
	if refusal, ok := errors.AsType[*registry.Refusal](err); ok {
		return nil, api.RefuseByRegistry(string(refusal.Code), refusal.Hint, refusal.Text)
	}
	if failed, ok := errors.AsType[*registry.Error](err); ok && failed.Effect == wallet.NotAppliedRetryable {
		return nil, api.Refuse("registry_unavailable", "the registry has no leader that this node can reach")
	}
	if err == nil {
		if stored := s.Current(ctx).Adjustment(transfer); stored != nil {
			return &edgereelv1.AdjustJackpotResponse{Status: adjustmentMessage(stored)}, nil
		}
	}
	return nil, api.RefuseWithHint("registry_undecided", "Retry the same request.", "the registry did not confirm the approval")
}

func adjustmentMessage(a *registry.PotAdjustment) *edgereelv1.JackpotAdjustmentStatus {
	m := &edgereelv1.JackpotAdjustment{Id: a.ID, AmountMinor: a.AmountMinor}
	if a.From != (wallet.PotID{}) {
		m.From = jackpot.PotIDMessage(a.From)
	}
	if a.To != (wallet.PotID{}) {
		m.To = jackpot.PotIDMessage(a.To)
	}
	return &edgereelv1.JackpotAdjustmentStatus{Adjustment: m, Approvers: a.Approvers, Reason: a.Reason, AppliedAtMs: a.AppliedAtMS, ExpiresAtMs: a.ExpiresAtMS}
}
