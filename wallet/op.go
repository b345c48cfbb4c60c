package wallet

import (
	"bytes"
	"fmt"
)

// Op is one operation of an entry. There is one implementation for each [Kind].
type Op interface {
	Kind() Kind
	meta() Meta
	checkOrigin() error
	encode(w *writer)
	decode(r *reader)
	// apply executes the operation. If it returns a *Refusal, it has changed nothing.
	apply(s *Shard) (*Result, error)
}

// An operation implements those of the following interfaces that it needs.
type (
	// A rememberedOp stores its result once the result has a sequence number and a
	// chain hash, so that a retry can return it.
	rememberedOp interface {
		remember(s *Shard, res *Result)
	}
	// A cashOp has a transaction id, which the leader can look up without proposing.
	cashOp interface {
		decided(s *Shard) (*Result, error)
	}
	// A personalOp has fields that must stay out of the chain and the journal, so that a
	// player can be erased. redacted returns a copy without them.
	personalOp interface {
		redacted() Op
	}
	// An extendedOp gained optional fields after its first version. fieldsVersion returns
	// the ledger version that the fields in use need, or 0 if none is in use.
	extendedOp interface {
		fieldsVersion() uint8
	}
)

// Meta records who requested an operation and why. Every operation embeds it.
type Meta struct {
	// Actor identifies the requester. It is never a player's own id. See [TokenActor].
	Actor string
	// Reason is the justification given by a person or an automatic rule. Only some
	// operations require it.
	Reason string
}

func (m *Meta) encode(w *writer) { w.string(m.Actor); w.string(m.Reason) }

func (m *Meta) decode(r *reader) { m.Actor = r.string(); m.Reason = r.string() }

// checkOrigin checks the lengths of the actor and the reason.
func (m *Meta) checkOrigin() error {
	if len(m.Actor) > maxOriginBytes || len(m.Reason) > maxOriginBytes {
		return refuse(CodeInvalid, "actor and reason may have at most %d bytes each", maxOriginBytes)
	}
	return nil
}

// VersionOf returns the ledger version that must be active before op may be put into an
// entry. A build that does not know the operation, or one of its fields, would stop at it.
func VersionOf(op Op) uint8 {
	since := kinds[op.Kind()].since
	if e, ok := op.(extendedOp); ok {
		return max(since, e.fieldsVersion())
	}
	return since
}

// versionFairIf helps to implement fieldsVersion. The argument says whether an
// operation uses a field that was added in ledger version 5 (versionFair). It returns
// that version if so, and 0 otherwise.
func versionFairIf(used bool) uint8 {
	if used {
		return versionFair
	}
	return 0
}

// ownOp reports whether op has exactly the Go type that the kinds table lists for
// op.Kind(). This excludes types that embed an operation, which could report one kind
// but encode the fields of another.
func ownOp(op Op) bool {
	if checked, ok := op.(*CheckedOp); ok {
		return checked.isValid()
	}
	return op != nil && op.Kind().known() && kinds[op.Kind()].goType.is(op)
}

// CheckOp returns an error if op must be kept out of the log, because applying it
// would stop every replica. That is the case if it exceeds the codec's limits or
// activates a version that this build does not support.
func CheckOp(op Op) error {
	if a, ok := op.(*Activate); ok && a.Version > Version {
		return refuse(CodeUnsupportedVersion, "this build supports ledger versions up to %d", Version)
	}
	b := EncodeOp(op)
	if len(b) > maxBytes {
		return refuse(CodeInvalid, "an operation may have at most %d bytes", maxBytes)
	}
	back, err := DecodeOp(b)
	if err != nil {
		return refuse(CodeInvalid, "the operation cannot be decoded: %v", err)
	}
	if !bytes.Equal(EncodeOp(back), b) {
		return fmt.Errorf("check operation %s: encoding is not canonical", op.Kind())
	}
	return nil
}
