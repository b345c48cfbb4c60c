package wallet

import (
	"encoding/binary"
	"fmt"
)

// Header is what an entry says besides its operations; see [Entry].
type Header struct {
	Version       uint8
	Proposer      string
	StampMS       int64
	SinceAnchorMS int64
	Salt          Hash
}

func (h *Header) encode(w *writer) {
	w.byte(h.Version)
	w.string(h.Proposer)
	w.int(h.StampMS)
	w.int(h.SinceAnchorMS)
	w.hash(h.Salt)
}

// Draft collects the operations of one entry. Each is checked and encoded once,
// when it is added. The zero value is empty.
type Draft struct {
	n    int
	body writer
	// op holds the operation being added.
	op writer
}

// Add takes in an operation that an entry may hold: it promises what CheckOp
// does. A refused one leaves the draft as it was.
//
// That the bytes can be read back and are canonical needs no proof by decoding:
// the operations of this package write each field in the one form its reader
// takes (FuzzDraft holds that against CheckOp), and no byte string inside can be
// over the limit while the whole is not.
func (d *Draft) Add(op Op) error {
	if d.n >= MaxEntryOps {
		return refuseRetryable(CodeInvalid, "an entry has at most %d operations", MaxEntryOps)
	}
	if !ownOp(op) {
		return fmt.Errorf("check operation: %T is none of this package", op)
	}
	if a, ok := op.(*Activate); ok && a.Version > Version {
		return refuse(CodeUnsupportedVersion, "this build knows versions up to %d", Version)
	}
	d.op.b = d.op.b[:0]
	d.op.byte(byte(op.Kind()))
	op.encode(&d.op)
	if len(d.op.b) > maxBytes {
		return refuse(CodeInvalid, "an operation has at most %d bytes", maxBytes)
	}
	d.body.bytes(d.op.b)
	d.n++
	return nil
}

// Ops is how many operations the draft holds.
func (d *Draft) Ops() int { return d.n }

// Size is how many bytes they take in the entry.
func (d *Draft) Size() int { return len(d.body.b) }

// Encode gives the canonical bytes of the entry. They share nothing with the
// draft, which may go on.
func (d *Draft) Encode(h Header) []byte {
	const fixed = 1 + len(h.Salt) + 4*binary.MaxVarintLen64
	w := &writer{b: make([]byte, 0, fixed+len(h.Proposer)+len(d.body.b))}
	h.encode(w)
	w.uint(uint64(d.n))
	w.b = append(w.b, d.body.b...)
	return w.b
}

// Reset empties the draft and keeps its memory.
func (d *Draft) Reset() { d.n, d.body.b = 0, d.body.b[:0] }
