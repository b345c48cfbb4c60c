package wallet

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// versionKeyFiles is the first version in which expired idempotency keys can leave the state.
const versionKeyFiles = 7

// MaxKeyFileKeys is the largest number of keys in a key file.
const MaxKeyFileKeys = 1 << 16

// keyFileMagic begins a key file. The keys follow in ascending order.
const keyFileMagic = "ERKEYS\x00\x01"

// KeyFile names an immutable file of expired idempotency keys.
type KeyFile struct {
	Keys uint32
	// Digest is the SHA-256 of the file.
	Digest Hash
}

// EncodeKeyFile sorts keys, and returns their file and its content.
func EncodeKeyFile(keys []ID) (KeyFile, []byte) {
	slices.SortFunc(keys, func(a, b ID) int { return a.compare(&b) })
	content := append(make([]byte, 0, len(keyFileMagic)+len(keys)*len(ID{})), keyFileMagic...)
	for i := range keys {
		content = append(content, keys[i][:]...)
	}
	return KeyFile{Keys: uint32(len(keys)), Digest: sha256.Sum256(content)}, content
}

// Decode returns the file's keys in ascending order, or an error if content is not that file.
func (f KeyFile) Decode(content []byte) ([]ID, error) {
	if len(content) != len(keyFileMagic)+int(f.Keys)*len(ID{}) || sha256.Sum256(content) != f.Digest {
		return nil, fmt.Errorf("key file %s does not match its digest", f.Digest)
	}
	keys := make([]ID, 0, f.Keys)
	for key := range slices.Chunk(content[len(keyFileMagic):], len(ID{})) {
		keys = append(keys, ID(key))
	}
	return keys, nil
}

func (f *KeyFile) encode(w *writer) { w.uint(uint64(f.Keys)); w.hash(f.Digest) }

func (f *KeyFile) decode(r *reader) { f.Keys, f.Digest = r.uint32(), r.hash() }

// OffloadKeys drops the oldest expired idempotency keys from the state, which then only names
// their file. The proposer must first store the file on a quorum (PROTOCOL 53). It requires version 7.
type OffloadKeys struct {
	Meta
	File KeyFile
}

// Kind implements Op.
func (*OffloadKeys) Kind() Kind { return KindOffloadKeys }

func (o *OffloadKeys) encode(w *writer) { o.Meta.encode(w); o.File.encode(w) }

func (o *OffloadKeys) decode(r *reader) { o.Meta.decode(r); o.File.decode(r) }

func (o *OffloadKeys) apply(s *Shard) (*Result, error) {
	keys := s.OldestExpiredKeys(o.File.Keys)
	if own, _ := EncodeKeyFile(keys); keys == nil || own != o.File {
		return nil, refuse(CodeInvalid, "the file does not hold the %d oldest expired keys", o.File.Keys)
	}
	s.cashKeys.drop(uint64(o.File.Keys))
	s.addKeyFile(o.File)
	return &Result{}, nil
}

func (s *Shard) addKeyFile(f KeyFile) {
	s.keyFiles, s.offloadedKeys = append(s.keyFiles, f), s.offloadedKeys+uint64(f.Keys)
}

// OldestExpiredKeys returns the keys for the next key file, or nil if fewer than count expired
// keys are in memory or the active version has no key files.
func (s *Shard) OldestExpiredKeys(count uint32) (keys []ID) {
	l := &s.cashKeys
	if s.version < versionKeyFiles || count == 0 || count > MaxKeyFileKeys || uint64(count) > l.live-l.first {
		return nil
	}
	keys = make([]ID, count)
	for i := range uint64(count) {
		keys[i] = *l.key(l.first + i)
	}
	return keys
}

// KeyFiles returns the shard's key files, oldest first. The slice never changes, and the caller
// must not change it either.
func (s *Shard) KeyFiles() []KeyFile { return slices.Clip(s.keyFiles) }

// CountKeys returns how many idempotency keys are in memory, and how many are in key files.
func (s *Shard) CountKeys() (inMemory, inFiles uint64) {
	return s.cashKeys.count - s.cashKeys.first + uint64(len(s.cash)+len(s.expired)), s.offloadedKeys
}
