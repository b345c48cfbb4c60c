package node_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/testkit/poll"
)

// testBlock blocks a player who plays in two currencies: from then on his tokens are refused
// at every node, and his money is where it was.
func (c *cluster) testBlock(t *testing.T) {
	p := c.newPlayer(t, "gus", "us-east", 10_000)
	session := c.openSession(t, p, "harbor-lines", "gus")
	if _, err := c.plays(1, p).Play(t.Context(), &edgereelv1.PlayRequest{Wallet: p.wallet, Session: session, Step: 1, Mode: "base", StakeMinor: 100}); err != nil {
		t.Fatal(err)
	}
	ops := edgereelv1connect.NewOperatorServiceClient(c.client(2, c.operator))
	_, err := ops.OpenWallet(t.Context(), &edgereelv1.OpenWalletRequest{Player: "gus", Currency: "JPY", HomeRegion: "ap-south"})
	must(t, err)
	order := &edgereelv1.BlockPlayerRequest{Player: "gus", Key: "case-1", Person: "ann", Reason: "asked for a break"}
	blocked := poll.Value(t, "block", patience, func(ctx context.Context) (*edgereelv1.BlockPlayerResponse, error) { return ops.BlockPlayer(ctx, order) })
	if len(blocked.GetWallets()) != 2 {
		t.Fatalf("blocked in %v", blocked)
	}
	c.barred = p
	for i := range c.nodes {
		c.checkBarred(t, i)
	}
	told(t, "a new wallet", "player_blocked", func() error {
		_, err := ops.OpenWallet(t.Context(), &edgereelv1.OpenWalletRequest{Player: "gus", Currency: "USD", HomeRegion: "eu-west"})
		return err
	})
	told(t, "a new token", "player_blocked", func() error {
		_, err := ops.IssuePlayerToken(t.Context(), &edgereelv1.IssuePlayerTokenRequest{Player: "gus", Wallet: p.wallet, TtlSeconds: 60})
		return err
	})
	told(t, "a deposit", "player_blocked", func() error {
		_, err := ops.Deposit(t.Context(), &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: "gus-late", AmountMinor: 5, Currency: "EUR"})
		return err
	})
	told(t, "a player that nobody knows", "unknown_player", func() error {
		_, err := ops.BlockPlayer(t.Context(), &edgereelv1.BlockPlayerRequest{Player: "guss", Key: "case-2", Person: "ann", Reason: "mistyped"})
		return err
	})
	if _, err = ops.Withdraw(t.Context(), &edgereelv1.WithdrawRequest{Wallet: p.wallet, TransactionId: "gus-out", AmountMinor: 500, Currency: "EUR"}); err != nil {
		t.Errorf("his money: %v", err)
	}
	found, err := ops.LookUpTransaction(t.Context(), &edgereelv1.LookUpTransactionRequest{Wallet: p.wallet, TransactionId: "gus-out"})
	if err != nil || found.GetTransaction().GetChangeMinor() != -500 {
		t.Errorf("looked up: %v, %v", found, err)
	}
	page, err := ops.GetStatement(t.Context(), &edgereelv1.GetStatementRequest{Wallet: p.wallet, NewestFirst: true, Limit: 1})
	if err != nil || page.GetLines()[0].GetTransactionId() != "gus-out" || page.GetNextCursor() == "" {
		t.Errorf("his statement: %v, %v", page, err)
	}
}

// checkBarred has the blocked player knock at a node with the token of before.
func (c *cluster) checkBarred(t *testing.T, i int) {
	t.Helper()
	read := func(ctx context.Context, stale bool) error {
		_, err := c.plays(i, c.barred).GetWallet(ctx, &edgereelv1.GetWalletRequest{Wallet: c.barred.wallet, Stale: stale})
		return err
	}
	told(t, "an ended token at "+c.configs[i].Node, "token_revoked", func() error { return read(t.Context(), false) })
	// A stale read is that of a replica, which may be a moment behind.
	poll.Value(t, "an ended token for a stale read at "+c.configs[i].Node, patience, func(ctx context.Context) (struct{}, error) {
		if err := read(ctx, true); api.DetailOf(err).GetCode() != "token_revoked" {
			return struct{}{}, fmt.Errorf("told %w", cmp.Or(err, errors.New("his balance")))
		}
		return struct{}{}, nil
	})
}

// told checks what a call is refused with, once a leader answers it.
func told(t *testing.T, what, code string, call func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	err := call()
	for ctx.Err() == nil && err != nil && api.DetailOf(err).GetEffect() != edgereelv1.Effect_EFFECT_NOT_APPLIED {
		err = call()
	}
	if api.DetailOf(err).GetCode() != code {
		t.Errorf("%s: told %v (%v), want %s", what, err, connect.CodeOf(err), code)
	}
}
