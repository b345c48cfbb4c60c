package studio

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/sdk"
	"github.com/edgereel/edgereel/testkit/tier"
)

func buildTemplate(t *testing.T, template string) (dir, module string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "gem-fall")
	if err := (&Init{Name: "gem-fall", Lang: "rust", Template: template, Dir: dir}).Do(io.Discard); err != nil {
		t.Fatal(err)
	}
	r := buildOrSkip(t, &Build{Dir: dir})
	if !r.Admitted || r.ID != "gem-fall" {
		t.Fatalf("%+v", r)
	}
	return dir, r.Out
}

func TestTemplates_PayWhatTheirSheetsSay(t *testing.T) {
	tier.CI(t)
	for _, template := range sdk.Slots() {
		t.Run(template, func(t *testing.T) {
			dir, module := buildTemplate(t, template)
			text, err := os.ReadFile(filepath.Join(dir, "par.json"))
			if err != nil {
				t.Fatal(err)
			}
			sheet, err := gate.ParsePAR(text)
			if err != nil || sheet.ID != "gem-fall" || len(sheet.Modes) != 2 {
				t.Fatalf("%+v, %v", sheet, err)
			}
			expectTruePayTable(t, module, filepath.Join(dir, "par.json"), filepath.Join(dir, "rules.json"))
			for i, mode := range sheet.Modes {
				var out bytes.Buffer
				var r SimulateReport
				s := Simulate{Module: module, Mode: mode.Name, Rounds: []Count{100_000, 10_000}[i], Seed: 1, JSON: true}
				err := errors.Join(s.Do(t.Context(), &out, &Progress{Out: io.Discard, Now: time.Now}), json.Unmarshal(out.Bytes(), &r))
				declared, _ := json.Number(mode.RTP).Float64()
				// Another compiler gives other rounds, so the limit is six standard errors.
				if err != nil || math.Abs(r.RTP-declared) > 6*r.SD/math.Sqrt(float64(r.Rounds)) {
					t.Fatalf("mode %s returns %f, the sheet says %s: %v", mode.Name, r.RTP, mode.RTP, err)
				}
				features := 2
				if mode.Name == "buy" && template != "hold" { // only that template's buy starts with a paid spin
					features = 1
				}
				if b := r.Breakdown; b.RTP != r.RTP || len(b.Features) != features || b.Unattributed > 0 {
					t.Errorf("mode %s: %+v", mode.Name, b)
				}
			}
		})
	}
}

func TestLong_TemplatesPassTheCheck(t *testing.T) {
	tier.Long(t)
	for _, template := range sdk.Slots() {
		t.Run(template, func(t *testing.T) {
			dir, module := buildTemplate(t, template)
			var out bytes.Buffer
			check := Check{Module: module, Par: filepath.Join(dir, "par.json"), Margin: gate.DefaultMarginRTP, Seed: 1}
			check.Rules = filepath.Join(dir, "rules.json")
			if err := check.Do(t.Context(), &out, &Progress{Out: io.Discard, Now: time.Now}); err != nil {
				t.Errorf("%v\n%s", err, &out)
			}
			chain, err := (&compilation{rustc: systemRustc}).rustChain(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			cargo := exec.CommandContext(t.Context(), chain.cargo, "run", "--quiet", "--offline", "--example", "rules")
			cargo.Dir, cargo.Env, cargo.Stderr = dir, append(os.Environ(), "RUSTC="+chain.rustc), t.Output()
			want, ran := cargo.Output()
			if got, err := os.ReadFile(filepath.Join(dir, "rules.json")); errors.Join(ran, err) != nil || !bytes.Equal(got, want) {
				t.Errorf("rules.json is not what examples/rules.rs prints: %v", errors.Join(ran, err))
			}
		})
	}
}

func TestInit_TemplateOfAnotherLanguage(t *testing.T) {
	err := (&Init{Name: "gem-fall", Lang: "c", Template: "ways", Dir: t.TempDir()}).Do(io.Discard)
	if !errors.Is(err, ErrUsage) || !strings.Contains(err.Error(), "--lang rust") {
		t.Error(err)
	}
}
