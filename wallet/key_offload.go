package wallet

import (
	"crypto/sha256"
	"slices"
)

// OffloadKeys drops the oldest idempotency keys from the state, which then only names their file.
// The proposer must first store the file on a quorum (PROTOCOL 53). It requires version 7, and
// until version 11 the keys must have expired.
type OffloadKeys struct {
	Meta
	File KeyFile
}

// Kind implements Op.
func (*OffloadKeys) Kind() Kind { return KindOffloadKeys }

func (o *OffloadKeys) encode(w *writer) { o.Meta.encode(w); o.File.encode(w) }

func (o *OffloadKeys) decode(r *reader) { o.Meta.decode(r); o.File.decode(r) }

func (o *OffloadKeys) apply(s *Shard) (*Result, error) {
	if content := s.NextKeyFile(o.File.Keys); content == nil || sha256.Sum256(content) != o.File.Digest {
		return nil, refuse(CodeInvalid, "the file does not hold the %d oldest keys", o.File.Keys)
	}
	origin := s.cashKeys.originOfOldest(uint64(o.File.Keys))
	s.cashKeys.drop(uint64(o.File.Keys))
	s.addKeyFile(o.File, origin)
	return &Result{}, nil
}

func (s *Shard) addKeyFile(f KeyFile, origin keyOrigin) {
	s.keyFiles, s.keyOrigins = append(s.keyFiles, f), append(s.keyOrigins, origin)
	s.offloadedKeys += uint64(f.Keys)
}

// KeysToOffload returns how many keys should go into the next key file, or 0 if it is too early.
// Half a file of keys stays in memory, so that a [KeyCheck] outlasts its request.
func (s *Shard) KeysToOffload(fileKeys uint32) uint32 {
	l, full := &s.cashKeys, uint64(fileKeys)
	expired := l.live - l.first
	switch {
	case s.version >= versionKeyFiles && expired >= full:
		return fileKeys
	case s.version < versionKeyRecords || l.count-l.first < full+full/2:
		return 0
	case expired > 0:
		return uint32(expired)
	}
	return fileKeys
}

// NextKeyFile returns the content of a file with the oldest keys in memory, or nil if that many
// cannot leave it. No operation but OffloadKeys changes the result. Keys that have lost their
// records get files of their own.
func (s *Shard) NextKeyFile(count uint32) []byte {
	l := &s.cashKeys
	if keys := s.OldestExpiredKeys(count); keys != nil {
		return encodeExpiredKeys(keys)
	}
	if s.version < versionKeyRecords || l.live > l.first || count == 0 || count > MaxKeyFileKeys || uint64(count) > l.count-l.first {
		return nil
	}
	content := append(make([]byte, 0, len(recordFileMagic)+int(count)*(len(ID{})+1+valueBytes)), recordFileMagic...)
	for number := l.first; number < l.first+uint64(count); number++ {
		key, record := l.key(number), l.value(number)
		content = appendKeyRecord(content, key, record)
		// Since version 5, a key of its own shows the reversal, so the file need not change with it.
		if record[0]&cashReversed != 0 && s.inMemory(reversalKey(cashKey{packed: *key}).packed) {
			content[len(content)-len(record)] &^= cashReversed
		}
	}
	return content
}

// OldestExpiredKeys returns the oldest keys that have lost their records, or nil if fewer than
// count are in memory or the active version has no key files. From version 11 on, no key loses
// its record.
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
