package table_test

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/fstest"
)

// A new version of the compressor may change this digest. That harms no stored table, but studios
// that compare digests need to know, so say it in the release notes before you change the value.
func TestImport_KeepsItsDigest(t *testing.T) {
	const (
		books = 2000
		want  = "4e1028bdccb0ebec255332f79e2153deb3c689e0c9a30639548f8aea82909d02"
	)
	symbols := []string{"H1", "H2", "H3", "L1", "L2", "L3", "L4", "W", "S"}
	draws := rand.NewPCG(1, 2)
	var lines, weights strings.Builder
	for id := 1; id <= books; id++ {
		var board []string
		for range 15 {
			board = append(board, fmt.Sprintf(`{"name":%q}`, symbols[draws.Uint64()%uint64(len(symbols))]))
		}
		payout := draws.Uint64() % 20 * 10
		fmt.Fprintf(&weights, "%d,%d,%d\n", id, 1+draws.Uint64()%1e9, payout)
		fmt.Fprintf(&lines, `{"id":%d,"payoutMultiplier":%d,"events":[{"index":0,"type":"reveal","board":[%s]},`+
			`{"index":1,"type":"finalWin","amount":%[2]d}]}`+"\n", id, payout, strings.Join(board, ","))
	}
	file, err := imported(t, fstest.MapFS{
		"index.json":      {Data: []byte(`{"modes":[{"name":"base","cost":1.0,"events":"books.jsonl.zst","weights":"weights.csv"}]}`)},
		"weights.csv":     {Data: []byte(weights.String())},
		"books.jsonl.zst": {Data: pack(t, lines.String())},
	})
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprintf("%x", sha256.Sum256(file)); got != want {
		t.Errorf("the digest is %s, want %s", got, want)
	}
}
