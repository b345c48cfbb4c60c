package leader_test

import (
	"context"
	"testing"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/internal/oneshard"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/wallet"
)

// pauseCounter counts the tasks that make all other wallets wait.
type pauseCounter struct {
	leader.Group
	shardWide int
}

func (g *pauseCounter) Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error) {
	if task.Wallet.IsZero() {
		g.shardWide++
	}
	return g.Group.Submit(ctx, task)
}

func TestServe_ZeroWalletDoesNotPauseTheShard(t *testing.T) {
	group := &pauseCounter{}
	b := newBench(t, oneshard.Operator, func(cfg *leader.Config) { group.Group, cfg.Group = cfg.Group, group })
	b.who = &edgereelv1.Principal{Operator: oneshard.Operator, Roles: []string{"operator"}}
	zero := wallet.ID{}.String()
	for _, req := range []proto.Message{
		&edgereelv1.OperatorGetWalletRequest{Wallet: zero},
		&edgereelv1.DepositRequest{Wallet: zero, TransactionId: "t", AmountMinor: 1, Currency: "EUR"},
		&edgereelv1.GetStatementRequest{Wallet: zero, Limit: 1},
		&edgereelv1.FreezeRoundRequest{Wallet: zero, Round: zero + "-1"},
		&edgereelv1.PlayRequest{Wallet: zero, Session: zero + "-1", Step: 1},
	} {
		_, err := serve[proto.Message](b, req, "")
		refused(t, err, noEffect, "unknown_wallet")
	}
	if _, err := serve[proto.Message](b, &edgereelv1.SetOperatorRequest{Operator: oneshard.Operator}, ""); err != nil {
		t.Fatal(err)
	}
	if group.shardWide != 1 {
		t.Errorf("%d shard-wide tasks, want only that of SetOperator", group.shardWide)
	}
}
