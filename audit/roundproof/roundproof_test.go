package roundproof

import (
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/edgereel/edgereel/audit/checkpoint"
	"github.com/edgereel/edgereel/wallet"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// prove returns an unsigned proof of the given records in a journal of four.
func prove(seqs ...uint64) (*File, checkpoint.Checkpoint) {
	var records [4]Record
	var leaves [4]tlog.Hash
	for i := range records {
		salt := wallet.Hash{byte(i)}
		r := Record{Epoch: 1, ShardSeq: uint64(i + 1), Salt: salt[:], Input: []byte("bet"), Result: []byte("win")}
		records[i], leaves[i] = r, tlog.Hash(wallet.Leaf(1, r.Epoch, r.ShardSeq, wallet.Commitment(salt, r.Input, r.Result)))
	}
	halves := [2]tlog.Hash{tlog.NodeHash(leaves[0], leaves[1]), tlog.NodeHash(leaves[2], leaves[3])}
	f := &File{Schema: Schema, Kind: Kind}
	for _, seq := range seqs {
		i := seq - 1
		sibling, uncle := leaves[i^1], halves[1-i/2]
		records[i].Path = [][]byte{sibling[:], uncle[:]}
		f.Records = append(f.Records, records[i])
	}
	return f, checkpoint.Checkpoint{Origin: checkpoint.Origin{Cluster: "prod", Shard: 1, Epoch: 1}, Size: 4, Root: tlog.NodeHash(halves[0], halves[1])}
}

// Every path is valid here, so only the order can make a proof fail.
func TestCheckPaths_NeedsAscendingRecords(t *testing.T) {
	for n := range uint64(4 * 4 * 4) {
		seqs := []uint64{1 + n/16, 1 + n/4%4, 1 + n%4}
		f, c := prove(seqs...)
		if err := f.CheckPaths(c); (err == nil) != (seqs[0] < seqs[1] && seqs[1] < seqs[2]) {
			t.Errorf("records %v: CheckPaths returned %v", seqs, err)
		}
	}
}

func TestCheckPaths_RejectsAChangedRecord(t *testing.T) {
	for name, change := range map[string]func(*Record){
		"epoch":            func(r *Record) { r.Epoch++ },
		"next sequence":    func(r *Record) { r.ShardSeq++ },
		"earlier sequence": func(r *Record) { r.ShardSeq-- },
		"salt":             func(r *Record) { r.Salt[31]++ },
		"short salt":       func(r *Record) { r.Salt = r.Salt[:31] },
		"long salt":        func(r *Record) { r.Salt = append(r.Salt, 0) },
		"input":            func(r *Record) { r.Input[0]++ },
		"result":           func(r *Record) { r.Result[0]++ },
		"moved byte":       func(r *Record) { r.Input, r.Result = []byte("betw"), []byte("in") },
		"no path":          func(r *Record) { r.Path = nil },
		"long path":        func(r *Record) { r.Path = append(r.Path, r.Path[0]) },
		"reversed path":    func(r *Record) { slices.Reverse(r.Path) },
		"long hash":        func(r *Record) { r.Path[0] = append(r.Path[0], 0) },
	} {
		for i := range 2 {
			f, c := prove(1, 4)
			check(t, f.CheckPaths(c))
			if change(&f.Records[i]); f.CheckPaths(c) == nil {
				t.Errorf("%s: the change to record %d was accepted", name, i)
			}
		}
	}
}

func TestOpen(t *testing.T) {
	private, public, err := note.GenerateKey(rand.Reader, "prod/eu-1")
	check(t, err)
	signer, err := note.NewSigner(private)
	check(t, err)
	f, c := prove(1, 4)
	f.Checkpoint, err = c.Sign(signer)
	check(t, err)
	text, err := json.Marshal(f)
	check(t, err)
	if opened, signed, err := Open(text, checkpoint.Keys{public}); err != nil || len(opened.Records) != 2 || signed.Root != c.Root {
		t.Fatalf("Open returned %+v, %+v, %v", opened, signed, err)
	}

	_, other, err := note.GenerateKey(rand.Reader, "prod/eu-1")
	check(t, err)
	if _, _, err := Open(text, checkpoint.Keys{other}); err == nil {
		t.Error("a proof with an unknown key was accepted")
	}
	for old, changed := range map[string]string{
		`"schema":1`: `"schema":2`, Kind: "other", `"round"`: `"unknown"`, `"epoch":1`: `"epoch":2`, "prod/1/1": "prod/2/1", "]}]}": "]}]}{}",
	} {
		if _, _, err := Open([]byte(strings.Replace(string(text), old, changed, 1)), checkpoint.Keys{public}); err == nil {
			t.Errorf("a proof with %s in place of %s was accepted", changed, old)
		}
	}
}
