package table_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/table"
)

// coin is a publication whose modes each have a losing book and one that pays 1.9.
func coin(weights, events string, modes ...string) fstest.MapFS {
	var list []string
	for _, name := range modes {
		list = append(list, fmt.Sprintf(`{"name":%q,"cost":1.0,"events":"b.jsonl","weights":"w.csv"}`, name))
	}
	return fstest.MapFS{
		"index.json": {Data: []byte(`{"modes":[` + strings.Join(list, ",") + `]}`)},
		"w.csv":      {Data: []byte(weights)},
		"b.jsonl":    {Data: []byte(`{"id":1,"payoutMultiplier":0,"events":[]}` + "\n" + `{"id":2,"payoutMultiplier":190.0,"events":[` + events + `]}`)},
	}
}

const evenWeights = "1,1,0\n2,1,190\n"

// formatTwo imports content that needs format 2, and requires that it passes the check.
func formatTwo(t *testing.T, files fstest.MapFS, holdWins bool) []byte {
	t.Helper()
	path := filepath.Join(t.TempDir(), "game.table")
	err := table.Import(path, table.ImportConfig{Content: files, ID: "coin", Release: "1.0.0", Name: "Coin", UnitStake: true, HoldWins: holdWins})
	file, readErr := os.ReadFile(path)
	if err := errors.Join(err, readErr); err != nil {
		t.Fatal(err)
	}
	// Releases that know only format 1 refuse a file by this byte.
	if file[15] != 2 {
		t.Fatalf("the header names format %d", file[15])
	}
	par, err := gate.TablePAR(open(t, file))
	sheet, jsonErr := json.Marshal(par)
	if err := errors.Join(err, jsonErr); err != nil {
		t.Fatal(err)
	}
	report, err := gate.Check(t.Context(), gate.Config{Wasm: file, PAR: sheet, Rounds: 500, Seed: 1})
	if err != nil || !report.Passed() {
		t.Fatalf("check: %v, %+v", err, report)
	}
	return file
}

func TestImport_WeightsOf64Bits(t *testing.T) {
	g := open(t, formatTwo(t, coin("1,9223372036854775808,0\n2,9223372036854775807,190\n", "", "base"), false))
	const top = 1<<31 - 1
	for _, c := range []struct {
		digits []uint32
		win    int64
	}{
		{[]uint32{1, top, top}, 0},
		{[]uint32{2, 0, 0}, 190},
		{[]uint32{3, top, top - 1}, 190},
		{[]uint32{3, top, top, 0, 0, 0}, 0}, // 2⁶⁴ - 1 is out of range and is drawn again
	} {
		out, err := g.Play(t.Context(), gamelogic.Step{Mode: "base", Action: table.ActionPlay, StakeMinor: 100, Draws: gamelogic.NewScriptedDraws(c.digits)})
		if err != nil || out.WinMinor != c.win {
			t.Errorf("digits %v: win %d, %v; want %d", c.digits, out.WinMinor, err, c.win)
		}
	}
}

func TestImport_AnyModeName(t *testing.T) {
	long := strings.Repeat("x", 70)
	originals := []string{"BASE", "base", "base_2", "3_scatters", "бонус", "</script>", "超级", long + "1", long + "2"}
	want := []string{"base-3", "base", "base-2", "mode-3-scatters", "mode", "script", "mode-2", long[:59], long[:59] + "-2"}
	g := open(t, formatTwo(t, coin(evenWeights, "", originals...), false))
	for i, name := range want {
		if got := g.Manifest().Modes[i].Name; got != name || g.OriginalName(name) != originals[i] {
			t.Errorf("%q became %q with the original %q, want %q", originals[i], got, g.OriginalName(got), name)
		}
	}
}

func TestImport_EventsLargerThanAStep(t *testing.T) {
	wide := `{"text":"` + strings.Repeat(`é\"😀\\`, 3000) + `"}`
	want := []string{wide, wide, `{"index":2}`, wide}
	g := open(t, formatTwo(t, coin(evenWeights, strings.Join(want, ","), "base"), false))
	parts, err := g.Book("base", 2)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	var text strings.Builder
	for _, p := range parts {
		var shown struct {
			Fragment string
			Events   []json.RawMessage
		}
		if err := json.Unmarshal(p, &shown); err != nil {
			t.Fatal(err)
		}
		if text.WriteString(shown.Fragment); shown.Fragment == "" && text.Len() > 0 {
			got = append(got, text.String())
			text.Reset()
		}
		for _, e := range shown.Events {
			got = append(got, string(e))
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("%d parts join to other events: %.40q", len(parts), got)
	}
	if _, err := g.Book("base", 3); !errors.Is(err, table.ErrNoBook) {
		t.Errorf("book 3: %v", err)
	}
}

func TestPlay_HoldsAWinUntilItIsCollected(t *testing.T) {
	const golden = "testdata/held-v2.table"
	file := formatTwo(t, content(t), true)
	if *update {
		if err := os.WriteFile(golden, file, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if stored, err := os.ReadFile(golden); err != nil || !bytes.Equal(stored, file) {
		t.Fatalf("the table differs from %s: %v", golden, err)
	}
	g := open(t, file)
	if !g.HoldsWins() || g.OriginalName("bonus-buy") != "BONUS_buy" {
		t.Errorf("holds wins: %v, original name %q", g.HoldsWins(), g.OriginalName("bonus-buy"))
	}
	for _, c := range []struct {
		mode  string
		draws []uint32
		want  string
	}{
		{"base", []uint32{0}, "play:0"},
		{"base", []uint32{99}, "play:140 collect:0"},
		{"bonus-buy", []uint32{0, 0}, "play:0 next:0 next:5000 collect:0"},
	} {
		var got []string
		step := gamelogic.Step{Mode: c.mode, Action: table.ActionPlay, StakeMinor: 100}
		for {
			for _, a := range g.Manifest().Actions {
				other := step
				other.Action, other.Draws = a.Name, gamelogic.NewScriptedDraws(c.draws)
				if _, err := g.Play(t.Context(), other); a.Name != step.Action && !errors.Is(err, gamelogic.ErrUnknownAction) {
					t.Errorf("%s in place of %s: %v", a.Name, step.Action, err)
				}
			}
			step.Draws = gamelogic.NewScriptedDraws(c.draws)
			out, err := g.Play(t.Context(), step)
			if err != nil {
				t.Fatal(err)
			}
			if got = append(got, fmt.Sprintf("%s:%d", step.Action, out.WinMinor)); out.Closed {
				break
			}
			step.State, step.Action, step.WonMinor = out.State, out.NextActions[0], step.WonMinor+out.WinMinor
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("steps %q, want %s", got, c.want)
		}
	}
	// Every release must agree on which files of format 1 are valid.
	relabelled := bytes.Replace(file, []byte(`"format":2`), []byte(`"format":1`), 1)
	relabelled[15] = 1
	if _, err := table.OpenBytes(relabelled); !errors.Is(err, table.ErrFormat) {
		t.Errorf("held wins in format 1: %v", err)
	}
}
