package wallet

import "fmt"

// claimed gives what a person was given, nil where there is nothing.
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
		return nil, refuse(CodeInvalid, "the lookup begins as that of another person")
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

// storeClaim keeps what nobody else does; who claimed and why is journaled.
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
	r := &reader{b: b}
	copy(o.Lookup[:], key[:])
	copy(o.Lookup[16:], r.take(16))
	o.Wallet, o.Operator, o.Currency = r.id(), r.name(list), r.name(list)
	o.Identity, o.WrappedKey = r.bytes(), r.bytes()
	return r.done()
}
