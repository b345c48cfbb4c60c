package wallet

import "slices"

// EraseReasons deletes the reasons of a player's blocks, and keeps the blocks themselves. Like any
// change to them, it is numbered by the first directory shard, and the others get a copy
// (PROTOCOL 40). It needs two approvers and version 7. Without a reason it changes nothing.
type EraseReasons struct {
	Meta
	// Lookup is the digest under which the blocks are stored. It never reaches the journal.
	Lookup Hash
	// Approver is the second approver. ApproverVerified is true if a personal token names them.
	Approver         string
	ApproverVerified bool
}

// Kind implements Op.
func (*EraseReasons) Kind() Kind { return KindEraseReasons }

func (o *EraseReasons) encode(w *writer) {
	o.Meta.encode(w)
	w.hash(o.Lookup)
	w.string(o.Approver)
	w.bool(o.ApproverVerified)
}

func (o *EraseReasons) decode(r *reader) {
	o.Meta.decode(r)
	o.Lookup, o.Approver, o.ApproverVerified = r.hash(), r.string(), r.bool()
}

func (o *EraseReasons) redacted() Op {
	c := *o
	c.Lookup = Hash{}
	return &c
}

func (o *EraseReasons) apply(s *Shard) (*Result, error) {
	if err := s.checkErasers(o.Meta, o.Approver, o.ApproverVerified); err != nil {
		return nil, err
	}
	b, err := s.personBlock(o.Lookup)
	if err != nil {
		return nil, err
	}
	if b == nil || b.legacy == 0 && !slices.ContainsFunc(b.records, func(r BlockRecord) bool { return r.Reason != "" }) {
		return s.unchanged(o, &Result{}), nil
	}
	// A legacy block becomes a record, because its reason would be read from the journal.
	b.legacy, b.records = 0, b.all(BlockOrigin{})
	for i := range b.records {
		b.records[i].Reason = ""
	}
	b.seq = s.seq + 1
	b.number = max(OrderNumber(s.epoch, b.seq), b.number+1)
	s.keepPersonBlock(o.Lookup, b)
	return &Result{}, nil
}
