package undone

import (
	"context"
	"fmt"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
)

// SettleBets has two of a seamless brand's staff end the bets that a restore left in doubt. They
// cancel those whose round the casino has not ended.
func SettleBets(ctx context.Context, reach *client.Client, issuer token.Issuer, brand string, entries []sandbox.Entry) error {
	for _, person := range []string{"ann", "ben"} {
		text, err := issuer.Personal(brand, person, []string{token.RoleOperator}, 1, time.Hour)
		if err != nil {
			return err
		}
		listed, err := reach.Operator(text).ListOutbox(ctx, &edgereelv1.ListOutboxRequest{Status: "in_doubt", Limit: 1000})
		if err != nil {
			return fmt.Errorf("list the bets in doubt: %w", err)
		}
		for _, bet := range listed.GetItems() {
			req := &edgereelv1.SettleOutboxItemRequest{Wallet: bet.GetWallet(), TransactionId: bet.GetTransactionId(), Settlement: "cancel", Reason: "restored"}
			if slices.ContainsFunc(entries, func(e sandbox.Entry) bool { return e.RoundID == bet.GetCasinoRound() && e.Type != pam.TypeWithdraw }) {
				req.Settlement = "remove"
			}
			if _, err := reach.Operator(text).SettleOutboxItem(ctx, req); err != nil {
				return fmt.Errorf("settle bet %s: %w", bet.GetTransactionId(), err)
			}
		}
	}
	return nil
}
