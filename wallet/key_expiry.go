package wallet

// expireKeys expires up to expiredAtOnce old idempotency keys for each key that the
// last operation added. An expired key loses its record but keeps its digest, in
// memory and later in a key file, so that its request is never executed again.
//
// It runs between operations, never during one. A record that an operation has looked
// up therefore stays valid until the operation has been added to the hash chain
// (PROTOCOL 30).
//
// Since version 11, a key keeps its record, and cashOf judges it by its time.
func (s *Shard) expireKeys() {
	for range s.keysAdded * expiredAtOnce {
		if s.version >= versionKeyRecords || !s.expireOldest() {
			break
		}
	}
	s.keysAdded = 0
}

// expireOldest expires the oldest unexpired idempotency key if its retention period
// has passed, and reports whether it did. An unexpired key always exists, because the
// last operation has just added a key, which is too new to expire.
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
		s.cashSinceMS = mustUnpackCash(s.cashKeys.value(s.cashKeys.live)).timeMS
	}
	if s.age(s.cashSinceMS) <= cashRetentionMS {
		return false
	}
	s.cashKeys.expire()
	s.cashSinceMS = 0
	return true
}
