package paytable_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/paytable"
)

var table = []paytable.SymbolPays{
	{Symbol: "bell", Pays: []paytable.Pay{{Count: "3", WinX: "0.5"}, {Count: "4-5", WinX: "2"}}},
	{Symbol: "7", Pays: []paytable.Pay{{Count: "5+", WinX: "0.333333"}, {Count: "8+", WinX: "10"}}},
	{Symbol: "moth", Pays: []paytable.Pay{{Count: "2", WinX: "3"}}},
}

// findings compares the table with steps at a stake of 300, and names all but the unseen rows.
func findings(t *testing.T, steps []string) string {
	t.Helper()
	sample := paytable.NewSample(300)
	for _, fields := range steps {
		sample.Add([]byte(`{"v":1,`+fields+`}`), paytable.Step{})
	}
	c, err := sample.Compare(table)
	if err != nil {
		t.Fatal(err)
	}
	parts := []string{fmt.Sprintf("%d confirmed", c.ConfirmedRows)}
	for _, m := range c.Mismatches {
		parts = append(parts, fmt.Sprintf("%d %s pay %s, not %s", m.Count, m.Symbol, m.PaidX, m.PromisedX))
	}
	add := func(found bool, what string, value any) {
		if found {
			parts = append(parts, fmt.Sprint(what, " ", value))
		}
	}
	add(len(c.Unlisted) > 0, "unlisted", c.Unlisted)
	add(len(c.Multiplied) > 0, "multiplied", c.Multiplied)
	add(len(c.Collected) > 0, "collected", c.Collected)
	add(c.Capped > 0, "capped", c.Capped)
	add(c.Unreadable > 0, "unreadable", c.Unreadable)
	return strings.Join(parts, "; ")
}

func TestCompare(t *testing.T) {
	wins := func(symbol string, count int, fields string) string {
		return fmt.Sprintf(`"wins":[{"symbol":%s,"count":%d,%s}]`, symbol, count, fields)
	}
	bells := func(count int, fields string) string { return wins(`"bell"`, count, fields) }
	plain := bells(3, `"win":"150"`)
	const moths = `"grid":[["moth","bell"],["moth","bell"]],"scatters":2,"scatter_win":`
	const otherMoths = `"grid":[["moth","7"],["moth","bell"]],"scatters":2,"scatter_win":`
	for _, c := range []struct {
		name  string
		steps []string
		want  string
	}{
		{"the prize", []string{plain, bells(5, `"win":600`)}, "2 confirmed"},
		{"lines", []string{`"wins":null,"lines":[{"symbol":"bell","count":3,"win":"150"}]`}, "1 confirmed"},
		{"a number of lines", []string{plain + `,"lines":20`}, "1 confirmed"},
		{"less", []string{bells(3, `"win":"149"`)}, "0 confirmed; 3 bell pay 0.496667, not 0.5"},
		{"nothing", []string{bells(3, `"win":"0"`)}, "0 confirmed; 3 bell pay 0, not 0.5"},
		{"always twice", []string{bells(3, `"win":"300"`)}, "0 confirmed; 3 bell pay 1, not 0.5"},
		{"sometimes less", []string{plain, plain, bells(3, `"win":"75"`)}, "0 confirmed; 3 bell pay 0.25, not 0.5"},
		{"sometimes more", []string{plain, bells(3, `"win":"180"`)}, "0 confirmed; 3 bell pay 0.6, not 0.5"},
		{
			"twice in part of a range",
			[]string{bells(4, `"win":"600"`), bells(5, `"win":"1200"`)},
			"0 confirmed; 5 bell pay 4, not 2",
		},
		{"ways and multiplier", []string{bells(3, `"ways":4,"multiplier":3,"win":"1800"`)}, "1 confirmed"},
		{"unpaid ways", []string{bells(3, `"ways":2,"win":"150"`)}, "0 confirmed; 3 bell pay 0.25, not 0.5"},
		{
			"an unpaid multiplier",
			[]string{bells(3, `"multiplier":5,"win":"150"`)},
			"0 confirmed; 3 bell pay 0.1, not 0.5",
		},
		{"a rounded multiplier", []string{bells(3, `"multiplier":1.25,"win":"187"`)}, "1 confirmed"},
		{"the step's multiplier", []string{bells(3, `"win":"450"`) + `,"multiplier":3`}, "1 confirmed"},
		{"without the step's multiplier", []string{plain + `,"multiplier":3`}, "1 confirmed"},
		{
			"a multiplier that is not listed",
			[]string{plain, bells(3, `"win":"750"`), bells(4, `"win":"1200"`)},
			`1 confirmed; multiplied [3 of "bell" 4-5 of "bell"]`,
		},
		{
			"a third, and rows that overlap",
			[]string{wins(`7`, 7, `"win":100`), wins(`"7"`, 30, `"win":3000`)},
			"2 confirmed",
		},
		{"the lower of two rows", []string{wins(`7`, 8, `"win":100`)}, "0 confirmed; 8 7 pay 0.333333, not 10"},
		{"a cap", []string{bells(4, `"win":"20"`) + `,"limit_reached":true`}, "0 confirmed; capped 1"},
		{
			"more in spite of a cap",
			[]string{bells(4, `"win":"900"`) + `,"limit_reached":true`},
			"0 confirmed; 4 bell pay 3, not 2",
		},
		{"a collection", []string{bells(3, `"kind":"collect","win":"7"`)}, `0 confirmed; collected ["bell"]`},
		{
			"wins without a prize",
			[]string{bells(6, `"win":"1"`), bells(6, `"win":"2"`), wins(`"bonus"`, 3, `"win":"0"`)},
			`0 confirmed; unlisted [6 of "bell"]`,
		},
		{"entries of another shape", []string{`"wins":[5,{"symbol":"bell","win":"1"}]`}, "0 confirmed; unreadable 2"},
		{
			"a key that browsers ignore",
			[]string{bells(3, `"win":"75","Win":"150"`)},
			"0 confirmed; 3 bell pay 0.25, not 0.5",
		},
		{"a scatter", []string{moths + `"900"`, otherMoths + `"900"`}, "1 confirmed"},
		{"a wrong scatter", []string{moths + `"600"`, otherMoths + `"600"`}, "0 confirmed; 2 moth pay 2, not 3"},
		{"a marked scatter", []string{moths + `"900","scatter_symbols":["moth"]`}, "1 confirmed"},
		{"an unknown scatter", []string{moths + `"900"`}, `0 confirmed; unlisted [2 of "scatter"]`},
	} {
		if got := findings(t, c.steps); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestCompare_RefusesAMalformedTable(t *testing.T) {
	malformed := []paytable.SymbolPays{{Symbol: "bell", Pays: []paytable.Pay{{Count: "three", WinX: "1"}}}}
	if _, err := paytable.NewSample(100).Compare(malformed); err == nil {
		t.Error("the table was compared")
	}
}
