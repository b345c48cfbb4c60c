package experiment

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/audit/history"
)

func (r *Result) invariant(id check.Invariant) Invariant {
	return r.Invariants[slices.IndexFunc(r.Invariants, func(i Invariant) bool { return i.ID == id.String() })]
}

func TestVerify_CountsWhatItExamined(t *testing.T) {
	f := copyRun(t, recorded)
	f.drop(func(r history.Record) bool { return !r.Mutating() })
	r, err := Verify(t.Context(), f.dir)
	f.must(err)
	steps := len(slices.DeleteFunc(slices.Clone(r.Records), func(r history.Record) bool { return r.Kind != history.KindPlay }))
	const wallets = 3
	writes, journal := r.Acknowledged, int(r.Shards[0].ShardSeq)
	for id, want := range map[check.Invariant]int{
		check.Linear: writes, check.NothingLost: writes, check.NoInvention: writes, check.AddsUp: writes + wallets, check.ExactlyOnce: writes + wallets,
		check.ZeroSum: journal, check.EqualChains: journal, check.NoReroll: steps, check.WholeRounds: steps, check.ReadsInOrder: 0, check.TrueRefusals: 0,
	} {
		if got := r.invariant(id).Examined; got != want {
			t.Errorf("%s examined %d operations, want %d", id, got, want)
		}
	}
	junit, err := os.ReadFile(runDir(f.dir).path(junitFile))
	if err != nil || r.Verdict != Pass || strings.Count(string(junit), "<skipped ") != 2 {
		t.Errorf("%s, %v:\n%s", r.Verdict, err, junit)
	}
}

func TestVerify_FalseRefusal(t *testing.T) {
	for name, test := range map[string]struct {
		runner      string
		amountMinor int64
		want        Verdict
	}{
		"false":           {"0.7.0", 1, MoneyBroken},
		"true":            {"0.7.0", 1 << 40, Pass},
		"in an older run": {"", 1, Pass},
	} {
		f := copyRun(t, recorded)
		f.edit(runDir(f.dir).path(environmentFile), `"seed"`, `"runner": "`+test.runner+`", "seed"`)
		f.history(func(all []history.Record) []history.Record {
			r := all[f.middle(all, history.KindPlay)]
			r.Kind, r.AmountMinor, r.Effect, r.Code = history.KindWithdraw, test.amountMinor, history.NotApplied, "insufficient_funds"
			return append(all, r)
		})
		r, err := Verify(t.Context(), f.dir)
		if f.must(err); r.Verdict != test.want || (r.invariant(check.TrueRefusals).Violations == 0) != (test.want == Pass) {
			t.Errorf("%s: %s: %q", name, r.Verdict, r.Reasons)
		}
	}
}

// A read at a dead node is no player's wait.
func TestVerify_ReadsAreNoRecoveryTime(t *testing.T) {
	f := copyRun(t, recorded)
	before, err := Verify(t.Context(), f.dir)
	f.must(err)
	f.history(func(all []history.Record) []history.Record {
		return append(all, history.Record{
			Schema: history.Schema, Kind: history.KindRead, Wallet: all[0].Wallet, Effect: history.NotAppliedRetryable, CallNS: before.Timeline.BeganNS, ReturnNS: before.Timeline.EndedNS,
		})
	})
	after, err := Verify(t.Context(), f.dir)
	if f.must(err); after.Verdict != Pass || after.RTO != before.RTO {
		t.Errorf("%s with %+v, want %+v", after.Verdict, after.RTO, before.RTO)
	}
}

// checkAuditable checks that a run on three nodes recorded what its report needs.
func checkAuditable(t *testing.T, r *Result) {
	t.Helper()
	if slices.ContainsFunc(r.Invariants, func(i Invariant) bool { return i.Examined == 0 }) {
		t.Errorf("an invariant examined nothing: %+v", r.Invariants)
	}
	if l := r.Layout; len(l.Nodes) != 3 || len(l.Nodes[0].Versions) != 1 || len(l.Links) != 3 || l.Links[0].MeasuredRTTMS == 0 {
		t.Errorf("layout %+v", l)
	}
	firstFaultMS := r.BeganAtMS + int64(1000*r.Faults[0].AtSeconds)
	for _, kind := range []string{history.KindRead, history.KindDeposit, history.KindWithdraw} {
		if !slices.ContainsFunc(r.Records, func(c history.Record) bool {
			return c.Kind == kind && c.Effect == history.Applied && c.CallNS/1e6 > firstFaultMS
		}) {
			t.Errorf("no %s was acknowledged after the first fault", kind)
		}
	}
}
