// Package roundproof writes and reads the file that proves that some records are in a shard's
// journal. It does not interpret the records; verify.OpenProof turns them into a round.
// docs/reference/proofs.md describes the format.
package roundproof

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/edgereel/edgereel/audit/checkpoint"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/internal/jsonformat"
	"github.com/edgereel/edgereel/wallet"
)

// Kind and Schema identify the format.
const (
	Kind   = "edgereel.round-proof"
	Schema = 1
)

// leafVersion is the version of the leaves that this schema covers.
const leafVersion = 1

// ErrUnreadable means that nothing was checked, so it says nothing about the round.
var ErrUnreadable = errors.New("the file is not a proof that can be read")

// File is the proof of one round.
type File struct {
	Schema     int      `json:"schema"`
	Kind       string   `json:"kind"`       // edgereel.round-proof
	Round      string   `json:"round"`      // wallet-number
	Checkpoint string   `json:"checkpoint"` // a signed note
	Records    []Record `json:"records"`    // in the journal's order
	// Seed is the session's seed, in base64, if it was revealed after a restore. Otherwise
	// the record that closes the session holds it.
	Seed []byte `json:"seed,omitempty"`
}

// Record is one journal record and its inclusion proof.
type Record struct {
	Epoch    uint32   `json:"epoch"`
	ShardSeq uint64   `json:"shard_seq"`
	Salt     []byte   `json:"salt"`   // base64
	Input    []byte   `json:"input"`  // base64
	Result   []byte   `json:"result"` // base64
	Path     [][]byte `json:"path"`   // the RFC 6962 inclusion path of leaf shard_seq - 1, in base64
}

// Is reports whether text claims to be a proof.
func Is(text []byte) bool {
	var head struct {
		Kind string `json:"kind"`
	}
	return json.Unmarshal(text, &head) == nil && head.Kind == Kind
}

// Open parses a proof. It checks that one of the keys has signed the checkpoint, and that its
// tree includes every record.
func Open(text []byte, keys checkpoint.Keys) (*File, checkpoint.Checkpoint, error) {
	f, err := parse(text)
	if err != nil {
		return nil, checkpoint.Checkpoint{}, err
	}
	c, err := checkpoint.Open(f.Checkpoint, keys)
	if errors.Is(err, checkpoint.ErrRecoded) {
		err = fmt.Errorf("%w: %w, or export the proof again", ErrUnreadable, err)
	} else if err == nil {
		err = f.CheckPaths(c)
	}
	return f, c, err
}

func parse(text []byte) (*File, error) {
	if err := jsonformat.Newer[File](text, Kind, Schema); err != nil {
		return nil, fmt.Errorf("%w: %w", err, record.ErrTooOld)
	}
	d, f := json.NewDecoder(bytes.NewReader(text)), &File{}
	d.DisallowUnknownFields()
	if err := d.Decode(f); err != nil {
		return nil, fmt.Errorf("%w: %w; export it again", ErrUnreadable, err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%w: it has more than one JSON value", ErrUnreadable)
	}
	if f.Kind != Kind || f.Schema != Schema {
		return nil, fmt.Errorf("%w: it is of kind %.40q and schema %d, but this binary reads %q of schema %d", ErrUnreadable, f.Kind, f.Schema, Kind, Schema)
	}
	return f, nil
}

// CheckPaths checks that the records are in order, and that the checkpoint's tree includes them.
func (f *File) CheckPaths(c checkpoint.Checkpoint) error {
	var previous uint64
	for _, r := range f.Records {
		if r.ShardSeq <= previous || r.ShardSeq > uint64(c.Size) {
			return fmt.Errorf("record %d is out of order, or beyond the checkpoint", r.ShardSeq)
		}
		if !r.includedIn(c) {
			return fmt.Errorf("record %d is not in the tree that the checkpoint signs", r.ShardSeq)
		}
		previous = r.ShardSeq
	}
	return nil
}

func (r *Record) includedIn(c checkpoint.Checkpoint) bool {
	path, ok := checkpoint.Hashes(r.Path)
	if !ok || len(r.Salt) != len(wallet.Hash{}) {
		return false
	}
	leaf := wallet.Leaf(leafVersion, r.Epoch, r.ShardSeq, wallet.Commitment(wallet.Hash(r.Salt), r.Input, r.Result))
	return tlog.CheckRecord(path, c.Size, c.Root, int64(r.ShardSeq)-1, tlog.Hash(leaf)) == nil
}
