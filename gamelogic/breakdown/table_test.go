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
