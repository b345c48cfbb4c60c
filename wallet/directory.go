package wallet

import "fmt"

// claimed returns the entry for a lookup digest in the player directory, or nil if
// there is none.
func (s *Shard) claimed(lookup Hash) (*Claim, error) {
	if s.version < versionPacked {
		return s.directory[lookup], nil
	}
	b := s.persons.get(ID(lookup[:16]))
	if b == nil {
		return nil, nil
	}
	c := &Claim{}
	if err := c.unpack(ID(lookup[:16]), b, s.names.list); err != nil {
		panic(fmt.Sprintf("directory: %v", err))
	}
	if c.Lookup != lookup {
		return nil, refuse(CodeInvalid, "the lookup digest has the same prefix as another player's")
	}
	return c, nil
}

func (s *Shard) keepClaim(o *Claim) {
	if s.version < versionPacked {
		held := *o
		s.directory[o.Lookup] = &held
		return
	}
	s.storeClaim(o)
}

func (s *Shard) dropClaim(lookup Hash) {
	if s.version < versionPacked {
		delete(s.directory, lookup)
		return
	}
	s.persons.drop(ID(lookup[:16]))
}

// storeClaim packs a claim into the player directory. It omits the actor and the
// reason, which are in the journal.
func (s *Shard) storeClaim(o *Claim) {
	w := &s.pack
	w.b = w.b[:0]
	w.b = append(w.b, o.Lookup[16:]...)
	w.id(o.Wallet)
	w.uint(s.names.number(o.Operator))
	w.uint(s.names.number(o.Currency))
	w.bytes(o.Identity)
	w.bytes(o.WrappedKey)
	s.persons.put(ID(o.Lookup[:16]), w.b)
}

func (o *Claim) unpack(key ID, b []byte, list []string) error {
	return o.unpackFrom(&reader{b: b}, key, list)
}

// checkClaim validates a packed directory entry without copying from it.
func checkClaim(key ID, b []byte, list []string) error {
	return new(Claim).unpackFrom(&reader{b: b, alias: true}, key, list)
}

func (o *Claim) unpackFrom(r *reader, key ID, list []string) error {
	copy(o.Lookup[:], key[:])
	copy(o.Lookup[16:], r.take(16))
	o.Wallet, o.Operator, o.Currency = r.id(), r.name(list), r.name(list)
	o.Identity, o.WrappedKey = r.bytes(), r.bytes()
	return r.done()
}
