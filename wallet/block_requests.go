package wallet

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
)

// keptBlockRequests bounds BlockRequests.
const keptBlockRequests = 64

// BlockRequests identifies the latest blocks and unblocks that led to a player's blocks, oldest
// first. It is part of every copy of those blocks. Whichever copy survives a disaster thus
// recognises a repetition, although the idempotency key is lost (PROTOCOL 63).
type BlockRequests []uint64

// With returns the list followed by those of the later requests that it lacks.
func (list BlockRequests) With(later ...uint64) BlockRequests {
	all := slices.Clone(list)
	for _, request := range later {
		if !slices.Contains(all, request) {
			all = append(all, request)
		}
	}
	return all[max(len(all)-keptBlockRequests, 0):]
}

// Request returns the element of BlockRequests for the operation.
func (o *Block) Request() uint64 {
	digest := o.digest()
	sum := sha256.Sum256(appendString(digest[:], o.Key))
	return binary.BigEndian.Uint64(sum[:])
}

// FitVersion drops Requests if a shard at that version cannot store them. The shards activate a
// version at different moments, and that must not delay a block.
func (o *Block) FitVersion(version uint8) {
	if version < versionReplay {
		o.Requests = nil
	}
}

// includes reports whether the state results from the request that o repeats.
func (b *block) includes(o *Block) bool {
	return b != nil && o.Copy == nil && slices.Contains(b.requests, o.Request()) && !mutantForgottenUnblock
}

func (list BlockRequests) encode(w *writer) { encodeEach(w, list, (*writer).uint) }

func (r *reader) blockRequests() BlockRequests {
	list := decodeEach(r, (*reader).uint)
	r.set(len(list) != 0 && len(list) <= keptBlockRequests)
	return list
}
