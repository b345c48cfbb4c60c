package client

import (
	"context"

	"google.golang.org/protobuf/proto"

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
	response, err := o.run(ctx, operation{
		kind: "open_wallet", request: request,
		send: func(ctx context.Context, n *node) (proto.Message, error) { return n.operator.OpenWallet(ctx, request) },
	})
	return answer[*edgereelv1.OpenWalletResponse](response, err)
}

// GetWallet reads any wallet of the operator.
func (o *Operator) GetWallet(ctx context.Context, wallet string, stale bool) (*edgereelv1.OperatorGetWalletResponse, error) {
	request := &edgereelv1.OperatorGetWalletRequest{Wallet: wallet, Stale: stale}
	response, err := o.run(ctx, operation{
		kind: "read", request: request, local: stale,
		send: func(ctx context.Context, n *node) (proto.Message, error) { return n.operator.GetWallet(ctx, request) },
	})
	return answer[*edgereelv1.OperatorGetWalletResponse](response, err)
}

// Deposit credits a wallet.
func (o *Operator) Deposit(ctx context.Context, request *edgereelv1.DepositRequest) (*edgereelv1.CashResponse, error) {
	response, err := o.run(ctx, operation{
		kind: "deposit", request: request,
		send: func(ctx context.Context, n *node) (proto.Message, error) { return n.operator.Deposit(ctx, request) },
	})
	return answer[*edgereelv1.CashResponse](response, err)
}

// Withdraw debits a wallet.
func (o *Operator) Withdraw(ctx context.Context, request *edgereelv1.WithdrawRequest) (*edgereelv1.CashResponse, error) {
	response, err := o.run(ctx, operation{
		kind: "withdraw", request: request,
		send: func(ctx context.Context, n *node) (proto.Message, error) { return n.operator.Withdraw(ctx, request) },
	})
	return answer[*edgereelv1.CashResponse](response, err)
}

// Reverse undoes a deposit or withdrawal, or leaves a tombstone that refuses it
// when it arrives late.
func (o *Operator) Reverse(ctx context.Context, request *edgereelv1.ReverseRequest) (*edgereelv1.CashResponse, error) {
	response, err := o.run(ctx, operation{
		kind: "reverse", request: request,
		send: func(ctx context.Context, n *node) (proto.Message, error) { return n.operator.Reverse(ctx, request) },
	})
	return answer[*edgereelv1.CashResponse](response, err)
}

// IssuePlayerToken makes a token for one wallet. It changes nothing in the
// ledger.
func (o *Operator) IssuePlayerToken(ctx context.Context, request *edgereelv1.IssuePlayerTokenRequest) (*edgereelv1.IssuePlayerTokenResponse, error) {
	response, err := o.run(ctx, operation{
		kind: "issue_player_token", request: request,
		send: func(ctx context.Context, n *node) (proto.Message, error) {
			return n.operator.IssuePlayerToken(ctx, request)
		},
	})
	return answer[*edgereelv1.IssuePlayerTokenResponse](response, err)
}

// SetGame enables or disables a game in every shard. Where some are left (code
// "shards_left"), the effect is unknown and the error names them; repeating is harmless.
func (o *Operator) SetGame(ctx context.Context, request *edgereelv1.SetGameRequest) (*edgereelv1.SetGameResponse, error) {
	response, err := o.run(ctx, operation{
		kind: "set_game", request: request, timeout: operateCall, // as long as a shard may take
		send: func(ctx context.Context, n *node) (proto.Message, error) { return n.operator.SetGame(ctx, request) },
	})
	return answer[*edgereelv1.SetGameResponse](response, err)
}

// ListOpenRounds lists the operator's open rounds of all shards, the oldest first.
func (o *Operator) ListOpenRounds(ctx context.Context, request *edgereelv1.ListOpenRoundsRequest) (*edgereelv1.ListOpenRoundsResponse, error) {
	response, err := o.run(ctx, operation{
		kind: "list_open_rounds", request: request, timeout: operateCall,
		send: func(ctx context.Context, n *node) (proto.Message, error) {
			return n.operator.ListOpenRounds(ctx, request)
		},
	})
	return answer[*edgereelv1.ListOpenRoundsResponse](response, err)
}

