package studio

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/testkit/tier"
)

const gateTestdata = "../../../gamelogic/gate/testdata/"

// A measured sheet says how it was made, and passes a check that plays more rounds.
func TestPar_MeasuresWhatItCannotCount(t *testing.T) {
	tier.CI(t)
	for game, worst := range map[string]string{"gamble-uncounted": "0.960000", "sampled-sheet": ""} {
		quiet := &Progress{Out: io.Discard, Now: time.Now}
		par := Par{Module: gateTestdata + game + ".wasm", Out: filepath.Join(t.TempDir(), "par.json"), MaxLeaves: 1000, Rounds: 20_000, Seed: 1}
		if err := par.Do(t.Context(), io.Discard, quiet); !errors.Is(err, ErrNo) {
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
		if m := sheet.Modes[0]; !strings.Contains(sheet.Method, "simulation of 20000 rounds") || m.SampledRounds != 20_000 || m.SD == "" || len(m.Distribution) < 2 || m.RTPWorst != worst {
			t.Errorf("%s", text)
		}
		var report strings.Builder
		check := Check{Module: par.Module, Par: par.Out, MaxLeaves: 1000, Rounds: 100_000, Margin: "0.25", Seed: 1}
		if err := check.Do(t.Context(), &report, quiet); err != nil {
			t.Errorf("%v\n%s", err, &report)
		}
	}
}

func TestCheck_ContinuesWithALargerBudget(t *testing.T) {
	tier.CI(t)
	var out strings.Builder
	progress := &Progress{Out: &out, Now: time.Now}
	check := Check{
		Module: gateTestdata + "gamble-uncounted.wasm", Par: gateTestdata + "gamble-uncounted.json", MaxLeaves: 1000, Rounds: 20_000, Margin: "0.1",
		Budget: time.Nanosecond, Checkpoint: filepath.Join(t.TempDir(), "state"),
	}
	if err := check.Do(t.Context(), &out, progress); !errors.Is(err, ErrUnproved) || !strings.Contains(out.String(), "but --budget is 1ns") {
		t.Fatalf("%v\n%s", err, &out)
	}
	if _, err := os.Stat(check.Checkpoint); err != nil {
		t.Fatal(err)
	}
	check.Budget = 0
	if err := check.Do(t.Context(), &out, progress); err != nil {
		t.Errorf("%v\n%s", err, &out)
	}
	if err := os.WriteFile(check.Checkpoint, []byte("notes"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := check.Do(t.Context(), &out, progress); !errors.Is(err, ErrFlag) {
		t.Errorf("another file as the checkpoint: %v", err)
	}
}
