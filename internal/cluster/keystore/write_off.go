package keystore

import "github.com/edgereel/edgereel/storage"

// WriteOff records that journal segments are permanently lost. See [storage.WriteOff].
type WriteOff struct {
	Shard   uint32 `json:"shard"`
	FromSeq uint64 `json:"from_seq"`
	ToSeq   uint64 `json:"to_seq"`
	Digest  []byte `json:"digest"`
}

// WriteOffsOf returns the write-offs of one shard.
func (r *Record) WriteOffsOf(shard uint32) (found []storage.WriteOff) {
	for _, w := range r.WriteOffs {
		if w.Shard == shard {
			one := storage.WriteOff{Range: storage.Range{First: w.FromSeq, Last: w.ToSeq}}
			copy(one.Digest[:], w.Digest)
			found = append(found, one)
		}
	}
	return found
}
