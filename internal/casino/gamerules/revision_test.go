package gamerules

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
)

func TestOpenPoints(t *testing.T) {
	const original = "3 bells pay 2.5× and start 10 spins, up to 1,000."
	rules := func(tag, paragraph, winX string) *Rules {
		texts := func(p string) Texts { return Texts{Sections: []Section{{Title: "Rules", Paragraphs: []string{p}}}} }
		r := &Rules{DefaultLanguage: "en", Languages: map[string]Texts{"en": texts(original)}}
		r.Languages[tag], r.PayTable = texts(paragraph), []SymbolPays{{"bell", []Pay{{"3", winX}}}}
		return r
	}
	for name, c := range map[string]struct {
		revised *Rules
		want    string
	}{
		"wording":              {rules("en", "You get 10 spins and 2.5× for 3 bells.", "2.5"), ""},
		"German":               {rules("de", "3 Glocken zahlen 2,5× und starten 10 Spiele, bis zu 1.000.", "2.5"), ""},
		"French":               {rules("fr", "3 cloches : 2,5× et 10 tours, jusqu’à 1\u202f000.", "2.5"), ""},
		"the report's figures": {rules("en", original+" The RTP is 96.12%, or 96,1 %. Win up to 5,000×.", "2.5"), ""},
		"another RTP":          {rules("en", "The RTP is 96.2%.", "2.5"), "96.2% in en"},
		"another maximum":      {rules("en", "Win up to 50,000×.", "2.5"), "50000 in en"},
		"a repeated figure":    {rules("en", "3 bells pay 10× and start 10 spins.", "2.5"), "10 in en"},
		"the maximum as prize": {rules("en", "3 bells pay 5,000× and start 10 spins, up to 1,000.", "2.5"), "5000 in en"},
		"a mistranslation":     {rules("de", "3 Glocken zahlen 25×.", "2.5"), "25 in de"},
		"another prize":        {rules("en", original, "25"), "pay table"},
		"no rules":             {nil, "removes the rules in en"},
		"a very long figure":   {rules("en", "1 and "+strings.Repeat("9", 1000), "2.5"), "1 in en and 1 more"},
	} {
		got := strings.Join(OpenPoints(rules("en", original, "2.5"), c.revised, []gamelogic.Mode{{RTP: "0.96123", MaxWinX: 5000}}), "; ")
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
