package proof_test

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/klauspost/compress/zstd"

	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/gamelogic/table"
)

func TestBreakdown_Table(t *testing.T) {
	reveal := func(kind string) string { return `{"type": "reveal", "gameType": "` + kind + `"}` }
	win := func(fields string) string { return `{"type": "winInfo", "wins": [{` + fields + `}]}` }
	padding := `, "meta": "` + strings.Repeat("}", 20_000) + `"` // divides the event into fragments
	books := fmt.Sprintf(`{"id":1,"payoutMultiplier":0,"events":[%[1]s]}
{"id":2,"payoutMultiplier":50,"events":[%[1]s,%[2]s]}
{"id":3,"payoutMultiplier":250,"events":[%[1]s,%[2]s,%[3]s,%[4]s]}
`, reveal("basegame"), win(`"symbol": "H1", "kind": 3, "win": 50`), reveal("freegame"), win(`"symbol": "L1", "positions": [{}, {}], "win": 150`+padding))
	zip, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	content := fstest.MapFS{
		"index.json":      {Data: []byte(`{"modes":[{"name":"base","cost":1.0,"events":"books.jsonl.zst","weights":"weights.csv"}]}`)},
		"books.jsonl.zst": {Data: zip.EncodeAll([]byte(books), nil)},
		"weights.csv":     {Data: []byte("1,1,0\n2,2,50\n3,1,250\n")},
	}
	for _, holdWins := range []bool{false, true} {
		path := filepath.Join(t.TempDir(), "game.table")
		if err := table.Import(path, table.ImportConfig{Content: content, ID: "books", Release: "1.0.0", Name: "Books", HoldWins: holdWins}); err != nil {
			t.Fatal(err)
		}
		file, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		g, err := table.OpenBytes(file)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(g.Close)
		res, err := proof.Exact(t.Context(), g, proof.ExactConfig{Mode: "base", StakeMinor: 200, BreakdownLeaves: 3})
		if err != nil {
			t.Fatal(err)
		}
		const want = "&{0 0.875 [{freegame 0.5 0.25} {basegame 0.375 0.75}] [{H1 3 0.375 0.75 0 0} {L1 2 0.375 0.25 0 0}] 0.125 " +
			"[{H1  basegame 0.375 0.75} {L1  freegame 0.375 0.25}]}"
		if got := fmt.Sprint(res.Breakdown); got != want {
			t.Errorf("hold wins %t: %s, want %s", holdWins, got, want)
		}
		// Each book with the free game pays 2 stakes there, and lists 1.5.
		b := simulatedParts(t, g, proof.SimulateConfig{Rounds: 200})
		if len(b.Features) != 2 || b.Features[0].Feature != "freegame" || math.Abs(b.Features[0].RTP-4*b.Unattributed) > 1e-12 {
			t.Errorf("hold wins %t: simulated %+v", holdWins, b)
		}
	}
}
