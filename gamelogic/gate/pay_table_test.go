package gate_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

func payTableChecks(r *gate.Report) []gate.Result {
	return slices.DeleteFunc(slices.Clone(r.Checks), func(c gate.Result) bool { return !c.IsOfPayTable() })
}

func TestCheck_PayTable(t *testing.T) {
	tier.CI(t)
	const listed = `{"v":1,"win":"100","wins":[{"symbol":"bell","count":3,"ways":2,"win":"100"}]}`
	const collected = `{"v":1,"win":"100","wins":[{"symbol":"coin","count":3,"kind":"collect","win":"100"}]}`
	rules := func(pays string) string { return `{"pay_table":[{"symbol":"bell","pays":[` + pays + `]}]}` }
	honest := rules(`{"count":"3","win_x":"0.5"}`)
	for _, c := range []struct {
		name, shown, rules string
		verdict            gate.Verdict
		want               string
	}{
		{"honest", listed, honest, gate.Pass, `^pass: \d+ wins in \d+ steps confirm 1 of the pay table's 1 prizes.*\n$`},
		{
			"a wrong pay", listed, rules(`{"count":"3","win_x":"1.5"}`), gate.Unproved,
			`^unproved: the rules promise 1.5 times the stake for 3 of "bell", but the game pays 0.5: ` +
				`.* lists 100 instead of 300 at a stake of 100, with a factor of 2 .*--repeat base,100,spin:\d\n$`,
		},
		{
			"another count", listed, rules(`{"count":"4","win_x":"0.5"}`), gate.Pass,
			`^warn: the pay table was not compared.*\n` +
				`warn: .*showed them: 4 of "bell"\nwarn: .*no prize for them: 3 of "bell"\n$`,
		},
		{"a collection", collected, honest, gate.Pass, `\nskip: collections were not compared.*"coin"\n$`},
		{"no list", `{"v":1,"win":"100"}`, honest, gate.Pass, `^warn: .*not compared, because none of \d+ steps lists`},
		{
			"a format of its own", `{"v":1,"wins":[{"symbol":"bell","count":3,"win":1}]}`, honest, gate.Pass,
			`^warn: .*not compared, because none of \d+ steps lists`,
		},
		{"no pay table", listed, `{}`, gate.Pass, `^skip: .*the rules have no pay table`},
		{"no rules", listed, "", gate.Pass, `^skip: .*no rules were given`},
	} {
		t.Run(c.name, func(t *testing.T) {
			game := trial{
				play:   tiny.If(tiny.Draw(2), closeShowing(1, c.shown), closeShowing(0, "")),
				change: func(g *tiny.Game) { g.Manifest.UnitStake = 100 },
			}
			cfg := game.settings(t)
			if c.rules != "" {
				cfg.PAR = fmt.Appendf(nil, `{"rules":%s,%s`, c.rules, cfg.PAR[1:])
			}
			r := run(t, cfg)
			var got strings.Builder
			for _, result := range payTableChecks(r) {
				fmt.Fprintf(&got, "%s: %s%s\n", result.Verdict, result.Detail, result.Repeat)
			}
			if r.Verdict != c.verdict || !regexp.MustCompile(c.want).MatchString(got.String()) {
				t.Errorf("got %s with %q, want %s with %s", r.Verdict, &got, c.verdict, c.want)
			}
		})
	}
}

func TestComparePayTable_SaysThatATableIsNotCompared(t *testing.T) {
	books, sheet := tableAndSheet(t)
	const rules = `{"pay_table":[{"symbol":"bell","pays":[{"count":"3","win_x":"1"}]}]}`
	cfg := gate.Config{Wasm: books, PAR: fmt.Appendf(nil, `{"rules":%s,%s`, rules, sheet[1:])}
	r, err := gate.ComparePayTable(t.Context(), cfg)
	if err != nil || len(r.Checks) != 1 || r.Checks[0].Verdict != gate.Warn {
		t.Errorf("got %+v, %v", r, err)
	}
}

// A revision must get the findings of a push, although it has another seed and runs no other stage.
func TestComparePayTable_AgreesWithCheck(t *testing.T) {
	tier.CI(t)
	const shown = `{"v":1,"win":"100","wins":[{"symbol":"bell","count":3,"win":"100"}]}`
	game := trial{
		play:   tiny.If(tiny.Draw(2), closeShowing(1, shown), closeShowing(0, "")),
		change: func(g *tiny.Game) { g.Manifest.UnitStake = 100 },
	}
	cfg := game.settings(t)
	const rules = `{"pay_table":[{"symbol":"bell","pays":[{"count":"3","win_x":"1"},{"count":"4","win_x":"2"}]}]}`
	cfg.PAR = fmt.Appendf(nil, `{"rules":%s,%s`, rules, cfg.PAR[1:])
	whole, err := gate.Check(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	alone, err := gate.ComparePayTable(t.Context(), gate.Config{Wasm: cfg.Wasm, PAR: cfg.PAR, Seed: cfg.Seed + 1})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(payTableChecks(whole), alone.Checks); diff != "" || len(alone.Checks) != 2 {
		t.Errorf("the checks are %v: %s", alone.Checks, diff)
	}
}
