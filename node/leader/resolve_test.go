package leader_test

import (
	"context"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

// dying is a group that loses its leader after so many operations.
type dying struct {
	*oneshard.Shard
	left int
}

func (d *dying) Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error) {
	if d.left--; d.left < 0 {
		return consensus.Answer{}, &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeUnresolved}
	}
	return d.Shard.Submit(ctx, task)
}

// TestResolveRound_PlayOn: one person has a round finished that its player left. A leader that
// is lost in the middle, the player who is back, and a repeat change nothing of what was played.
func TestResolveRound_PlayOn(t *testing.T) {
	b := newBench(t, oneshard.Operator, func(cfg *leader.Config) { cfg.Group = &dying{cfg.Group.(*oneshard.Shard), 8} })
	player, operator := b.who, &edgereelv1.Principal{Operator: oneshard.Operator, Roles: []string{"operator"}}
	opened, err := serve[*edgereelv1.OpenSessionResponse](b, &edgereelv1.OpenSessionRequest{Wallet: b.wallet.String(), Game: "comet-spins", Key: "k", ClientSeed: "luck"}, "")
	if err != nil {
		t.Fatal(err)
	}
	session := opened.GetSession().GetSession()
	play := func(step uint64, mode string, stake int64) *edgereelv1.PlayResponse {
		t.Helper()
		req := &edgereelv1.PlayRequest{Wallet: b.wallet.String(), Session: session, Step: step, Mode: mode, StakeMinor: stake}
		if stake == 0 {
			req.Action = 1
		}
		res, err := serve[*edgereelv1.PlayResponse](b, req, "")
		if err != nil || !res.GetRoundOpen() {
			t.Fatalf("step %d came to %v, %v", step, res, err)
		}
		return res
	}
	next := func() (step, seq uint64) {
		b.View(func(s *wallet.Shard) {
			v, _ := s.View(b.wallet)
			step, seq = v.Sessions[0].NextStep, s.Head().Seq
		})
		return step, seq
	}
	bought := play(1, "buy", 10)
	resolve := func(person string) (*edgereelv1.ResolveRoundResponse, error) {
		b.who = operator
		defer func() { b.who = player }()
		return serve[*edgereelv1.ResolveRoundResponse](b, &edgereelv1.ResolveRoundRequest{
			Wallet: b.wallet.String(), Round: bought.GetRound(), Approver: person, Resolution: edgereelv1.Resolution_RESOLUTION_PLAY_ON, Reason: "left in May",
		}, "")
	}
	_, err = resolve("ann")
	refused(t, err, noEffect, "round_not_frozen")
	b.Advance(t, 30*24*time.Hour)
	_, err = resolve("")
	refused(t, err, noEffect, "invalid")
	_, err = resolve("ann")
	refused(t, err, unknown, "unresolved")

	b.restart(nil)
	his, before := next()
	play(his-1, "", 0) // answered with what the strategy got
	if step, seq := next(); step != his || seq != before || his < 4 {
		t.Errorf("after his copy of step %d the next one is %d", his-1, step)
	}
	play(his, "", 0)
	done, err := resolve("ben")
	if err != nil || !done.GetResolved() {
		t.Fatalf("ben has the round finished: %v, %v", done, err)
	}
	again, err := resolve("ann")
	if err != nil || !again.GetResolved() || again.GetBalanceMinor() != done.GetBalanceMinor() || again.GetPosition().GetShardSeq() != done.GetPosition().GetShardSeq() {
		t.Errorf("ann asks again and is told %v, %v; ben was told %v", again, err, done)
	}

	play(2, "", 0) // the player's own copy, when only the journal remembers the step

	// The ledger has each step once, and who asked for it.
	last, _ := b.Last()
	var step uint64
	won, balance := int64(0), int64(0)
	for seq := bought.GetPosition().GetShardSeq(); seq <= last; seq++ {
		rec, err := b.Get(seq)
		if err != nil {
			t.Fatal(err)
		}
		op, err := wallet.DecodeOp(rec.Input)
		if err != nil {
			t.Fatal(err)
		}
		switch o := op.(type) {
		case *wallet.Play:
			want := "ben"
			switch {
			case o.Step == 1 || o.Step == his:
				want = ""
			case o.Step < his:
				want = "ann"
			}
			if step++; o.Step != step || o.Person != want || want != "" && (o.Reason != "left in May" || o.Actor != "token:acme") {
				t.Errorf("step %d is %d, for %q because of %q", step, o.Step, o.Person, o.Reason)
			}
			won += o.WinMinor
		case *wallet.CloseSession:
			balance = done.GetBalanceMinor() // the seed is revealed: anybody can check the round
		}
	}
	if balance != 100_000-bought.GetCostMinor()+won || step < his+2 {
		t.Errorf("after %d steps that won %d the balance is %d", step, won, balance)
	}
}

