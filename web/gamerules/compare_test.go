package gamerules

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

const comparedRules = `{"rules": 1, "default_language": "en", "lines": [[1, 1, 1]],
 "pay_table": [{"symbol": "top", "pays": [{"count": "3", "win_x": "50"}]}],
 "languages": {"en": {
  "sections": [
   {"title": "Spins", "paragraphs": ["Bells pay 50, and plums 2.", "Wilds stand in.", "Faults void all pays."]},
   {"title": "Bonus", "paragraphs": ["It costs 10 stakes.", "Pick a chest."]}],
  "symbols": {"top": "bell", "low": "plum"}, "features": {"wheel": "Wheel"},
  "modes": {"base": {"label": "Spin"}, "buy": {"label": "Buy", "description": "Starts the bonus."}},
  "actions": {"pick": {"label": "Pick", "choices": [{"label": "Left"}, {"label": "Right"}]}}}}}`

func rulesWith(t *testing.T, oldAndNew ...string) *Rules {
	t.Helper()
	rules, err := Decode([]byte(strings.NewReplacer(oldAndNew...).Replace(comparedRules)))
	if err != nil {
		t.Fatal(err)
	}
	return rules
}

func TestCompare(t *testing.T) {
	const figure, removed = "a changed text has a figure in en", "a text was removed or moved in en"
	for name, c := range map[string]struct {
		replace       []string
		changes, open string
	}{
		"formatting": {[]string{`": `, `":`}, "", ""},
		"wording":    {[]string{"stand in", "substitute"}, "sections[0].paragraphs[1]: Wilds stand in. > Wilds substitute.", ""},
		"labels":     {[]string{"Wheel", "wheel", "the bonus", "it"}, "features.wheel: Wheel > wheel; modes.buy.description: Starts the bonus. > Starts it.", ""},
		"an inserted paragraph": {
			[]string{`["Bells`, `["Welcome.", "Bells`, "a chest", "a box"},
			"sections[0].paragraphs[0]:  > Welcome.; sections[1].paragraphs[1]: Pick a chest. > Pick a box.", "",
		},
		"swapped prizes":    {[]string{"50, and plums 2", "2, and plums 50"}, "sections[0].paragraphs[0]: Bells pay 50, and plums 2. > Bells pay 2, and plums 50.", figure},
		"a deleted price":   {[]string{"costs 10 stakes", "is special"}, "sections[1].paragraphs[0]: It costs 10 stakes. > It is special.", figure},
		"a deleted text":    {[]string{`, "Faults void all pays."`, ""}, "sections[0].paragraphs[2]: Faults void all pays. > ", removed},
		"a deleted label":   {[]string{`, "description": "Starts the bonus."`, ""}, "modes.buy.description: Starts the bonus. > ", removed},
		"Arabic digits":     {[]string{"Left", "٥٠"}, "actions.pick.choices[0].label: Left > ٥٠", figure},
		"Chinese numerals":  {[]string{"Left", "五十"}, "actions.pick.choices[0].label: Left > 五十", figure},
		"a fraction":        {[]string{"Left", "½"}, "actions.pick.choices[0].label: Left > ½", figure},
		"exchanged symbols": {[]string{`"bell"`, `"plum"`, `"plum"`, `"bell"`}, "symbols.low: plum > bell; symbols.top: bell > plum", "a symbol has another name in en"},
		"exchanged modes": {
			[]string{`"Spin"`, `"buy"`, `"Buy"`, `"spin"`},
			"modes.base.label: Spin > buy; modes.buy.label: Buy > spin", "a title or label has taken the wording of another in en",
		},
		"a paragraph under another title": {
			[]string{`"Wilds stand in.", `, "", `chest."`, `chest.", "Wilds stand in."`},
			"sections[0].paragraphs[1]: Wilds stand in. > ; sections[1].paragraphs[2]:  > Wilds stand in.", removed,
		},
		"a prize":   {[]string{`"50"`, `"500"`}, `pay_table[0]: "top" pays 50× for 3 > "top" pays 500× for 3`, openPoints[changedMaths]},
		"a payline": {[]string{"1, 1]", "1, 2]"}, "lines[0]: [1 1 1] > [1 1 2]", openPoints[changedMaths]},
		"another language": {
			[]string{`"en"`, `"de"`, "Bells pay", "Glocken zahlen"},
			"languages: en > ; default_language: en > de; languages:  > de; sections[0].paragraphs[0]: Bells pay 50, and plums 2. > Glocken zahlen 50, and plums 2.",
			"the revision removes the rules in en; a changed text has a figure in de",
		},
	} {
		got := Compare(rulesWith(t), rulesWith(t, c.replace...))
		var changes []string
		for _, change := range got.Changes {
			changes = append(changes, fmt.Sprintf("%s: %s > %s", change.Path, change.Old, change.New))
		}
		if changes, open := strings.Join(changes, "; "), strings.Join(got.OpenPoints(), "; "); changes != c.changes || open != c.open {
			t.Errorf("%s: got the changes %q and the open points %q, want %q and %q", name, changes, open, c.changes, c.open)
		}
	}
	if open := Compare(rulesWith(t), nil).OpenPoints(); !slices.Contains(open, "the revision removes the rules in en") {
		t.Errorf("without rules, the open points are %q", open)
	}
	if open := Compare(nil, rulesWith(t)).OpenPoints(); !slices.Contains(open, figure) {
		t.Errorf("the first rules have the open points %q", open)
	}
}

func TestCompare_LimitsItsSize(t *testing.T) {
	sized := func(text string, languages, paragraphs int) *Rules {
		r := &Rules{DefaultLanguage: "x-0", Languages: map[string]Texts{}}
		for i := range languages {
			r.Languages[fmt.Sprint("x-", i)] = Texts{Sections: []Section{{"Rules", slices.Repeat([]string{text}, paragraphs)}}}
		}
		return r
	}
	for name, c := range map[string]*Comparison{
		"many paragraphs": Compare(sized("a", 1, 50_000), sized("b", 1, 50_000)),
		"long paragraphs": Compare(sized(strings.Repeat("a", 2000), 1, 250), sized(strings.Repeat("b", 2000), 1, 250)),
		"many languages":  Compare(sized("1", 1, 3), sized("2", 5000, 3)),
	} {
		size := 0
		for _, change := range c.Changes {
			size += len(change.Old) + len(change.New)
		}
		if size == 0 || size > maxChangeBytes || len(c.Changes) > maxChanges {
			t.Errorf("%s: %d changes have %d bytes", name, len(c.Changes), size)
		}
		if open := c.OpenPoints(); !slices.Contains(open, TooManyChanges) || len(open[0]) > 512 {
			t.Errorf("%s: the open points are %q", name, open)
		}
	}
}

// Without the entries that the edits name, both sequences must be equal.
func TestAlign_MissesNoChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func(side string) (entries []entry) {
			for i, n := range rapid.SliceOf(rapid.IntRange(0, 5)).Draw(t, side) {
				entries = append(entries, entry{entryKind(n % 2), fmt.Sprint(side, i), fmt.Sprint(n / 2)})
			}
			return entries
		}
		old, revised := draw("old"), draw("revised")
		for _, e := range align(old, revised) {
			named := func(x entry) bool { return x == e.old || x == e.revised }
			old, revised = slices.DeleteFunc(old, named), slices.DeleteFunc(revised, named)
		}
		if !slices.EqualFunc(old, revised, entry.same) {
			t.Fatalf("%v and %v remain", old, revised)
		}
	})
}
