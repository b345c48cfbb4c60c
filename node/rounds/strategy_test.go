package rounds_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/testkit/oneshard"
	"github.com/edgereel/edgereel/wallet"
)

// left is a bought round whose player was blocked, at the step in which he would choose.
func left(t *testing.T) *fixture {
	t.Helper()
	f := newFixture(t, "ember-vault", "buy")
	op, err := f.evaluate(t, gamelogic.Game.Play)
	if err != nil {
		t.Fatal(err)
	}
	for _, op := range []wallet.Op{op, &wallet.Block{
		Meta: wallet.Meta{Reason: "a break"}, Wallet: f.req.Wallet, Key: "b", Person: "ann", Blocked: wallet.BlockedPlay,
	}} {
		if _, err := f.Apply(op); err != nil {
			t.Fatal(err)
		}
	}
	f.goOn(t)
	return f
}

// goOn prepares the strategy's next step.
func (f *fixture) goOn(t *testing.T) {
	t.Helper()
	f.View(func(s *wallet.Shard) {
		var err error
		if f.req, f.ev, _, err = s.PreparePlayOn(wallet.Ref{Wallet: f.req.Wallet, Number: 1}, "ann"); err != nil {
			t.Fatal(err)
		}
	})
}

// TestEvaluate_Strategy: who cannot play gets what his own choices would have brought, if they
// were those of the strategy; and the ledger shows whoever chose otherwise for him.
func TestEvaluate_Strategy(t *testing.T) {
	f := left(t)
	modules := oneshard.Hosted{Host: f.Host}
	for steps, chosen := 0, false; ; steps++ {
		op, err := f.evaluate(t, gamelogic.Game.Play)
		if err != nil {
			t.Fatal(err)
		}
		step := op.(*wallet.Play)
		own := step.PlayRequest
		own.Person = ""
		his, err := rounds.Evaluate(t.Context(), modules, gamelogic.Game.Play, step.Meta, own, f.ev, [32]byte{7})
		if err != nil {
			t.Fatal(err)
		}
		his.(*wallet.Play).Person = "ann"
		if string(wallet.EncodeOp(his)) != string(wallet.EncodeOp(step)) {
			t.Errorf("step %d: the strategy gets %+v, the player %+v", steps, step, his)
		}
		again, err := rounds.Again(t.Context(), modules, step.Meta, step.PlayRequest, f.ev, [32]byte{7})
		if err != nil || string(wallet.EncodeOp(again)) != string(wallet.EncodeOp(step)) {
			t.Errorf("step %d is verified as %+v, %v", steps, again, err)
		}
		if step.Action == 2 {
			chosen = true
			other := step.PlayRequest
			other.Choice = (other.Choice + 1) % 3
			if _, err := rounds.Again(t.Context(), modules, step.Meta, other, f.ev, [32]byte{7}); err == nil || !strings.Contains(err.Error(), "the declared strategy takes action 2") {
				t.Errorf("a choice of the house's own is verified: %v", err)
			}
		}
		if _, err := f.Apply(op); err != nil {
			t.Fatal(err)
		}
		if step.Closed {
			if !chosen || steps == 0 {
				t.Error("there was nothing to choose: nothing is shown")
			}
			return
		}
		f.goOn(t)
	}
}

// TestEvaluate_StrategyRefused: a module that does not take what it advised is at fault. The
// player of such a round could still choose otherwise; nobody else may.
func TestEvaluate_StrategyRefused(t *testing.T) {
	f := left(t)
	op, err := f.evaluate(t, func(gamelogic.Game, context.Context, gamelogic.Step) (gamelogic.Outcome, error) {
		return gamelogic.Outcome{}, fmt.Errorf("the module refused the step: %w", gamelogic.ErrBadInput)
	})
	if in, ok := op.(*wallet.Incident); !ok || in.Trap != "refused_offer" || in.Person != "ann" {
		t.Errorf("gives %+v, %v", op, err)
	}
	f.ev.State = []byte{9}
	_, err = f.evaluate(t, gamelogic.Game.Play)
	if refusal := (*wallet.Refusal)(nil); !errors.As(err, &refusal) || refusal.Code != rounds.CodeNoStrategy {
		t.Errorf("a module without an answer gives %v", err)
	}
}
