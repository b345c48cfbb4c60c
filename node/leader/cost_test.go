package leader_test

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/testkit/oneshard"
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

// workMeter records the work that a service asks of its group.
type workMeter struct {
	leader.Group
	tasks, proposedBytes int
}

func (g *workMeter) Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error) {
	g.tasks++
	prepare := task.Prepare
	task.Prepare = func(ctx context.Context, view func(func(*wallet.Shard))) (wallet.Op, *wallet.Result, error) {
		op, res, err := prepare(ctx, view)
		if op != nil {
			g.proposedBytes += len(wallet.EncodeOp(op))
		}
		return op, res, err
	}
	return g.Group.Submit(ctx, task)
}

func newMeteredBench(t *testing.T) (*bench, *workMeter) {
	t.Helper()
	group := &workMeter{}
	return newBench(t, oneshard.Operator, func(cfg *leader.Config) { group.Group, cfg.Group = cfg.Group, group }), group
}

// A refusal from the proposer costs a Raft entry, and an old key costs a journal search. A
// caller who is over the rate limit must cause neither.
func TestServe_RateLimitCoversRefusalsAndSearches(t *testing.T) {
	b, group := newMeteredBench(t)
	id := b.wallet.String()
	for n := range 40 { // enough for the state to forget the first session
		opened, err := serve[*edgereelv1.OpenSessionResponse](b, &edgereelv1.OpenSessionRequest{Wallet: id, Game: "harbor-lines", Key: strconv.Itoa(n)}, "")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := serve[proto.Message](b, &edgereelv1.CloseSessionRequest{Wallet: id, Session: opened.GetSession().GetSession()}, ""); err != nil {
			t.Fatal(err)
		}
	}
	session, forgotten := b.open(t), id+"-1"
	for name, req := range map[string]proto.Message{
		"future step":  &edgereelv1.PlayRequest{Wallet: id, Session: session, Step: 9},
		"no stake":     &edgereelv1.PlayRequest{Wallet: id, Session: session, Step: 1, Mode: "base"},
		"unknown game": &edgereelv1.OpenSessionRequest{Wallet: id, Game: "none", Key: "k"},
		"reused key":   &edgereelv1.DepositRequest{Wallet: id, TransactionId: "fund-1", AmountMinor: 1, Currency: "EUR"},
		"old step":     &edgereelv1.PlayRequest{Wallet: id, Session: forgotten, Step: 1},
		"old close":    &edgereelv1.CloseSessionRequest{Wallet: id, Session: forgotten},
	} {
		t.Run(name, func(t *testing.T) {
			group.tasks = 0
			_, err := serve[proto.Message](b, req, "rate_limited")
			refused(t, err, retryable, "rate_limited")
			if group.tasks != 0 {
				t.Errorf("%d tasks reached the proposer", group.tasks)
			}
		})
	}
	if _, err := serve[proto.Message](b, &edgereelv1.CloseSessionRequest{Wallet: id, Session: forgotten}, "token_expired"); err != nil {
		t.Errorf("within the rate limit, the old session's seed is not returned: %v", err)
	}
}

// expiredKeys is a group whose state holds the expired transaction id "old".
type expiredKeys struct {
	leader.Group
	shard *wallet.Shard
}

func (g expiredKeys) View(fn func(*wallet.Shard)) { fn(g.shard) }

// The rate limit must not turn "this may have been paid" into "not applied".
func TestServe_RateLimitKeepsAnUnknownEffect(t *testing.T) {
	id, shard := wallet.ID{1}, wallet.New()
	deposit := func(key string) wallet.Op {
		return &wallet.Deposit{Cash: wallet.Cash{Operator: oneshard.Operator, Wallet: id, TransactionID: key, AmountMinor: 1, Currency: "EUR"}}
	}
	const startMS = 1_750_000_000_000
	entry := wallet.Entry{Version: 1, Proposer: "n", Ops: []wallet.Op{
		&wallet.Genesis{Cluster: "c", Shard: 1, Epoch: 1}, &wallet.Clock{ReadingsMS: []int64{startMS}},
		&wallet.Operator{Operator: oneshard.Operator}, &wallet.OpenWallet{Operator: oneshard.Operator, Currency: "EUR", Wallet: id},
		deposit("old"), &wallet.Clock{ReadingsMS: []int64{startMS + wallet.TransactionsKeptMS + 1}}, deposit("new"),
	}}
	if _, err := shard.Apply(entry.Encode()); err != nil {
		t.Fatal(err)
	}
	b := newBench(t, oneshard.Operator, func(cfg *leader.Config) { cfg.Group = expiredKeys{cfg.Group, shard} })
	_, err := serve[proto.Message](b, &edgereelv1.DepositRequest{Wallet: id.String(), TransactionId: "old", AmountMinor: 1, Currency: "EUR"}, "rate_limited")
	refused(t, err, unknown, "key_expired")
}

func TestServe_OversizedFieldsStayOutOfTheLog(t *testing.T) {
	b, group := newMeteredBench(t)
	id, huge := b.wallet.String(), strings.Repeat("x", 60_000)
	for field, req := range map[string]proto.Message{
		"client_seed":             &edgereelv1.OpenSessionRequest{Wallet: id, Game: "harbor-lines", Key: "k", ClientSeed: huge},
		"transaction_id":          &edgereelv1.DepositRequest{Wallet: id, TransactionId: huge, AmountMinor: 1, Currency: "EUR"},
		"approver":                &edgereelv1.WithdrawRequest{Wallet: id, TransactionId: "w", AmountMinor: 1, Currency: "EUR", Approver: huge},
		"original_transaction_id": &edgereelv1.ReverseRequest{Wallet: id, TransactionId: "r", OriginalTransactionId: huge},
		"person":                  &edgereelv1.FreezeRoundRequest{Wallet: id, Round: id + "-1", Person: huge},
		"reason":                  &edgereelv1.FindPlayerRequest{Player: "ann", Order: &edgereelv1.PlayerOrder{Key: "k", Person: "bob", Reason: huge}},
	} {
		t.Run(field, func(t *testing.T) {
			group.proposedBytes = 0
			_, err := serve[proto.Message](b, req, "")
			refused(t, err, noEffect, "invalid")
			if group.proposedBytes != 0 || err == nil || !strings.Contains(err.Error(), field) {
				t.Errorf("%d bytes were proposed, and the error is %v", group.proposedBytes, err)
			}
		})
	}
	// The idempotency key is still looked up first (PROTOCOL 9).
	for _, reason := range []string{strings.Repeat("x", 256), huge} {
		req := &edgereelv1.DepositRequest{Wallet: id, TransactionId: "d", AmountMinor: 1, Currency: "EUR", Reason: reason}
		if _, err := serve[proto.Message](b, req, ""); err != nil {
			t.Errorf("a reason of %d bytes: %v", len(reason), err)
		}
	}
}
