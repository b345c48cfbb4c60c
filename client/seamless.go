package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Error codes of a bet that a seamless operator's wallet has not accepted. No round was played,
// and the cluster cancels the bet if the casino may have debited it.
const (
	// CodeCasinoUnavailable means that the wallet did not respond, or may not be called.
	CodeCasinoUnavailable = "casino_unavailable"
	// CodeCasinoRefused means that the wallet refused the bet for a reason other than the balance.
	CodeCasinoRefused = "casino_refused"
	// CodeCasinoSessionExpired means that the wallet no longer accepts the player's casino token.
	CodeCasinoSessionExpired = "casino_session_expired"
)

// CasinoMessage returns an English text for the player if err has one of the three casino codes,
// and "" otherwise.
func CasinoMessage(err error) string {
	switch CodeOf(err) {
	case CodeCasinoUnavailable:
		return "The casino is not responding, so this round was not played. Any stake that was taken will be refunded. Try again later."
	case CodeCasinoRefused:
		return "The casino did not accept this bet. Contact the casino's support."
	case CodeCasinoSessionExpired:
		return "Your session at the casino has expired. Open the game again from the lobby."
	}
	return ""
}

// ListOutbox returns one page of the transactions that seamless operators' wallets have not
// acknowledged, oldest first, and the totals of all of them.
func (o *Operator) ListOutbox(ctx context.Context, request *edgereelv1.ListOutboxRequest) (*edgereelv1.ListOutboxResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "list_outbox", timeout: operateCall}, (*node).ListOutbox, request)
}

// CheckPlayers reports whether wallets of a seamless operator belong to the given players.
func (o *Operator) CheckPlayers(ctx context.Context, request *edgereelv1.CheckPlayersRequest) (*edgereelv1.CheckPlayersResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "check_players", timeout: operateCall}, (*node).CheckPlayers, request)
}

// SettleOutboxItem submits one approver's decision on how to end an item. The second approver's
// call ends it.
func (o *Operator) SettleOutboxItem(ctx context.Context, request *edgereelv1.SettleOutboxItemRequest) (*edgereelv1.SettleOutboxItemResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "settle_outbox_item", timeout: operateCall}, (*node).SettleOutboxItem, request)
}
