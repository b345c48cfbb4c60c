package wallet

// Quarantine disables a module as an [Incident] does. It copies a quarantine to an added or
// restored shard, and requires version 7.
type Quarantine struct {
	Meta
	Digest Hash
}

// Kind implements Op.
func (*Quarantine) Kind() Kind { return KindQuarantine }

func (o *Quarantine) encode(w *writer) { o.Meta.encode(w); w.hash(o.Digest) }

func (o *Quarantine) decode(r *reader) { o.Meta.decode(r); o.Digest = r.hash() }

func (o *Quarantine) apply(s *Shard) (*Result, error) {
	if o.Digest.IsZero() {
		return nil, refuse(CodeInvalid, "a quarantine needs the digest of a module")
	}
	s.quarantined[o.Digest] = struct{}{}
	return &Result{Digest: o.Digest}, nil
}