// interrupted is a group in which something happens after the first operation.
type interrupted struct {
	*oneshard.Shard
	calls int
	by    func() error
}

func (i *interrupted) Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error) {
	if i.calls++; i.calls == 2 {
		if err := i.by(); err != nil {
			return consensus.Answer{}, err
		}
	}
	return i.Shard.Submit(ctx, task)
}

// TestResolveRound_PlayOnCutShort: a call that has played steps never says that it changed nothing.
func TestResolveRound_PlayOnCutShort(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	opened, err := serve[*edgereelv1.OpenSessionResponse](b, &edgereelv1.OpenSessionRequest{Wallet: b.wallet.String(), Game: "comet-spins", Key: "k"}, "")
	if err != nil {
		t.Fatal(err)
	}
	bought, err := serve[*edgereelv1.PlayResponse](b, &edgereelv1.PlayRequest{
		Wallet: b.wallet.String(), Session: opened.GetSession().GetSession(), Step: 1, Mode: "buy", StakeMinor: 10,
	}, "")
	if err != nil {
		t.Fatal(err)
	}
	b.Advance(t, 30*24*time.Hour)
	b.backOffice()
	playOn := func(by func() error) error {
		b.restart(func(cfg *leader.Config) { cfg.Group = &interrupted{Shard: b.Shard, by: by} })
		_, err := serve[*edgereelv1.ResolveRoundResponse](b, &edgereelv1.ResolveRoundRequest{
			Wallet: b.wallet.String(), Round: bought.GetRound(), Approver: "ann", Resolution: edgereelv1.Resolution_RESOLUTION_PLAY_ON,
		}, "")
		return err
	}
	err = playOn(func() error {
		return &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeNotLeader, Leader: "next"}
	})
	refused(t, err, unknown, "not_leader")
	if meshcall.Leader(err) != "next" {
		t.Errorf("the next leader is %q", meshcall.Leader(err))
	}
	frozen := func() error {
		_, err := b.Apply(&wallet.NewEpoch{Cluster: "recovered", Epoch: 2})
		return err
	}
	refused(t, playOn(frozen), unknown, "round_frozen")
	refused(t, playOn(frozen), noEffect, "round_frozen") // this one played none
	if b.metrics.steps != 3 {
		t.Errorf("%d steps were played", b.metrics.steps)
	}
}

// TestFreezeRound: a person stops a round that stands still, and the statement has his reason.
func TestFreezeRound(t *testing.T) {
	b := newBench(t, oneshard.Operator, nil)
	opened, err := serve[*edgereelv1.OpenSessionResponse](b, &edgereelv1.OpenSessionRequest{Wallet: b.wallet.String(), Game: "comet-spins", Key: "k"}, "")
	if err != nil {
		t.Fatal(err)
	}
	bought, err := serve[*edgereelv1.PlayResponse](b, &edgereelv1.PlayRequest{
		Wallet: b.wallet.String(), Session: opened.GetSession().GetSession(), Step: 1, Mode: "buy", StakeMinor: 10,
	}, "")
	if err != nil {
		t.Fatal(err)
	}
	b.backOffice()
	freeze := func() (*edgereelv1.FreezeRoundResponse, error) {
		return serve[*edgereelv1.FreezeRoundResponse](b, &edgereelv1.FreezeRoundRequest{Wallet: b.wallet.String(), Round: bought.GetRound(), Person: "ann", Reason: "ticket 9"}, "")
	}
	_, err = freeze()
	refused(t, err, noEffect, "round_not_still")
	b.Advance(t, 24*time.Hour)
	first, err := freeze()
	if err != nil || first.GetHeldMinor() != bought.GetCostMinor()+bought.GetRoundWinMinor() {
		t.Fatalf("frozen as %v, %v", first, err)
	}
	if again, err := freeze(); err != nil || again.GetHeldMinor() != first.GetHeldMinor() || again.GetPosition().GetShardSeq() != first.GetPosition().GetShardSeq() {
		t.Errorf("a retry is told %v, %v; the first copy was told %v", again, err, first)
	}
	lines, _ := b.statement(t, &edgereelv1.GetStatementRequest{Wallet: b.wallet.String(), Limit: 100})
	if last := lines[len(lines)-1]; last.GetKind() != "freeze" || last.GetPerson() != "ann" || last.GetReason() != "ticket 9" || last.GetChangeMinor() != 0 {
		t.Errorf("the statement ends with %v", last)
	}
}
