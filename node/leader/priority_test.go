package leader_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

// fullQueue sheds every task and remembers the last one.
type fullQueue struct {
	leader.Group
	last consensus.Task
}

func (q *fullQueue) Submit(_ context.Context, task consensus.Task) (consensus.Answer, error) {
	q.last = task
	return consensus.Answer{}, &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeOverloaded}
}

func TestServe_PriorityComesFromTheState(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	session, id := b.open(t), b.wallet.String()
	first, err := b.play(session, 1, "")
	if err != nil {
		t.Fatal(err)
	}
	queue := &fullQueue{Group: b.Shard}
	b.restart(func(cfg *leader.Config) {
		cfg.Group, cfg.Backlogged, cfg.MaxWait = queue, func() bool { return true }, func() time.Duration { return time.Second }
	})
	if again, err := b.play(session, 1, ""); err != nil || !proto.Equal(again, first) || queue.last.Priority != consensus.PriorityHigh {
		t.Errorf("a shed retry had priority %d and got %v, %v", queue.last.Priority, again, err)
	}
	if queue.last.Expedite {
		t.Error("a player's retry was expedited")
	}
	player := b.who
	for name, c := range map[string]struct {
		request proto.Message
		want    consensus.Priority
	}{
		"payout":               {&edgereelv1.WithdrawRequest{Wallet: id, TransactionId: "w", AmountMinor: 1, Currency: "EUR"}, consensus.PriorityHigh},
		"deposit":              {&edgereelv1.DepositRequest{Wallet: id, TransactionId: "d", AmountMinor: 1, Currency: "EUR"}, consensus.PriorityNormal},
		"read":                 {&edgereelv1.GetWalletRequest{Wallet: id}, consensus.PriorityLow},
		"new session":          {&edgereelv1.OpenSessionRequest{Wallet: id, Game: "comet-spins", Key: "k"}, consensus.PriorityLow},
		"new round":            {&edgereelv1.PlayRequest{Wallet: id, Session: session, Step: 2, Mode: "base", StakeMinor: 100}, consensus.PriorityLow},
		"false retry":          {&edgereelv1.PlayRequest{Wallet: id, Session: session, Step: 1, Mode: "base", StakeMinor: 200}, consensus.PriorityLow},
		"step without a round": {&edgereelv1.PlayRequest{Wallet: id, Session: session, Step: 2}, consensus.PriorityLow},
	} {
		if b.who = player; name == "payout" || name == "deposit" {
			b.who = &edgereelv1.Principal{Operator: oneshard.Operator}
		}
		_, err := serve[proto.Message](b, c.request, "")
		refused(t, err, retryable, "overloaded")
		if queue.last.Expedite != (name == "payout") {
			t.Errorf("%s has Expedite set to %v", name, queue.last.Expedite)
		}
		if got := queue.last; got.Priority != c.want || got.Tenant != oneshard.Operator || (got.MaxWait > 0) != (c.want == consensus.PriorityLow) {
			t.Errorf("%s was queued as %+v, want priority %d", name, got, c.want)
		}
	}
}
