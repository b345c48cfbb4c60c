package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Operator makes the calls of an operator's back office. It belongs to one
// goroutine. The transaction id of a cash request is its key: keep it while the
// effect is unknown.
type Operator struct{ handle }

// Operator speaks for the holder of an operator token.
func (c *Client) Operator(token string) *Operator {
	return &Operator{handle: handle{c: c, token: token}}
}

// OpenWallet is idempotent per player and currency.
func (o *Operator) OpenWallet(ctx context.Context, request *edgereelv1.OpenWalletRequest) (*edgereelv1.OpenWalletResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "open_wallet"}, (*node).OpenWallet, request)
}

// GetWallet reads any wallet of the operator.
func (o *Operator) GetWallet(ctx context.Context, wallet string, stale bool) (*edgereelv1.OperatorGetWalletResponse, error) {
	request := &edgereelv1.OperatorGetWalletRequest{Wallet: wallet, Stale: stale}
	return invoke(ctx, &o.handle, operation{kind: "read", local: stale}, (*node).operatorWallet, request)
}

// Deposit credits a wallet.
func (o *Operator) Deposit(ctx context.Context, request *edgereelv1.DepositRequest) (*edgereelv1.CashResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "deposit"}, (*node).Deposit, request)
}

// Withdraw debits a wallet.
func (o *Operator) Withdraw(ctx context.Context, request *edgereelv1.WithdrawRequest) (*edgereelv1.CashResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "withdraw"}, (*node).Withdraw, request)
}

// Reverse undoes a deposit or withdrawal, or leaves a tombstone that refuses it
// when it arrives late.
func (o *Operator) Reverse(ctx context.Context, request *edgereelv1.ReverseRequest) (*edgereelv1.CashResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "reverse"}, (*node).Reverse, request)
}

// IssuePlayerToken makes a token for one wallet. It changes nothing in the
// ledger.
func (o *Operator) IssuePlayerToken(ctx context.Context, request *edgereelv1.IssuePlayerTokenRequest) (*edgereelv1.IssuePlayerTokenResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "issue_player_token"}, (*node).IssuePlayerToken, request)
}

// SetGame enables or disables a game in every shard. Where some are left (code
// "shards_left"), the effect is unknown and the error names them; repeating is harmless.
func (o *Operator) SetGame(ctx context.Context, request *edgereelv1.SetGameRequest) (*edgereelv1.SetGameResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "set_game", timeout: operateCall}, (*node).SetGame, request) // as long as a shard may take
}

// ListOpenRounds lists the operator's open rounds of all shards, the oldest first.
func (o *Operator) ListOpenRounds(ctx context.Context, request *edgereelv1.ListOpenRoundsRequest) (*edgereelv1.ListOpenRoundsResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "list_open_rounds", timeout: operateCall}, (*node).ListOpenRounds, request)
}

// ResolveRound is one person's word about how a round ends that is frozen, or that its player
// left. Repeated while the effect is unknown, it goes on with a round that is played on.
func (o *Operator) ResolveRound(ctx context.Context, request *edgereelv1.ResolveRoundRequest) (*edgereelv1.ResolveRoundResponse, error) {
	op := operation{kind: "resolve"}
	if request.GetResolution() == edgereelv1.Resolution_RESOLUTION_PLAY_ON {
		op.timeout = operateCall // many steps
		op.yields = true         // a round that froze on the way is refused until two persons end it
	}
	return invoke(ctx, &o.handle, op, (*node).ResolveRound, request)
}

// FreezeRound holds a round that its player cannot go on with, until two persons end it.
// Repeating it is harmless.
func (o *Operator) FreezeRound(ctx context.Context, request *edgereelv1.FreezeRoundRequest) (*edgereelv1.FreezeRoundResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "freeze_round"}, (*node).FreezeRound, request)
}

// SetOperator changes an operator's profile in every shard; repeating it is harmless.
func (o *Operator) SetOperator(ctx context.Context, request *edgereelv1.SetOperatorRequest) (*edgereelv1.SetOperatorResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "set_operator", timeout: operateCall}, (*node).SetOperator, request) // as long as a shard may take
}

// LookUpTransaction tells what became of a transaction id, and sends nothing again.
func (o *Operator) LookUpTransaction(ctx context.Context, request *edgereelv1.LookUpTransactionRequest) (*edgereelv1.LookUpTransactionResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "look_up_transaction", timeout: operateCall}, (*node).LookUpTransaction, request)
}

// GetStatement gives one page of a wallet's operations.
func (o *Operator) GetStatement(ctx context.Context, request *edgereelv1.GetStatementRequest) (*edgereelv1.GetStatementResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "get_statement", timeout: operateCall}, (*node).GetStatement, request)
}

// BlockPlayer keeps a player from all his wallets, and ends his sessions and tokens. Keep the key
// of the order while the effect is unknown.
func (o *Operator) BlockPlayer(ctx context.Context, request *edgereelv1.BlockPlayerRequest) (*edgereelv1.BlockPlayerResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "block_player", timeout: operateCall}, (*node).BlockPlayer, request)
}

// UnblockPlayer lets a player back; he needs a new token.
func (o *Operator) UnblockPlayer(ctx context.Context, request *edgereelv1.UnblockPlayerRequest) (*edgereelv1.UnblockPlayerResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "unblock_player", timeout: operateCall}, (*node).UnblockPlayer, request)
}

// ConfirmClocks tells every shard that the voters' clocks are right now; repeating it is harmless.
func (o *Operator) ConfirmClocks(ctx context.Context, request *edgereelv1.ConfirmClocksRequest) (*edgereelv1.ConfirmClocksResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "confirm_clocks", timeout: operateCall}, (*node).ConfirmClocks, request)
}
