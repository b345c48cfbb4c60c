package wallet

import "fmt"

// Activate raises the shard's active ledger version.
type Activate struct {
	Meta
	Version uint8
}

// Kind implements Op.
func (*Activate) Kind() Kind { return KindActivate }

func (o *Activate) encode(w *writer) { o.Meta.encode(w); w.byte(o.Version) }

func (o *Activate) decode(r *reader) { o.Meta.decode(r); o.Version = r.byte() }

func (o *Activate) apply(s *Shard) (*Result, error) {
	if o.Version > Version {
		return nil, fmt.Errorf("activate version %d: %w", o.Version, ErrUnsupported)
	}
	if o.Version <= s.version {
		return nil, refuse(CodeInvalid, "version %d is already active", s.version)
	}
	if s.version < versionPacked && o.Version >= versionPacked {
		s.packAll()
	}
	if s.version < versionBrief && o.Version >= versionBrief {
		s.cashKeys.sortExpired()
	}
	s.version = o.Version
	return &Result{}, nil
}
