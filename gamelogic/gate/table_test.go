package gate_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/testkit/tier"
)

func tableAndSheet(t *testing.T) (file, sheet []byte) {
	t.Helper()
	return sheetOfTable(t, "../table/testdata/copper-well-v1.table")
}

func sheetOfTable(t *testing.T, path string) (file, sheet []byte) {
	t.Helper()
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	g, err := table.OpenBytes(file)
	if err != nil {
		t.Fatal(err)
	}
	defer g.Close()
	p, err := gate.TablePAR(g)
	if err != nil {
		t.Fatal(err)
	}
	if sheet, err = json.Marshal(p); err != nil {
		t.Fatal(err)
	}
	return file, sheet
}

func TestCheck_Table(t *testing.T) {
	t.Parallel()
	file, sheet := tableAndSheet(t)
	r, err := gate.Check(t.Context(), gate.Config{Wasm: file, PAR: sheet, Rounds: tier.Small[uint64](5000, 20_000), Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if !r.Passed() || r.Manifest == nil || r.Manifest.ID != "copper-well" || r.Meter != 0 {
		t.Errorf("verdict %s, manifest %+v: %q", r.Verdict, r.Manifest, r.Failures())
	}
	// 0, 0.2 and 1.4 stakes at 70, 20 and 10 of 100.
	if x := r.Modes[0]; x.Exact == nil || x.Exact.RTPNum != "9" || x.Exact.RTPDen != "50" || x.Distribution == nil || len(x.Distribution.Points) != 3 {
		t.Errorf("mode %+v, exact %+v", x, x.Exact)
	}
}

// The hit frequency of 1/21 is rounded down, so that it seems too low for the RTP.
func TestCheck_TableWithOnePrize(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "dice.table")
	content := fstest.MapFS{
		"index.json": {Data: []byte(`{"modes":[{"name":"base","cost":1.0,"events":"b.jsonl","weights":"w.csv"}]}`)},
		"b.jsonl":    {Data: []byte(`{"id":1,"payoutMultiplier":0,"events":[]}` + "\n" + `{"id":2,"payoutMultiplier":2000,"events":[]}` + "\n")},
		"w.csv":      {Data: []byte("1,20,0\n2,1,2000\n")},
	}
	if err := table.Import(path, table.ImportConfig{Content: content, ID: "dice", Release: "1.0.0", Name: "Dice"}); err != nil {
		t.Fatal(err)
	}
	file, sheet := sheetOfTable(t, path)
	if r := run(t, gate.Config{Wasm: file, PAR: sheet, Rounds: 2000, Seed: 1}); !r.Passed() {
		t.Errorf("the verdict is %s: %+v", r.Verdict, r.Failures())
	}
}

// swapped is a table whose first and third row show each other's book, and pay their own win.
func swapped(t *testing.T, file []byte) []byte {
	t.Helper()
	var index struct {
		Modes []struct {
			RowsAt int `json:"rows_at"`
		}
	}
	if err := json.Unmarshal(file[binary.LittleEndian.Uint64(file[16:]):], &index); err != nil {
		t.Fatal(err)
	}
	file = bytes.Clone(file)
	first, third := file[index.Modes[0].RowsAt+24:][:4], file[index.Modes[0].RowsAt+2*32+24:][:4]
	for i := range first {
		first[i], third[i] = third[i], first[i]
	}
	return file
}

// A sheet that says something else than the weights does not pass.
func TestCheck_TableRefuses(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	file, sheet := tableAndSheet(t)
	for name, c := range map[string]struct {
		file, sheet []byte
		says        string
	}{
		"another return":      {file, bytes.Replace(sheet, []byte(`"rtp":"0.180000000000"`), []byte(`"rtp":"0.190000000000"`), 1), "rtp of mode"},
		"another share":       {file, bytes.Replace(sheet, []byte(`"weight":"70"`), []byte(`"weight":"60"`), 1), "probability"},
		"another win shown":   {swapped(t, file), sheet, "differs from the win paid"},
		"damage":              {file[:len(file)-9], sheet, "table cannot be loaded"},
		"no sheet":            {file, nil, "no PAR sheet"},
		"a sheet of a module": {file, bytes.Replace(sheet, []byte(`"id":"copper-well"`), []byte(`"id":"tin-well"`), 1), "tin-well"},
	} {
		r, err := gate.Check(t.Context(), gate.Config{Wasm: c.file, PAR: c.sheet, Rounds: 2000, Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		text := strings.Builder{}
		if err := r.WriteText(&text); err != nil {
			t.Fatal(err)
		}
		if r.Passed() || !slices.ContainsFunc(r.Checks, func(x gate.Result) bool { return x.Verdict == gate.Fail && strings.Contains(x.Detail, c.says) }) {
			t.Errorf("%s: no finding says %q:\n%s", name, c.says, text.String())
		}
	}
}
