package gateway

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// promotions implements PromotionService.
type promotions struct{ *Gateway }

func (p promotions) GrantFreeRounds(ctx context.Context, req *edgereelv1.GrantFreeRoundsRequest) (*edgereelv1.GrantFreeRoundsResponse, error) {
	id, err := p.recipient(ctx, req.GetWallet(), req.GetPlayer(), req.GetCurrency())
	if err != nil {
		return nil, err
	}
	routed, res := proto.CloneOf(req), &edgereelv1.GrantFreeRoundsResponse{}
	routed.Wallet, routed.Player = id, ""
	if a := admitted(ctx); a.unsigned() && a.unlessDecided == "" {
		return res, p.grantUnsigned(ctx, routed, res)
	}
	return res, p.route(ctx, routed, res)
}

// grantUnsigned makes a grant only if it fits under the operator's ceiling. It first asks for a
// stored result, because the retry of a committed grant must not be refused (PROTOCOL 9).
func (p promotions) grantUnsigned(ctx context.Context, req *edgereelv1.GrantFreeRoundsRequest, res *edgereelv1.GrantFreeRoundsResponse) error {
	retry := *admitted(ctx)
	retry.unlessDecided = "signature_missing"
	if err := p.route(context.WithValue(ctx, admissionKey{}, &retry), req, res); err == nil || api.DetailOf(err).GetCode() != retry.unlessDecided {
		return err
	}
	operator, ceilingMinor := retry.principal.GetOperator(), retry.policy.GrantCeilings[req.GetCurrency()]
	if ceilingMinor == 0 || p.cfg.Brands == nil {
		return api.RefuseWithHint("signature_missing",
			"Ask someone with the brand's signing key to make the grant, or to give staff a ceiling with `edgereel operator access --unsigned-grants`.",
			"operator %s requires a signature on every grant in %.16q", operator, req.GetCurrency())
	}
	release, err := p.cfg.Brands.ReserveGrant(ctx, operator, req, ceilingMinor)
	if err != nil {
		return err
	}
	if err = p.route(ctx, req, res); err != nil {
		d := api.DetailOf(err)
		failed := d.GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED || d.GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE
		if failed && !api.Decided(d.GetCode()) {
			release()
		}
	}
	return err
}

func (p promotions) ListFreeRounds(ctx context.Context, req *edgereelv1.ListFreeRoundsRequest) (*edgereelv1.ListFreeRoundsResponse, error) {
	res := &edgereelv1.ListFreeRoundsResponse{}
	return res, p.route(ctx, req, res)
}

func (p promotions) CancelFreeRounds(ctx context.Context, req *edgereelv1.CancelFreeRoundsRequest) (*edgereelv1.CancelFreeRoundsResponse, error) {
	id, err := p.recipient(ctx, req.GetWallet(), req.GetPlayer(), req.GetCurrency())
	if err != nil {
		return nil, err
	}
	routed, res := proto.CloneOf(req), &edgereelv1.CancelFreeRoundsResponse{}
	routed.Wallet, routed.Player = id, ""
	return res, p.route(ctx, routed, res)
}

// recipient returns the wallet that a request names, either directly or by its player.
func (p promotions) recipient(ctx context.Context, wallet, player, currency string) (string, error) {
	switch {
	case (wallet == "") == (player == ""):
		return "", invalid("set either wallet or player")
	case wallet != "":
		return wallet, nil
	case p.cfg.Directory == nil:
		return "", absent("the directory of players")
	}
	_, shard, err := p.findEntry(ctx, player, currency)
	if err != nil {
		return "", err
	}
	claimed := &edgereelv1.ClaimResponse{}
	err = p.routeTo(ctx, shard, &edgereelv1.ClaimRequest{Player: player, Currency: currency}, claimed)
	if err == nil && claimed.GetWallet() == "" {
		err = api.Refuse("unknown_player", "player %.128q has no wallet in %.8q", player, currency)
	}
	return claimed.GetWallet(), err
}
