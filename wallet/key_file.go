package wallet

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"iter"
	"slices"
)

const (
	// versionKeyFiles is the first version in which expired idempotency keys can leave the state.
	versionKeyFiles = 7
	// versionKeyRecords is the first version in which keys of any age can leave it, with their
	// records. Whether a key has expired then depends only on the time in its record.
	versionKeyRecords = 11
)

// MaxKeyFileKeys is the largest number of keys in a key file.
const MaxKeyFileKeys = 1 << 16

// A key file has one of two formats. After keyFileMagic, expired keys follow in ascending order.
// After recordFileMagic, keys follow in the order of their use, each with a length byte and its record.
const (
	keyFileMagic    = "ERKEYS\x00\x01"
	recordFileMagic = "ERKEYS\x00\x02"
)

// KeyFile names an immutable file of idempotency keys.
type KeyFile struct {
	Keys uint32
	// Digest is the SHA-256 of the file.
	Digest Hash
}

// KeyRecord is an idempotency key, and what the shard has stored about the request that used it.
type KeyRecord struct {
	Key ID
	// Record is empty if the key had expired before ledger version 11.
	Record []byte
}

// EncodeKeyFile sorts expired keys, and returns their file and its content.
func EncodeKeyFile(keys []ID) (KeyFile, []byte) {
	content := encodeExpiredKeys(keys)
	return KeyFile{Keys: uint32(len(keys)), Digest: sha256.Sum256(content)}, content
}

func encodeExpiredKeys(keys []ID) []byte {
	slices.SortFunc(keys, func(a, b ID) int { return a.compare(&b) })
	content := append(make([]byte, 0, len(keyFileMagic)+len(keys)*len(ID{})), keyFileMagic...)
	for i := range keys {
		content = append(content, keys[i][:]...)
	}
	return content
}

func appendKeyRecord(content []byte, key *ID, record []byte) []byte {
	return append(append(append(content, key[:]...), byte(len(record))), record...)
}

// Check returns an error if content is not that file.
func (f KeyFile) Check(content []byte) error {
	var keys uint32
	for range KeyRecords(content) {
		keys++
	}
	if keys != f.Keys || sha256.Sum256(content) != f.Digest {
		return fmt.Errorf("key file %s does not match its digest", f.Digest)
	}
	return nil
}

// Decode returns the file's keys in ascending order, or an error if content is not that file.
func (f KeyFile) Decode(content []byte) ([]ID, error) {
	if err := f.Check(content); err != nil {
		return nil, err
	}
	keys := make([]ID, 0, f.Keys)
	for _, r := range KeyRecords(content) {
		keys = append(keys, r.Key)
	}
	slices.SortFunc(keys, func(a, b ID) int { return a.compare(&b) })
	return keys, nil
}

// KeyRecords iterates over the keys in the content of a key file, with the offset of each one's
// record. The records alias content. It ends early if content is no key file.
func KeyRecords(content []byte) iter.Seq2[int, KeyRecord] {
	return func(yield func(int, KeyRecord) bool) {
		hasRecords := bytes.HasPrefix(content, []byte(recordFileMagic))
		if !hasRecords && !bytes.HasPrefix(content, []byte(keyFileMagic)) {
			return
		}
		for r := (reader{b: content[len(keyFileMagic):]}); r.more(); {
			item := KeyRecord{Key: r.id()}
			if hasRecords {
				item.Record = r.take(uint64(r.byte()))
			}
			if r.err != nil || !yield(len(content)-len(r.b)-len(item.Record), item) {
				return
			}
		}
	}
}

func (f *KeyFile) encode(w *writer) { w.uint(uint64(f.Keys)); w.hash(f.Digest) }

func (f *KeyFile) decode(r *reader) { f.Keys, f.Digest = r.uint32(), r.hash() }
