package wallet

import (
	"encoding/binary"
	"fmt"
)

// Header holds the fields of an [Entry] other than its operations.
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

// Add appends op to the draft. It rejects the same operations as CheckOp, and leaves
// the draft unchanged if it returns an error.
//
// Unlike CheckOp, it does not decode the bytes again. This package's operations always
// encode canonically (FuzzDraft compares the two functions), and no field can exceed
// the size limit unless the whole operation does.
func (d *Draft) Add(op Op) error {
	if d.n >= MaxEntryOps {
		return refuseRetryable(CodeInvalid, "an entry may have at most %d operations", MaxEntryOps)
	}
	if !ownOp(op) {
		return fmt.Errorf("check operation: %T is not an operation of package wallet", op)
	}
	if a, ok := op.(*Activate); ok && a.Version > Version {
		return refuse(CodeUnsupportedVersion, "this build supports ledger versions up to %d", Version)
	}
	d.op.b = d.op.b[:0]
	d.op.byte(byte(op.Kind()))
	op.encode(&d.op)
	if len(d.op.b) > maxBytes {
		return refuse(CodeInvalid, "an operation may have at most %d bytes", maxBytes)
	}
	d.body.bytes(d.op.b)
	d.n++
	return nil
}

// Ops returns the number of operations in the draft.
func (d *Draft) Ops() int { return d.n }

// Size returns the encoded size of the operations in bytes.
func (d *Draft) Size() int { return len(d.body.b) }

// Encode returns the canonical encoding of the entry in a new slice. The draft remains
// usable.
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
