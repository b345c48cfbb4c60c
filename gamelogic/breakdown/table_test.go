package breakdown_test

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/breakdown"
)

func TestBreakdown_Text(t *testing.T) {
	b := &breakdown.Parts{RTP: 0.9, Unattributed: -0.1, Features: []breakdown.Feature{{Feature: "\x1b[2Jbase", RTP: 0.9, Hits: 0.25}}}
	for count := range uint64(10) {
		b.Symbols = append(b.Symbols, breakdown.Symbol{Symbol: "opal", Count: 5 + count, RTP: 0.1, Hits: 0.01})
	}
	var out strings.Builder
	if err := b.WriteText(&out); err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(out.String()), " ")
	for _, want := range []string{"base 90.0000 % 4.00", "opal 100.0000 % 10.00 5 10.0000 % 100.00", "12+ 30.0000 % 33.33 not attributed -10.0000 % total 90.0000 %"} {
		if !strings.Contains(text, want) || strings.Contains(text, "\x1b") {
			t.Errorf("want %q and no control character in %q", want, text)
		}
	}
}

func TestBreakdown_TextOfCollectionsAndFeatures(t *testing.T) {
	b := &breakdown.Parts{
		RTP: 1,
		Symbols: []breakdown.Symbol{
			{Symbol: "fish", Count: 1, RTP: 0.25, Hits: 0.5, CollectRTP: 0.25, CollectHits: 0.5},
			{Symbol: "fish", Count: 3, RTP: 0.75, Hits: 0.75, CollectRTP: 0.5, CollectHits: 0.5},
		},
		SymbolFeatures: []breakdown.SymbolFeature{{Symbol: "fish", Feature: "base", RTP: 0.25}},
	}
	if table := b.ByFeature(); table != nil {
		t.Errorf("one feature has the table %q", table)
	}
	for _, feature := range []string{"a", "b", "c", "d", "e", "f"} {
		b.SymbolFeatures = append(b.SymbolFeatures, breakdown.SymbolFeature{Symbol: "fish", Kind: breakdown.KindCollect, Feature: feature, RTP: 0.125})
	}
	var out strings.Builder
	if err := b.WriteText(&out); err != nil {
		t.Fatal(err)
	}
	const want = "fish 25.0000 % 4.00 3 25.0000 % 4.00 fish collected 75.0000 % 1.00 1 25.0000 % 2.00 3 50.0000 % 2.00 " +
		"not attributed 0.0000 % total 100.0000 % symbol base a b c others fish 25.0000 % 0.0000 % 0.0000 % 0.0000 % 0.0000 % " +
		"fish collected 0.0000 % 12.5000 % 12.5000 % 12.5000 % 37.5000 %"
	if text := strings.Join(strings.Fields(out.String()), " "); !strings.HasSuffix(text, want) {
		t.Errorf("got %q, want it to end with %q", text, want)
	}
}
