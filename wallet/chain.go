package wallet

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"hash"
)

// CheckpointEvery is the number of operations between checkpoints. A shard keeps the
// chain hash at recent checkpoints, so that replicas can be compared at a common
// sequence.
const CheckpointEvery = 4096

// Prefix bytes for domain separation of hashes.
const (
	domainLeaf       = 0x00
	domainChain      = 0x01
	domainCommitment = 0x02
	domainOrigin     = 0x03
	domainRequest    = 0x04
	domainState      = 0x06
	domainCanary     = 0x07
)

// Origin returns the chain hash before sequence 1. It covers the cluster, shard and
// epoch, so that a restored cluster starts a new chain instead of continuing the old
// one.
func Origin(cluster string, shard, epoch uint32) Hash {
	b := []byte{domainOrigin}
	b = binary.BigEndian.AppendUint32(b, shard)
	b = binary.BigEndian.AppendUint32(b, epoch)
	return sha256.Sum256(append(b, cluster...))
}

// LeafSalt derives the salt of one operation from the salt of its entry.
func LeafSalt(entrySalt Hash, position int) Hash {
	s := newSalter(entrySalt)
	return s.leaf(position)
}

// salter derives the salts of one entry's operations.
type salter struct {
	mac hash.Hash
	// b is scratch space for the HMAC's input and output.
	b [sha256.Size]byte
}

func newSalter(entrySalt Hash) salter { return salter{mac: hmac.New(sha256.New, entrySalt[:])} }

func (s *salter) leaf(position int) (salt Hash) {
	s.mac.Reset()
	binary.BigEndian.PutUint32(s.b[:], uint32(position))
	s.mac.Write(s.b[:4])
	copy(salt[:], s.mac.Sum(s.b[:0]))
	return salt
}

// Commitment returns the salted hash of an operation's input and result. Amounts
// cannot be guessed from it without the salt, and the chain still verifies after the
// content has been erased.
func Commitment(salt Hash, input, result []byte) Hash {
	const fixed = 1 + sha256.Size + 8
	return sha256.Sum256(appendCommitted(make([]byte, 0, fixed+len(input)+len(result)), salt, input, result))
}

func appendCommitted(b []byte, salt Hash, input, result []byte) []byte {
	b = append(b, domainCommitment)
	b = append(b, salt[:]...)
	b = binary.BigEndian.AppendUint64(b, uint64(len(input)))
	b = append(b, input...)
	return append(b, result...)
}

// Leaf returns the hash that represents one operation in the chain.
func Leaf(version uint8, epoch uint32, seq uint64, commitment Hash) Hash {
	b := append(make([]byte, 0, 64), domainLeaf, version)
	b = binary.BigEndian.AppendUint32(b, epoch)
	b = binary.BigEndian.AppendUint64(b, seq)
	return sha256.Sum256(append(b, commitment[:]...))
}

// ChainHash returns the hash of the chain after leaf is appended to prev.
func ChainHash(prev, leaf Hash) Hash {
	b := append(make([]byte, 0, 65), domainChain)
	b = append(b, prev[:]...)
	return sha256.Sum256(append(b, leaf[:]...))
}

// SeedCommitment returns the commitment to a seed that a player sees before any wager.
// It is SHA-256 over the length-prefixed domain and the seed, the same formula as
// gamelogic.Commitment. The domain separates it from every use of the seed as a key.
func SeedCommitment(seed [32]byte) Hash {
	const domain = "edgereel/seed-commitment/1"
	b := binary.BigEndian.AppendUint32(nil, uint32(len(domain)))
	b = append(b, domain...)
	return sha256.Sum256(append(b, seed[:]...))
}

// StateHash returns the hash of a round's opaque state, or the zero hash if the state
// is empty.
func StateHash(state []byte) Hash {
	if len(state) == 0 {
		return Hash{}
	}
	return sha256.Sum256(append(append(make([]byte, 0, 256), domainState), state...))
}
