package studio

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"math"
	"math/big"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/testkit/tier"
)

func gateGame(name string) string {
	return filepath.Join("..", "..", "..", "gamelogic", "gate", "testdata", name+".wasm")
}

// measureSheet runs the command, and returns the sheet and what was said about it.
func measureSheet(t *testing.T, par Par) (sheet *gate.PAR, text []byte, said string) {
	t.Helper()
	var out, progress bytes.Buffer
	if err := par.Do(t.Context(), &out, &Progress{Out: &progress, Now: time.Now}); err != nil && !errors.Is(err, ErrNo) {
		t.Fatal(err)
	}
	sheet, err := gate.ParsePAR(out.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	return sheet, out.Bytes(), progress.String()
}

// In closed-boxes, 24 % of the rounds have a pick, and a third of the picks pay the maximum.
const boxesFeatureOneIn, boxesTopWinOneIn = 1 / 0.24, 12.5

func wantOdds(t *testing.T, written string, oneIn float64) {
	t.Helper()
	if got, err := strconv.ParseFloat(written, 64); err != nil || math.Abs(got/oneIn-1) > 0.1 {
		t.Errorf("the odds are %q, want about %.3f", written, oneIn)
	}
}

func TestPar_EnumeratedOdds(t *testing.T) {
	t.Parallel()
	par := Par{Module: filepath.Join("..", "..", "..", "gamelogic", "testdata", "published", "choice.wasm"), MaxLeaves: 1e8, Rounds: 1e4}
	sheet, _, _ := measureSheet(t, par)
	if m := sheet.Modes[0]; m.TopWinX != "1" || m.TopWinOneIn != "2.000" || m.FeatureOneIn != "2" {
		t.Errorf("the mode is %+v", m)
	}
	// A mode without a calculated distribution gets simulated odds for its exact top win.
	game, host, err := loadForDiagnosis(t.Context(), par.Module)
	if err != nil {
		t.Fatal(err)
	}
	m := gate.PARMode{Name: "base", CostX100: 100, MaxWinX: 3}
	if err := errors.Join(par.sampleTopWin(t.Context(), game, &m, big.NewRat(1, 1), 1, &Progress{Out: io.Discard, Now: time.Now}), host.Close()); err != nil {
		t.Fatal(err)
	}
	if wantOdds(t, m.TopWinOneIn, 2); m.TopWinX != "1" || m.SampledRounds != 1e4 {
		t.Errorf("the mode is %+v", m)
	}
}

func TestPar_SimulatedOddsPassTheCheck(t *testing.T) {
	tier.CI(t)
	module := gateGame("closed-boxes")
	wasm, err := os.ReadFile(module)
	if err != nil {
		t.Fatal(err)
	}
	sheet, text, _ := measureSheet(t, Par{Module: module, MaxLeaves: 1, Rounds: 2e4, Seed: 1})
	m := sheet.Modes[0]
	if m.TopWinX != "10" {
		t.Errorf("the top win is %q, want 10", m.TopWinX)
	}
	wantOdds(t, m.TopWinOneIn, boxesTopWinOneIn)
	wantOdds(t, m.FeatureOneIn, boxesFeatureOneIn)
	report, err := gate.Check(t.Context(), gate.Config{Wasm: wasm, PAR: text, Rounds: 2e4, MaxLeaves: 1, MarginRTP: "0.2", Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if !report.Passed() {
		t.Errorf("the simulated sheet does not pass: %+v and %+v", report.Failures(), report.Open())
	}
}

func TestPar_InventsNoOddsForAnUnseenMaximum(t *testing.T) {
	tier.CI(t)
	sheet, _, said := measureSheet(t, Par{Module: gateGame("rare-prize"), MaxLeaves: 1, Rounds: 1e4, Seed: 3})
	if m := sheet.Modes[0]; m.TopWinX != "" || m.TopWinOneIn != "" || m.FeatureOneIn != "" || !strings.Contains(said, "none of 10000 rounds paid the maximum") {
		t.Errorf("the mode is %+v, and the command said %s", m, said)
	}
}

func TestSimulate_PrintsOdds(t *testing.T) {
	tier.CI(t)
	simulate := func(s Simulate) string {
		var out strings.Builder
		s.Mode, s.Seed = "base", 3
		if err := s.Do(t.Context(), &out, &Progress{Out: io.Discard, Now: time.Now}); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	if text := simulate(Simulate{Module: gateGame("rare-prize"), Rounds: 1e4}); !strings.Contains(text, "the stake, never reached   99 % rarer than 1 in 1888\n") {
		t.Errorf("want a maximum that was never reached:\n%s", text)
	}
	s := Simulate{Module: gateGame("closed-boxes"), Rounds: 1e5, JSON: true, Resume: filepath.Join(t.TempDir(), "run.json")}
	var r SimulateReport
	if err := json.Unmarshal([]byte(simulate(s)), &r); err != nil {
		t.Fatal(err)
	}
	for want, o := range map[float64]*gate.Odds{boxesTopWinOneIn: r.MaxWinOdds, boxesFeatureOneIn: &r.FeatureOdds} {
		if o == nil || want < o.OneInLow || want > o.OneInHigh {
			t.Errorf("the odds %+v do not include %.3f", o, want)
		}
	}
	// A checkpoint of v0.8.0 has no count of the largest wins.
	saved, err := os.ReadFile(s.Resume)
	if err := errors.Join(err, os.WriteFile(s.Resume, regexp.MustCompile(`"rounds_at_most":\d+,`).ReplaceAll(saved, nil), 0o600)); err != nil {
		t.Fatal(err)
	}
	s.JSON, s.Rounds = false, 2e5
	if text := simulate(s); !strings.Contains(text, "the checkpoint did not count how often") {
		t.Errorf("want no odds from an older checkpoint:\n%s", text)
	}
}
