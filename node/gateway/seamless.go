package gateway

import (
	"cmp"
	"context"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/seamless/outboxlist"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet"
)

// checkCasinoToken requires a valid token from a seamless operator, and none from any other.
func (g *Gateway) checkCasinoToken(ctx context.Context, req *edgereelv1.SetCasinoTokenRequest) error {
	operator, given := admitted(ctx).principal.GetOperator(), req.GetCasinoToken() != ""
	switch seamless := g.cfg.Brands.IsSeamless(ctx, operator, given); {
	case !seamless && given:
		return invalid("operator %s is not seamless, so it sends no casino_token", operator)
	case !seamless:
		return nil
	case !given:
		return invalid("operator %s is seamless, so casino_token is required: send the token with which its wallet identifies the player", operator)
	}
	if err := pam.CheckLogin(req.GetPlayer(), req.GetCasinoToken(), req.GetGame()); err != nil {
		return invalid("%s", err)
	}
	return nil
}

// storeCasinoToken returns the encrypted copy for the player's token. It does nothing without a token.
func (g *Gateway) storeCasinoToken(ctx context.Context, req *edgereelv1.SetCasinoTokenRequest) (sealed []byte, err error) {
	res := &edgereelv1.SetCasinoTokenResponse{}
	if req.GetCasinoToken() != "" {
		err = g.route(ctx, req, res)
	}
	return res.GetSealedToken(), err
}

// openSeamless returns the wallet for a seamless operator's launch, and opens it if necessary.
func (g *Gateway) openSeamless(ctx context.Context, req *edgereelv1.LaunchRequest) (string, error) {
	directory, err := g.callersDirectory(ctx)
	if err != nil {
		return "", err
	}
	opened, err := (&operators{g}).OpenWallet(ctx, &edgereelv1.OpenWalletRequest{
		Player: req.GetPlayer(), Currency: req.GetCurrency(), HomeRegion: cmp.Or(req.GetHomeRegion(), anyHome(directory)),
	})
	return opened.GetWallet().GetWallet(), err
}

// outboxes implements OutboxService.
type outboxes struct{ *Gateway }

// ListOutbox fails if any shard does, because a partial list would look complete.
func (o outboxes) ListOutbox(ctx context.Context, req *edgereelv1.ListOutboxRequest) (*edgereelv1.ListOutboxResponse, error) {
	ask := &edgereelv1.ListOutboxRequest{Operator: req.GetOperator(), Limit: req.GetLimit(), Cursor: req.GetCursor(), Status: req.GetStatus()}
	if claims := ClaimsOf(ctx); claims.Tenant() != token.TenantCluster {
		if ask.Operator = cmp.Or(ask.GetOperator(), claims.Operator); ask.GetOperator() != claims.Operator {
			return nil, notOwnBrand(claims.Operator)
		}
	}
	page, err := outboxlist.NewPage(ask)
	if err != nil {
		return nil, invalid("%s", err)
	}
	responses, _, errs := eachShard[edgereelv1.ListOutboxResponse](ctx, &operators{o.Gateway}, ask)
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	for _, response := range responses {
		page.Merge(response)
	}
	return page.Response(), nil
}

func (o outboxes) SettleOutboxItem(ctx context.Context, req *edgereelv1.SettleOutboxItemRequest) (*edgereelv1.SettleOutboxItemResponse, error) {
	res := &edgereelv1.SettleOutboxItemResponse{}
	return res, o.route(ctx, req, res)
}

// showCasinoBalance gives the changes of a seamless wallet the balances that the player sees. A
// step has recorded its own. Any other line gets the current one, unless a step follows it.
func (g *Gateway) showCasinoBalance(ctx context.Context, page *edgereelv1.GetStatementResponse, changes []*edgereelv1.WalletChange) error {
	var balanceMinor int64
	for i, line := range slices.Backward(page.GetLines()) {
		switch isStep := line.GetCasinoRound() != "" && line.GetStep() != 0; {
		case isStep:
			balanceMinor = line.GetCasinoBalanceMinor()
		case i == len(changes)-1:
			current := &edgereelv1.GetWalletResponse{}
			if err := g.route(ctx, &edgereelv1.GetWalletRequest{Wallet: page.GetWallet()}, current); err != nil {
				return err
			}
			balanceMinor = current.GetWallet().GetBalanceMinor()
		}
		changes[i].BalanceMinor, changes[i].ChangeMinor = balanceMinor, line.GetPaidMinor()-line.GetCostMinor()
		if line.GetPaidMinor() > 0 || line.GetKind() == wallet.KindIncident.String() {
			changes[i].Delivery = line.GetDelivery()
		}
		balanceMinor = max(balanceMinor-changes[i].GetChangeMinor(), 0)
	}
	return nil
}
