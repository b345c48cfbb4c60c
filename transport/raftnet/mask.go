package raftnet

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"slices"

	"github.com/hashicorp/raft"
)

// A compressed request is shorter if a secret in it equals something that was sent before, such
// as a guess, and encryption does not hide lengths. So secrets are first made to look random.

// maskedAppend is a request with masked secrets. Their positions follow the request on the wire,
// so that the receiver need not understand the entries.
type maskedAppend struct {
	raft.AppendEntriesRequest
	secrets [][][2]int // for each entry
}

// maskSecrets leaves q and its entries unchanged.
func maskSecrets(q *raft.AppendEntriesRequest, find func(command []byte) [][2]int) *maskedAppend {
	m := &maskedAppend{*q, make([][][2]int, len(q.Entries))}
	m.Entries = slices.Clone(q.Entries)
	for i, entry := range q.Entries {
		if entry.Type != raft.LogCommand {
			continue
		}
		if m.secrets[i] = find(entry.Data); len(m.secrets[i]) > 0 {
			m.Entries[i] = new(*entry)
			m.Entries[i].Data = slices.Clone(entry.Data)
			toggleMask(m.Entries[i].Data, m.secrets[i])
		}
	}
	return m
}

// toggleMask applies or removes the mask, whose key comes from the bytes before the first secret.
func toggleMask(data []byte, secrets [][2]int) {
	if len(secrets) == 0 {
		return
	}
	key := sha256.Sum256(data[:secrets[0][0]])
	block, _ := aes.NewCipher(key[:aes.BlockSize]) // the size is valid
	mask := cipher.NewCTR(block, key[aes.BlockSize:])
	for _, s := range secrets {
		mask.XORKeyStream(data[s[0]:s[1]], data[s[0]:s[1]])
	}
}

// maskedAppend writes each secret as its distance from the previous one, and its length.
func (m *message) maskedAppend(q *maskedAppend) {
	m.append(&q.AppendEntriesRequest)
	for _, secrets := range q.secrets {
		m.uint(uint64(len(secrets)))
		end := 0
		for _, s := range secrets {
			m.uint(uint64(s[0] - end))
			m.uint(uint64(s[1] - s[0]))
			end = s[1]
		}
	}
}

// unmaskedAppend reads a maskedAppend, and removes its masks in place.
func (r *body) unmaskedAppend() *raft.AppendEntriesRequest {
	q := r.append()
	for _, entry := range q.Entries {
		var secrets [][2]int
		end := 0
		for range r.uint() {
			gap, size, left := r.uint(), r.uint(), uint64(len(entry.Data)-end)
			if r.err != nil || gap > left || size > left-gap {
				r.fail(errShort)
				return q
			}
			end += int(gap + size)
			secrets = append(secrets, [2]int{end - int(size), end})
		}
		toggleMask(entry.Data, secrets)
	}
	return q
}
