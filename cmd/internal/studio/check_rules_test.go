package studio

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/testkit/tier"
)

// comparePayTable runs the comparison of studio check --rules, without the other stages.
func comparePayTable(t *testing.T, check Check) *gate.Report {
	t.Helper()
	file, err := openGameFile(t.Context(), check.Module)
	if err != nil {
		t.Fatal(err)
	}
	defer file.close()
	sheet, err := check.sheet(t.Context(), file)
	if err != nil {
		t.Fatal(err)
	}
	r, err := gate.ComparePayTable(t.Context(), gate.Config{Wasm: file.content, PAR: sheet})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// raiseTopPrize writes a copy of a rules file that promises more for its first symbol's highest count.
func raiseTopPrize(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	at := regexp.MustCompile(`"win_x": *"([\d.]+)"\s*}\s*]`).FindSubmatchIndex(text)[2]
	raised := filepath.Join(t.TempDir(), "rules.json")
	if err := os.WriteFile(raised, []byte(string(text[:at])+"1"+string(text[at:])), 0o600); err != nil {
		t.Fatal(err)
	}
	return raised
}

// expectTruePayTable requires that a game pays every prize of its rules, and needs review with a wrong one.
func expectTruePayTable(t *testing.T, module, sheet, rules string) {
	t.Helper()
	// Which of a template's rarest prizes the sample reaches depends on the compiler.
	isTemplate := filepath.Base(module) == "game.wasm"
	isGap := func(c gate.Result) bool {
		return c.Verdict == gate.Warn && (!isTemplate || c.Name != "pay-table-unseen")
	}
	honest := comparePayTable(t, Check{Module: module, Par: sheet, Rules: rules})
	if !honest.Passed() || honest.Counts().Passed != 1 || slices.ContainsFunc(honest.Checks, isGap) {
		t.Errorf("with its own rules: %+v", honest.Checks)
	}
	wrong := comparePayTable(t, Check{Module: module, Par: sheet, Rules: raiseTopPrize(t, rules)})
	if open := wrong.Open(); wrong.Verdict != gate.Unproved || len(open) != 1 || open[0].Repeat == "" {
		t.Errorf("with a wrong prize: %+v", wrong.Checks)
	}
}

func TestReferenceGames_PayTheirPayTables(t *testing.T) {
	tier.CI(t)
	modules, _ := filepath.Glob("../../../games/*/*.wasm")
	variants, _ := filepath.Glob("../../../games/*/*/*.wasm")
	tested := 0
	for _, module := range append(modules, variants...) {
		family := strings.Split(filepath.ToSlash(module), "/")[4]
		if family == "trials" {
			continue
		}
		tested++
		t.Run(filepath.Base(module), func(t *testing.T) {
			sheet := filepath.Join(filepath.Dir(module), "par.json")
			expectTruePayTable(t, module, sheet, filepath.Join("../../../games", family, "rules.json"))
		})
	}
	if tested < 8 {
		t.Errorf("only %d games were found", tested)
	}
}

func TestCheck_WrongPayTableNeedsReview(t *testing.T) {
	tier.CI(t)
	const dir = "../../../games/harbor-lines/"
	check := Check{
		Module:    dir + "harbor-lines.wasm",
		Par:       dir + "par.json",
		Rules:     raiseTopPrize(t, dir+"rules.json"),
		Margin:    "0.5",
		MaxLeaves: 1,
		Rounds:    100_000,
	}
	var out bytes.Buffer
	progress := &Progress{Out: io.Discard, Now: time.Now}
	if err := check.Do(t.Context(), &out, progress); !errors.Is(err, ErrUnproved) {
		t.Fatalf("%v\n%s", err, &out)
	}
	for _, want := range []string{
		"NEEDS REVIEW, because it does not pay what its rules promise",
		`the rules promise 1300 times the stake for 5 of "lighthouse", but the game pays 300`,
		"To repeat the round: edgereel studio try",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the report lacks %q:\n%s", want, &out)
		}
	}

	check.Rules = "../../../games/comet-spins/rules.json"
	if err := check.Do(t.Context(), io.Discard, progress); err == nil || !strings.Contains(err.Error(), "no such mode") {
		t.Errorf("with the rules of another game: %v", err)
	}
	check.Par = ""
	if err := check.Do(t.Context(), io.Discard, progress); !errors.Is(err, ErrFlag) {
		t.Errorf("without a sheet: %v", err)
	}
}
