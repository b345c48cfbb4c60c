package review_test

import (
	"os"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/review"
)

func TestOf_ShowsTheRangeOverStrategies(t *testing.T) {
	const game = "../../../gamelogic/gate/testdata/closed-boxes"
	wasm, wasmErr := os.ReadFile(game + ".wasm")
	sheet, sheetErr := os.ReadFile(game + ".json")
	if wasmErr != nil || sheetErr != nil {
		t.Fatal(wasmErr, sheetErr)
	}
	for leaves, basis := range map[uint64]string{1000: "proved by enumeration", 1: "evidence and not proof"} {
		report, err := gate.Check(t.Context(), gate.Config{Wasm: wasm, PAR: sheet, MaxLeaves: leaves, Rounds: 1000, MaxRounds: gate.UnlimitedRounds, MarginRTP: "0.1"})
		if err != nil {
			t.Fatal(err)
		}
		shown := review.Of(&registry.Game{}, &registry.Release{}, report).GetShown()
		if len(shown) != 3 || !strings.Contains(shown[2], "no pay table was compared") ||
			!strings.Contains(shown[1], "returns 0.9600 to ") || !strings.Contains(shown[1], basis) {
			t.Errorf("the summary is %q, want a range and %q", shown, basis)
		}
	}
}