// ResolveRound is one person's word about how a round ends that is frozen, or that its player
// left. Repeated while the effect is unknown, it goes on with a round that is played on.
func (o *Operator) ResolveRound(ctx context.Context, request *edgereelv1.ResolveRoundRequest) (*edgereelv1.ResolveRoundResponse, error) {
	op := operation{
		kind: "resolve", request: request,
		send: func(ctx context.Context, n *node) (proto.Message, error) {
			return n.operator.ResolveRound(ctx, request)
		},
	}
	if request.GetResolution() == edgereelv1.Resolution_RESOLUTION_PLAY_ON {
		op.timeout = operateCall // many steps
		op.yields = true         // a round that froze on the way is refused until two persons end it
	}
	response, err := o.run(ctx, op)
	return answer[*edgereelv1.ResolveRoundResponse](response, err)
}

// FreezeRound holds a round that its player cannot go on with, until two persons end it.
// Repeating it is harmless.
func (o *Operator) FreezeRound(ctx context.Context, request *edgereelv1.FreezeRoundRequest) (*edgereelv1.FreezeRoundResponse, error) {
	response, err := o.run(ctx, operation{
		kind: "freeze_round", request: request,
		send: func(ctx context.Context, n *node) (proto.Message, error) { return n.operator.FreezeRound(ctx, request) },
	})
	return answer[*edgereelv1.FreezeRoundResponse](response, err)
}

// SetOperator changes an operator's profile in every shard; repeating it is harmless.
func (o *Operator) SetOperator(ctx context.Context, request *edgereelv1.SetOperatorRequest) (*edgereelv1.SetOperatorResponse, error) {
	response, err := o.run(ctx, operation{
		kind: "set_operator", request: request, timeout: operateCall, // as long as a shard may take
		send: func(ctx context.Context, n *node) (proto.Message, error) { return n.operator.SetOperator(ctx, request) },
	})
	return answer[*edgereelv1.SetOperatorResponse](response, err)
}

// LookUpTransaction tells what became of a transaction id, and sends nothing again.
func (o *Operator) LookUpTransaction(ctx context.Context, request *edgereelv1.LookUpTransactionRequest) (*edgereelv1.LookUpTransactionResponse, error) {
	response, err := o.run(ctx, operation{
		kind: "look_up_transaction", request: request, timeout: operateCall,
		send: func(ctx context.Context, n *node) (proto.Message, error) {
			return n.operator.LookUpTransaction(ctx, request)
		},
	})
	return answer[*edgereelv1.LookUpTransactionResponse](response, err)
}

// GetStatement gives one page of a wallet's operations.
func (o *Operator) GetStatement(ctx context.Context, request *edgereelv1.GetStatementRequest) (*edgereelv1.GetStatementResponse, error) {
	response, err := o.run(ctx, operation{
		kind: "get_statement", request: request, timeout: operateCall,
		send: func(ctx context.Context, n *node) (proto.Message, error) {
			return n.operator.GetStatement(ctx, request)
		},
	})
	return answer[*edgereelv1.GetStatementResponse](response, err)
}

// BlockPlayer keeps a player from all his wallets, and ends his sessions and tokens. Keep the key
// of the order while the effect is unknown.
func (o *Operator) BlockPlayer(ctx context.Context, request *edgereelv1.BlockPlayerRequest) (*edgereelv1.BlockPlayerResponse, error) {
	response, err := o.run(ctx, operation{
		kind: "block_player", request: request, timeout: operateCall,
		send: func(ctx context.Context, n *node) (proto.Message, error) { return n.operator.BlockPlayer(ctx, request) },
	})
	return answer[*edgereelv1.BlockPlayerResponse](response, err)
}

// UnblockPlayer lets a player back; he needs a new token.
func (o *Operator) UnblockPlayer(ctx context.Context, request *edgereelv1.UnblockPlayerRequest) (*edgereelv1.UnblockPlayerResponse, error) {
	response, err := o.run(ctx, operation{
		kind: "unblock_player", request: request, timeout: operateCall,
		send: func(ctx context.Context, n *node) (proto.Message, error) {
			return n.operator.UnblockPlayer(ctx, request)
		},
	})
	return answer[*edgereelv1.UnblockPlayerResponse](response, err)
}

// ConfirmClocks tells every shard that the voters' clocks are right now; repeating it is harmless.
func (o *Operator) ConfirmClocks(ctx context.Context, request *edgereelv1.ConfirmClocksRequest) (*edgereelv1.ConfirmClocksResponse, error) {
	response, err := o.run(ctx, operation{
		kind: "confirm_clocks", request: request, timeout: operateCall,
		send: func(ctx context.Context, n *node) (proto.Message, error) {
			return n.operator.ConfirmClocks(ctx, request)
		},
	})
	return answer[*edgereelv1.ConfirmClocksResponse](response, err)
}
