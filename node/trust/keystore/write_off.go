package keystore

import (
	"bytes"
	"slices"

	"github.com/edgereel/edgereel/storage/journal"
)

// WriteOff records that journal segments are permanently lost. See [journal.WriteOff].
type WriteOff struct {
	Shard   uint32 `json:"shard"`
	FromSeq uint64 `json:"from_seq"`
	ToSeq   uint64 `json:"to_seq"`
	Digest  []byte `json:"digest"`
}

// WriteOffsOf returns the write-offs of one shard.
func (r *Record) WriteOffsOf(shard uint32) (found []journal.WriteOff) {
	for _, w := range r.WriteOffs {
		if w.Shard == shard {
			one := journal.WriteOff{Range: journal.Range{First: w.FromSeq, Last: w.ToSeq}}
			copy(one.Digest[:], w.Digest)
			found = append(found, one)
		}
	}
	return found
}

// Placeholder records that a shard's Merkle tree has placeholders for written-off segments whose
// roots no voter knew (PROTOCOL 51). Chain is the chain hash after them.
type Placeholder struct {
	Shard   uint32 `json:"shard"`
	FromSeq uint64 `json:"from_seq"`
	ToSeq   uint64 `json:"to_seq"`
	Chain   []byte `json:"chain"`
}

// HasPlaceholder reports whether the record has p.
func (r *Record) HasPlaceholder(p Placeholder) bool {
	return slices.ContainsFunc(r.Placeholders, func(have Placeholder) bool {
		return have.Shard == p.Shard && have.FromSeq == p.FromSeq && have.ToSeq == p.ToSeq && bytes.Equal(have.Chain, p.Chain)
	})
}
