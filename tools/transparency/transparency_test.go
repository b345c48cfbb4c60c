// Package transparency checks Edgereel's proofs with the libraries of transparency.dev. It
// imports nothing of Edgereel, and follows docs/reference/proofs.md. TestProof_Golden in audit/verify
// keeps the files equal to what a node produces.
package transparency

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/transparency-dev/formats/log"
	"github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"
	"golang.org/x/mod/sumdb/note"
)

func read(t *testing.T, name string) []byte {
	t.Helper()
	text, err := os.ReadFile("../../audit/verify/testdata/proofs/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func parse(t *testing.T, signed string) *log.Checkpoint {
	t.Helper()
	for key := range strings.FieldsSeq(string(read(t, "keys"))) {
		verifier, err := note.NewVerifier(key)
		if err != nil {
			t.Fatal(err)
		}
		if c, extensions, _, err := log.ParseCheckpoint([]byte(signed), "c/1/1", verifier); err == nil && len(extensions) == 0 {
			return c
		}
	}
	t.Fatalf("no key verifies the checkpoint:\n%s", signed)
	return nil
}

func TestInclusion(t *testing.T) {
	var file struct {
		Checkpoint string
		Records    []struct {
			Epoch               uint32
			ShardSeq            uint64 `json:"shard_seq"`
			Salt, Input, Result []byte
			Path                [][]byte
		}
	}
	if err := json.Unmarshal(read(t, "proof.json"), &file); err != nil || len(file.Records) == 0 {
		t.Fatalf("%d records: %v", len(file.Records), err)
	}
	c := parse(t, file.Checkpoint)
	for _, r := range file.Records {
		commitment := sha256.Sum256(slices.Concat([]byte{2}, r.Salt, binary.BigEndian.AppendUint64(nil, uint64(len(r.Input))), r.Input, r.Result))
		entry := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32([]byte{1}, r.Epoch), r.ShardSeq)
		leaf := rfc6962.DefaultHasher.HashLeaf(append(entry, commitment[:]...))
		if err := proof.VerifyInclusion(rfc6962.DefaultHasher, r.ShardSeq-1, c.Size, leaf, r.Path, c.Hash); err != nil {
			t.Errorf("record %d: %v", r.ShardSeq, err)
		}
	}
}

func TestConsistency(t *testing.T) {
	var file struct {
		Old, New string
		Hashes   [][]byte
	}
	if err := json.Unmarshal(read(t, "consistency.json"), &file); err != nil || len(file.Hashes) == 0 {
		t.Fatalf("%d hashes: %v", len(file.Hashes), err)
	}
	old, now := parse(t, file.Old), parse(t, file.New)
	if err := proof.VerifyConsistency(rfc6962.DefaultHasher, old.Size, now.Size, file.Hashes, old.Hash, now.Hash); err != nil {
		t.Error(err)
	}
}
