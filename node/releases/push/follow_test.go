package push_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/node/releases/review"
)

func TestPush_BackgroundCheck(t *testing.T) {
	// The first caller disconnects once the background check has begun.
	first := &stream{}
	progress := func(*registry.Release) { first.fail = errors.New("gone") }
	var cfg push.Config
	s := newStand(t, func(c *push.Config) {
		c.Background = push.Background{Node: "a", Budget: time.Hour, Progress: func(draft *registry.Release) *edgereelv1.CheckProgress {
			progress(draft)
			return nil
		}}
		cfg = *c
	})
	doubleBudget := func() {
		cfg.Background.Budget *= 2
		var err error
		if s.push, err = push.New(cfg); err != nil {
			t.Fatal(err)
		}
	}
	envelope := s.sign(s.statement(), studioKey)
	s.refused(s.push.Push(t.Context(), s.request(envelope), first), edgereelv1.Effect_EFFECT_UNKNOWN, "registry_undecided")

	// pushAgain ends any running check with the verdict, and counts the history's steps.
	pushAgain := func(verdict gate.Verdict, wantState string, wantSteps int) *edgereelv1.Release {
		t.Helper()
		progress = func(draft *registry.Release) {
			op, err := review.Verdict(s.blobs, draft, &gate.Report{
				Schema: gate.ReportVersion, Kind: gate.ReportKind, Verdict: verdict, Asked: gate.Asked{MarginRTP: "0.3"},
				Checks: []gate.Result{{Verdict: gate.Warn}, {Verdict: gate.Skip}, {Name: "rtp", Verdict: verdict}},
			})
			if err != nil {
				t.Fatal(err)
			}
			s.submit(op)
		}
		out := &stream{}
		err := s.push.Push(t.Context(), s.request(envelope), out)
		r := out.last().GetRelease()
		if err != nil || out.last().GetPassed() || len(out.last().GetFailures()) != 1 || r.GetState() != wantState || len(r.GetHistory()) != wantSteps {
			t.Fatalf("got %v, %v; want %s after %d steps", out.last(), err, wantState, wantSteps)
		}
		return r
	}
	r := pushAgain(gate.Unproved, "needs_review", 2)
	if reason := r.GetHistory()[1].GetReason(); !strings.Contains(reason, "1 warned, 1 skipped, 1 open; RTP margin 0.3") || len(r.GetReview().GetOpen()) != 1 {
		t.Errorf("the history says %q, and the review is %v", reason, r.GetReview())
	}
	pushAgain(gate.Pass, "needs_review", 2)
	doubleBudget()
	if earlier := pushAgain(gate.Fail, "rejected", 4).GetReview().GetEarlier(); len(earlier) != 1 || !strings.Contains(earlier[0], "needs_review") {
		t.Errorf("the earlier verdicts are %q", earlier)
	}
	doubleBudget()
	pushAgain(gate.Pass, "rejected", 4)
}
