package leader_test

import (
	"context"
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

// counted is a journal that counts the records it gives out.
type counted struct {
	leader.Journal
	read int
}

func (j *counted) Get(seq uint64) (journal.Record, error) {
	j.read++
	return j.Journal.Get(seq)
}

func (j *counted) Scan(from, to uint64, fn func(journal.Record) error) error {
	return j.Journal.Scan(from, to, func(r journal.Record) error {
		j.read++
		return fn(r)
	})
}

// TestLookUpStep finds a step that left the retained window, and gives up with
// its caller.
func TestLookUpStep(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	session := b.open(t)
	var first *edgereelv1.PlayResponse
	for step := range uint64(8) {
		res, err := b.play(session, step+1, "")
		if err != nil {
			t.Fatal(err)
		}
		if first == nil {
			first = res
		}
	}
	req := &edgereelv1.LookUpStepRequest{Wallet: b.wallet.String(), Session: session, Step: 1}
	found, err := serve[*edgereelv1.PlayResponse](b, req, "")
	if err != nil || !proto.Equal(found, first) {
		t.Errorf("found %v, %v; the step was answered with %v", found, err, first)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = b.service.Serve(ctx, leader.Call{Principal: b.who, Request: req})
	refused(t, err, retryable, "deadline")
	req.Step = 9
	_, err = serve[*edgereelv1.PlayResponse](b, req, "")
	refused(t, err, noEffect, "unknown_step")
	b.who.Operator = oneshard.Rival
	_, err = serve[*edgereelv1.PlayResponse](b, req, "")
	refused(t, err, noEffect, "wrong_operator")
}

// TestPlay_RepeatAfterTheWindow: a step is answered as it was first, however many came
// after it, also where its session is closed; another body is told that the key is taken.
func TestPlay_RepeatAfterTheWindow(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	session := b.open(t)
	var answers []*edgereelv1.PlayResponse
	for step := range uint64(14) {
		res, err := b.play(session, step+1, "")
		if err != nil {
			t.Fatal(err)
		}
		answers = append(answers, res)
	}
	repeat := func(gate string) {
		t.Helper()
		for i, first := range answers {
			if again, err := b.play(session, uint64(i+1), gate); err != nil || !proto.Equal(again, first) {
				t.Errorf("step %d repeats as %v, %v; was %v", i+1, again, err, first)
			}
		}
	}
	repeat("")
	repeat("token_expired")
	_, err := b.play(session, 1, "rate_limited")
	refused(t, err, retryable, "rate_limited")
	_, err = serve[*edgereelv1.PlayResponse](b, &edgereelv1.PlayRequest{Wallet: b.wallet.String(), Session: session, Step: 1, Mode: "base", StakeMinor: 200}, "")
	refused(t, err, noEffect, "key_reused")
	if _, err := serve[*edgereelv1.CloseSessionResponse](b, &edgereelv1.CloseSessionRequest{Wallet: b.wallet.String(), Session: session}, ""); err != nil {
		t.Fatal(err)
	}
	repeat("")
}

// TestLookUpStep_ReadsFewRecords looks up every step of sessions that others play
// beside, with a long rest in the middle of the first. Without links, what is read follows
// from the pace of play, and a step that was never played costs no record.
func TestLookUpStep_ReadsFewRecords(t *testing.T) {
	const steps, others, rest, sessions = 16, 40, 3000, 6
	journal := &counted{}
	b := newBenchAt(t, unlinkedVersion, journal)
	beside := b.depositor(t, oneshard.Rival, b.Wallet(t, 2, oneshard.Rival, 1))
	id := b.wallet.String()
	told := map[string][]*edgereelv1.PlayResponse{}
	var order []string
	for n := range sessions {
		opened, err := serve[*edgereelv1.OpenSessionResponse](b, &edgereelv1.OpenSessionRequest{Wallet: id, Game: "harbor-lines", Key: fmt.Sprint("k", n)}, "")
		if err != nil {
			t.Fatal(err)
		}
		session := opened.GetSession().GetSession()
		order = append(order, session)
		for step := range uint64(steps) {
			if n == 0 && step == steps/2 {
				beside(rest)
			}
			beside(others)
			res, err := b.play(session, step+1, "")
			if err != nil {
				t.Fatal(err)
			}
			told[session] = append(told[session], res)
		}
		if n < sessions-1 {
			if _, err := serve[*edgereelv1.CloseSessionResponse](b, &edgereelv1.CloseSessionRequest{Wallet: id, Session: session}, ""); err != nil {
				t.Fatal(err)
			}
		}
	}
	last, _ := b.Last()
	most := 0
	for n, session := range order {
		for i, want := range told[session] {
			journal.read = 0
			found, err := serve[*edgereelv1.PlayResponse](b, &edgereelv1.LookUpStepRequest{Wallet: id, Session: session, Step: uint64(i + 1)}, "")
			if err != nil || !proto.Equal(found, want) {
				t.Fatalf("step %d of session %s: %v, %v; was %v", i+1, session, found, err, want)
			}
			if n > 0 { // the state forgot where the first one was
				most = max(most, journal.read)
			}
		}
		journal.read = 0
		_, err := serve[*edgereelv1.PlayResponse](b, &edgereelv1.LookUpStepRequest{Wallet: id, Session: session, Step: steps + 1}, "")
		refused(t, err, noEffect, "unknown_step")
		if n > 0 && journal.read != 0 {
			t.Errorf("a step never played costs %d records", journal.read)
		}
	}
	t.Logf("%d records, at most %d read for a step", last, most)
	if most > 30*others {
		t.Errorf("%d records were read for one step, where a step is made every %d", most, others)
	}
}

// TestLookUpStep_NeverPlayed: the state has forgotten the session, and others played between
// its records. All of the journal between these is read, and says that the step was not made.
func TestLookUpStep_NeverPlayed(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	id, other, paid := b.wallet.String(), b.Wallet(t, 2, oneshard.Rival, 1), 0
	first := ""
	for n := range 6 {
		opened, err := serve[*edgereelv1.OpenSessionResponse](b, &edgereelv1.OpenSessionRequest{Wallet: id, Game: "harbor-lines", Key: fmt.Sprint("k", n)}, "")
		if err != nil {
			t.Fatal(err)
		}
		session := opened.GetSession().GetSession()
		if n == 0 {
			first = session
			if _, err := b.play(session, 1, ""); err != nil {
				t.Fatal(err)
			}
		}
		for range 200 {
			paid++
			b.apply(t, &wallet.Deposit{Cash: wallet.Cash{Operator: oneshard.Rival, Wallet: other, TransactionID: fmt.Sprint(paid), AmountMinor: 1, Currency: "EUR"}})
		}
		if _, err := serve[*edgereelv1.CloseSessionResponse](b, &edgereelv1.CloseSessionRequest{Wallet: id, Session: session}, ""); err != nil {
			t.Fatal(err)
		}
	}
	_, err := b.play(first, 2, "")
	refused(t, err, noEffect, "unknown_session")
	_, err = serve[*edgereelv1.PlayResponse](b, &edgereelv1.LookUpStepRequest{Wallet: id, Session: first, Step: 2}, "")
	refused(t, err, noEffect, "unknown_step")
}
