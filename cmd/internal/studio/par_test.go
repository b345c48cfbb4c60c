package studio

import (
	"context"
	"errors"
	"io"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestPar: the sheet that is written passes the check it is written for, and says more than
// the manifest does.
func TestPar(t *testing.T) {
	tier.CI(t)
	module := filepath.Join("..", "..", "..", "sdk", "c", "example", "example.wasm")
	par := Par{Module: module, Out: filepath.Join(t.TempDir(), "par.json"), MaxLeaves: 1e8}
	if err := par.Do(t.Context(), io.Discard, &Progress{Out: io.Discard, Now: time.Now}); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(par.Out)
	if err != nil {
		t.Fatal(err)
	}
	sheet, err := gate.ParsePAR(text)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range sheet.Modes {
		if m.RTPFraction == "" || m.SD == "" || m.TopWinOneIn == "" || len(m.Distribution) == 0 {
			t.Errorf("mode %s has the figures %+v", m.Name, m)
		}
	}
	wasm, err := os.ReadFile(module)
	if err != nil {
		t.Fatal(err)
	}
	report, err := gate.Check(t.Context(), gate.Config{Wasm: wasm, PAR: text, Rounds: 1000, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	for _, failure := range report.Failures() {
		if failure.Stage == gate.StagePAR {
			t.Errorf("%s: %s", failure.Name, failure.Detail)
		}
	}
}

// A new sheet keeps what the studio added to the old one, and never replaces a file that it cannot read.
func TestSheet_KeepsStudioData(t *testing.T) {
	games, dir := filepath.Join("..", "..", "..", "gamelogic"), t.TempDir()
	path := filepath.Join(dir, "par.json")
	for name, do := range map[string]func(context.Context, io.Writer, *Progress) error{
		"par":    (&Par{Module: filepath.Join(games, "testdata", "published", "choice.wasm"), Out: path, MaxLeaves: 1e8}).Do,
		"import": (&ImportTable{Dir: filepath.Join(games, "table", "testdata", "publication"), ID: "copper-well", Version: "1.0.0", Out: filepath.Join(dir, "game.table"), Par: path}).Do,
	} {
		replace := func(old string) (string, error) {
			if err := os.WriteFile(path, []byte(old), 0o600); err != nil {
				t.Fatal(err)
			}
			err := do(t.Context(), io.Discard, &Progress{Out: io.Discard, Now: time.Now})
			text, readErr := os.ReadFile(path)
			return string(text), errors.Join(err, readErr)
		}
		fresh, err := replace("")
		if err != nil {
			t.Fatal(err)
		}
		edited := strings.Replace(fresh, "{", `{"design":{"note":"our reels"},"rules":{"text":"our rules"},`, 1)
		if got, err := replace(edited); err != nil || got == edited || !strings.Contains(got, "our reels") || !strings.Contains(got, "our rules") {
			t.Errorf("%s wrote %.300s: %v", name, got, err)
		}
		for _, old := range []string{"// checked\n" + edited, strings.Replace(edited, `"id": "`, `"id": "another-`, 1)} {
			if got, err := replace(old); err == nil || got != old {
				t.Errorf("%s replaced %.200s: %v", name, old, err)
			}
		}
	}
}

func TestPar_KeepsHonestFigures(t *testing.T) {
	tier.CI(t)
	for game, wantOptimal := range map[string]string{
		"rare-prize":   "", // its top prize does not occur with this seed
		"closed-boxes": "", // every pick is worth the same
		"hi-lo":        "1.3",
	} {
		par := Par{
			Module: filepath.Join("..", "..", "..", "gamelogic", "gate", "testdata", game+".wasm"),
			Out:    filepath.Join(t.TempDir(), "par.json"), MaxLeaves: 1e6, Rounds: 1e5, Seed: 3,
		}
		var said strings.Builder
		if err := par.Do(t.Context(), io.Discard, &Progress{Out: &said, Now: time.Now}); err != nil && !errors.Is(err, ErrNo) {
			t.Fatal(err)
		}
		wasm, wasmErr := os.ReadFile(par.Module)
		text, textErr := os.ReadFile(par.Out)
		sheet, err := gate.ParsePAR(text)
		if err := errors.Join(wasmErr, textErr, err); err != nil {
			t.Fatal(err)
		}
		m := sheet.Modes[0]
		if !strings.HasPrefix(m.RTP, "0.96") || m.RTPOptimal[:min(3, len(m.RTPOptimal))] != wantOptimal || strings.Contains(said.String(), "change the manifest") {
			t.Errorf("%s has the RTP %s and the optimal RTP %q: %s", game, m.RTP, m.RTPOptimal, &said)
		}
		report, err := gate.Check(t.Context(), gate.Config{Wasm: wasm, PAR: text, Rounds: 1000, Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		if failures := report.Failures(); len(failures) > 0 != (wantOptimal != "") {
			t.Errorf("%s has the failures %+v", game, failures)
		}
	}
}

// The check fails a sheet without rtp_optimal if a player can beat the declared RTP.
func TestPar_LooseBoundStatesWhatAPlayerReaches(t *testing.T) {
	t.Parallel()
	rtp := big.NewRat(9, 10)
	res := proof.ExactResult{Playable: &proof.Playable{Optimal: big.NewRat(95, 100), Worst: rtp}}
	res.RTP, res.HitFrequency, res.Variance, res.RTPWorst, res.RTPOptimal = rtp, rtp, rtp, rtp, big.NewRat(12, 5)
	var figures gate.PARMode
	if fill(&figures, &res, 1); figures.RTPOptimal != "0.95" {
		t.Errorf("rtp_optimal is %q, want 0.95", figures.RTPOptimal)
	}
}
