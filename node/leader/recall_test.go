package leader_test

import (
	"context"
	"testing"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

// twice is a group whose proposer missed that a key is decided: the operation
// rides in two entries, and the second one's result is the answer.
type twice struct {
	*oneshard.Shard
	on bool
}

func (g *twice) Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error) {
	op, repeat, err := task.Prepare(ctx, g.View)
	switch {
	case err != nil:
		return consensus.Answer{}, err
	case repeat != nil:
		return consensus.Answer{Result: *repeat}, nil
	}
	res, err := g.Apply(op)
	if g.on && err == nil && op.Kind() != wallet.KindRead {
		res, err = g.Apply(op)
		if err == nil && !res.Recall {
			return consensus.Answer{}, context.Canceled
		}
	}
	return consensus.Answer{Result: res}, err
}

// behind is a journal that has what was applied only after a read went through
// the log, as one is between Apply and Append.
type behind struct {
	*oneshard.Shard
	// shown is how many entries the journal covers.
	shown  int
	missed int
}

func (j *behind) Get(seq uint64) (journal.Record, error) {
	if j.shown < j.Entries() {
		j.shown = j.Entries() + 1
		j.missed++
		return journal.Record{}, journal.ErrNotFound
	}
	return j.Shard.Get(seq)
}

// unmark takes the mark of a repeat off an answer about money, and what is told beside it.
func unmark(answer proto.Message) (marked bool) {
	cash, ok := answer.(*edgereelv1.CashResponse)
	if !ok {
		return false
	}
	marked = cash.GetRepeat() && cash.BalanceNowMinor != nil
	cash.Repeat, cash.BalanceNowMinor = false, nil
	return marked
}

// TestRecall_EveryKeyAnswersTheSame repeats each keyed call, at once and in an
// entry: but for their mark the answers are equal to the byte, receipts included.
func TestRecall_EveryKeyAnswersTheSame(t *testing.T) {
	for name, inEntry := range map[string]bool{"answered at once": false, "decided in the entry": true} {
		t.Run(name, func(t *testing.T) {
			group := &twice{}
			b := newBench(t, oneshard.Operator, func(cfg *leader.Config) {
				group.Shard = cfg.Group.(*oneshard.Shard)
				cfg.Group = group
			})
			id := b.wallet.String()
			group.on = inEntry
			session := b.open(t)
			for _, req := range []proto.Message{
				&edgereelv1.OpenSessionRequest{Wallet: id, Game: "harbor-lines", Key: "harbor-lines", ClientSeed: "luck"},
				&edgereelv1.DepositRequest{Wallet: id, TransactionId: "in", AmountMinor: 70, Currency: "EUR"},
				&edgereelv1.WithdrawRequest{Wallet: id, TransactionId: "out", AmountMinor: 30, Currency: "EUR"},
				&edgereelv1.ReverseRequest{Wallet: id, TransactionId: "back", OriginalTransactionId: "in"},
				&edgereelv1.PlayRequest{Wallet: id, Session: session, Step: 1, Mode: "base", StakeMinor: 100},
				&edgereelv1.CloseSessionRequest{Wallet: id, Session: session},
				&edgereelv1.PlayRequest{Wallet: id, Session: session, Step: 1, Mode: "base", StakeMinor: 100},
			} {
				first, err := serve[proto.Message](b, req, "")
				if err != nil {
					t.Fatalf("%T: %v", req, err)
				}
				again, err := serve[proto.Message](b, req, "rate_limited")
				if err != nil {
					t.Fatalf("repeat of %T: %v", req, err)
				}
				_, money := first.(*edgereelv1.CashResponse)
				if unmark(first) != (money && inEntry) || unmark(again) != money {
					t.Errorf("%T: a repeat is marked, and nothing else", req)
				}
				a, errA := proto.MarshalOptions{Deterministic: true}.Marshal(first)
				c, errC := proto.MarshalOptions{Deterministic: true}.Marshal(again)
				if errA != nil || errC != nil || string(a) != string(c) {
					t.Errorf("%T repeats as\n%v, was\n%v", req, again, first)
				}
			}
			if _, err := b.play(session, 2, ""); err == nil {
				t.Error("a closed session was played")
			}
			_, err := serve[proto.Message](b, &edgereelv1.DepositRequest{Wallet: id, TransactionId: "in", AmountMinor: 71, Currency: "EUR"}, "")
			refused(t, err, noEffect, "key_reused")
		})
	}
}

// TestRecall_WaitsForTheJournal finds a key that is applied and not journaled
// yet: the answer comes after a read went through the log.
func TestRecall_WaitsForTheJournal(t *testing.T) {
	journal := &behind{}
	b := newBench(t, oneshard.Operator, func(cfg *leader.Config) {
		journal.Shard = cfg.Group.(*oneshard.Shard)
		cfg.Journal = journal
	})
	req := &edgereelv1.DepositRequest{Wallet: b.wallet.String(), TransactionId: "in", AmountMinor: 70, Currency: "EUR"}
	first, err := serve[*edgereelv1.CashResponse](b, req, "")
	if err != nil {
		t.Fatal(err)
	}
	again, err := serve[*edgereelv1.CashResponse](b, req, "")
	if !unmark(again) || err != nil || !proto.Equal(first, again) {
		t.Errorf("answered %v, %v; the first was %v", again, err, first)
	}
	if journal.missed != 1 {
		t.Errorf("the journal was short %d times: the test has lost its teeth", journal.missed)
	}
}
