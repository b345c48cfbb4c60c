package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Operator makes back-office calls. It is safe for concurrent use. A payment's
// transaction ID is its idempotency key, so reuse the ID when retrying after the
// effect unknown.
type Operator struct{ handle }

// Operator returns an Operator that authenticates with token.
func (c *Client) Operator(token string) *Operator {
	return &Operator{handle: handle{c: c, token: token}}
}

// OpenWallet creates a wallet. It is idempotent per player and currency.
func (o *Operator) OpenWallet(ctx context.Context, request *edgereelv1.OpenWalletRequest) (*edgereelv1.OpenWalletResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "open_wallet", chained: true}, (*node).OpenWallet, request)
}

// GetWallet reads any wallet of the operator.
func (o *Operator) GetWallet(ctx context.Context, wallet string, stale bool) (*edgereelv1.OperatorGetWalletResponse, error) {
	request := &edgereelv1.OperatorGetWalletRequest{Wallet: wallet, Stale: stale}
	return invoke(ctx, &o.handle, operation{kind: "read", local: stale}, (*node).operatorWallet, request)
}

// CheckPlay reads a wallet, and reports whether its player can play.
func (o *Operator) CheckPlay(ctx context.Context, wallet string) (*edgereelv1.OperatorGetWalletResponse, error) {
	request := &edgereelv1.OperatorGetWalletRequest{Wallet: wallet, CheckPlay: true}
	return invoke(ctx, &o.handle, operation{kind: "read"}, (*node).operatorWallet, request)
}

// Deposit credits a wallet.
func (o *Operator) Deposit(ctx context.Context, request *edgereelv1.DepositRequest) (*edgereelv1.CashResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "deposit"}, (*node).Deposit, request)
}

// Withdraw debits a wallet.
func (o *Operator) Withdraw(ctx context.Context, request *edgereelv1.WithdrawRequest) (*edgereelv1.CashResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "withdraw"}, (*node).Withdraw, request)
}

// Reverse undoes a deposit, withdrawal or chargeback. If the original has not arrived, it leaves a
// tombstone that rejects the original later.
func (o *Operator) Reverse(ctx context.Context, request *edgereelv1.ReverseRequest) (*edgereelv1.CashResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "reverse"}, (*node).Reverse, request)
}

// Chargeback debits an amount that the payment provider has taken back. It may leave a debt.
func (o *Operator) Chargeback(ctx context.Context, request *edgereelv1.ChargebackRequest) (*edgereelv1.CashResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "chargeback"}, (*node).Chargeback, request)
}

// Correct credits a wallet, or debits it if the amount is negative. It passes any block, and
// needs a reason and a second approver.
func (o *Operator) Correct(ctx context.Context, request *edgereelv1.CorrectRequest) (*edgereelv1.CashResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "correction", timeout: operateCall}, (*node).Correct, request) // it waits for the audit log
}

// IssuePlayerToken issues a token for one wallet. It moves no money. A seamless operator sets
// CasinoToken, which the wallet stores.
func (o *Operator) IssuePlayerToken(ctx context.Context, request *edgereelv1.IssuePlayerTokenRequest) (*edgereelv1.IssuePlayerTokenResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "issue_player_token"}, (*node).IssuePlayerToken, request)
}

// SetGame halts or resumes a game in every shard. If some shards do not confirm,
// the error lists them and has the code "shards_left" and the effect unknown. It is
// safe to retry.
func (o *Operator) SetGame(ctx context.Context, request *edgereelv1.SetGameRequest) (*edgereelv1.SetGameResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "set_game", timeout: operateCall}, (*node).SetGame, request) // allow for a slow shard
}

// ListOpenRounds lists the operator's open rounds in all shards, oldest first.
func (o *Operator) ListOpenRounds(ctx context.Context, request *edgereelv1.ListOpenRoundsRequest) (*edgereelv1.ListOpenRoundsResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "list_open_rounds", timeout: operateCall}, (*node).ListOpenRounds, request)
}

// ResolveRound submits one approver's decision on how to end a frozen or abandoned
// round. If a call with RESOLUTION_PLAY_ON has an unknown outcome, a retry continues
// playing the round.
func (o *Operator) ResolveRound(ctx context.Context, request *edgereelv1.ResolveRoundRequest) (*edgereelv1.ResolveRoundResponse, error) {
	op := operation{kind: "resolve"}
	if request.GetResolution() == edgereelv1.Resolution_RESOLUTION_PLAY_ON {
		op.timeout = operateCall // may play many steps
		op.yields = true         // if the round freezes meanwhile, retries fail until two approvers resolve it
	}
	return invoke(ctx, &o.handle, op, (*node).ResolveRound, request)
}

// FreezeRound freezes a round that the player cannot continue, until two approvers
// resolve it. It is safe to retry.
func (o *Operator) FreezeRound(ctx context.Context, request *edgereelv1.FreezeRoundRequest) (*edgereelv1.FreezeRoundResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "freeze_round"}, (*node).FreezeRound, request)
}

// SetOperator changes an operator's profile in every shard. It is safe to retry.
func (o *Operator) SetOperator(ctx context.Context, request *edgereelv1.SetOperatorRequest) (*edgereelv1.SetOperatorResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "set_operator", timeout: operateCall}, (*node).SetOperator, request) // allow for a slow shard
}

// LookUpTransaction returns the outcome of a transaction without resubmitting it.
func (o *Operator) LookUpTransaction(ctx context.Context, request *edgereelv1.LookUpTransactionRequest) (*edgereelv1.LookUpTransactionResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "look_up_transaction", timeout: operateCall}, (*node).LookUpTransaction, request)
}

// GetStatement returns one page of a wallet's operations.
func (o *Operator) GetStatement(ctx context.Context, request *edgereelv1.GetStatementRequest) (*edgereelv1.GetStatementResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "get_statement", timeout: operateCall}, (*node).GetStatement, request)
}

// BlockPlayer blocks a player in all their wallets, closes their sessions and revokes
// their tokens. Reuse the idempotency key when retrying after the effect unknown. A
// self-exclusion is stored even if the ID has no wallet, so check PlayersWithoutWallet.
func (o *Operator) BlockPlayer(ctx context.Context, request *edgereelv1.BlockPlayerRequest) (*edgereelv1.BlockPlayerResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "block_player", timeout: operateCall}, (*node).BlockPlayer, request)
}

// UnblockPlayer lifts a block. The player needs a new token afterwards.
func (o *Operator) UnblockPlayer(ctx context.Context, request *edgereelv1.UnblockPlayerRequest) (*edgereelv1.UnblockPlayerResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "unblock_player", timeout: operateCall}, (*node).UnblockPlayer, request)
}

// ConfirmClocks tells every shard that the voters' clocks are correct. It is safe to
// retry.
func (o *Operator) ConfirmClocks(ctx context.Context, request *edgereelv1.ConfirmClocksRequest) (*edgereelv1.ConfirmClocksResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "confirm_clocks", timeout: operateCall}, (*node).ConfirmClocks, request)
}

// RevealSeeds lets auditors read the seeds of the sessions that a restore or recovery ended. Call
// it only if the earlier clusters will never serve again. It is safe to retry.
func (o *Operator) RevealSeeds(ctx context.Context, request *edgereelv1.RevealSeedsRequest) (*edgereelv1.RevealSeedsResponse, error) {
	return invoke(ctx, &o.handle, operation{kind: "reveal_seeds", timeout: operateCall}, (*node).RevealSeeds, request)
}
