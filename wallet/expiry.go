package wallet

import "fmt"

// expireKeys expires up to expiredAtOnce old keys for each key that the last operation added.
// Only the digest of an expired key is kept, so that it is never executed again.
//
// It runs between operations, never during one. A record that an operation has looked up
// therefore stays valid until the operation is sealed (PROTOCOL 30).
func (s *Shard) expireKeys() {
	for range s.keysAdded * expiredAtOnce {
		if !s.expireOldest() {
			break
		}
	}
	s.keysAdded = 0
}

// expireOldest expires the oldest live key if its retention has passed, and reports whether
// it did. There is always a live key, because the one just added is not due.
func (s *Shard) expireOldest() bool {
	if s.version < versionPacked {
		oldest := s.cashOrder[0]
		if s.nowMS-s.cash[oldest].timeMS <= cashRetentionMS {
			return false
		}
		s.cashOrder = s.cashOrder[1:]
		delete(s.cash, oldest)
		s.expired[keyDigest(oldest)] = struct{}{}
		return true
	}
	if s.cashSinceMS == 0 {
		var oldest cashRecord
		if err := oldest.unpack(s.cashKeys.value(s.cashKeys.live)); err != nil {
			panic(fmt.Sprintf("oldest cash key: %v", err))
		}
		s.cashSinceMS = oldest.timeMS
	}
	if s.age(s.cashSinceMS) <= cashRetentionMS {
		return false
	}
	s.cashKeys.expire()
	s.cashSinceMS = 0
	return true
}
