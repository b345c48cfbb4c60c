package wallet

import (
	"errors"
	"fmt"
	"slices"
)

// MaxEntryOps is the maximum number of operations in one entry.
const MaxEntryOps = 4096

// ErrUnsupported means that an entry or operation was written by a newer build. The
// replica must stop, because it would diverge if it skipped the entry.
var ErrUnsupported = errors.New("entry needs a newer version of Edgereel")

// Entry is the payload of one Raft log entry.
type Entry struct {
	Version uint8
	// Proposer is the node that wrote the entry.
	Proposer string
	// StampMS is the proposer's wall clock. SinceAnchorMS is the monotonic time since
	// that node last proposed a Clock operation, and limits how far StampMS can
	// advance shard time.
	StampMS       int64
	SinceAnchorMS int64
	// Salt is random for each entry. The salt of each operation is derived from it.
	Salt Hash
	Ops  []Op
}

// Encode returns the canonical encoding of the entry.
func (e *Entry) Encode() []byte {
	w := &writer{b: make([]byte, 0, 128+256*len(e.Ops))}
	h := Header{Version: e.Version, Proposer: e.Proposer, StampMS: e.StampMS, SinceAnchorMS: e.SinceAnchorMS, Salt: e.Salt}
	h.encode(w)
	w.uint(uint64(len(e.Ops)))
	for _, op := range e.Ops {
		w.bytes(EncodeOp(op))
	}
	return w.b
}

// DecodeEntry decodes an entry. It returns ErrUnsupported if the entry has a newer
// version than this build supports.
func DecodeEntry(b []byte) (*Entry, error) {
	var r entryReader
	e, _, err := r.entry(b)
	return e, err
}

// entryReader decodes entries.
type entryReader struct {
	// If alias is set, decoded byte slices point into the entry, and spare, ops and
	// inputs are reused. Operations are then valid only until the next entry is
	// decoded.
	alias   bool
	strings stringCache
	spare   spareOps
	ops     []Op
	inputs  [][]byte
}

// spareOps pools the most frequent kinds of operations, so that decoding them does not
// allocate.
type spareOps struct {
	deposits  spares[Deposit]
	withdraws spares[Withdraw]
	reverses  spares[Reverse]
	plays     spares[Play]
}

type spares[T any] struct {
	all  []*T
	used int
}

func (s *spares[T]) next() *T {
	if s.used == len(s.all) {
		s.all = append(s.all, new(T))
	}
	s.used++
	return s.all[s.used-1]
}

// op returns an operation of kind k to decode into, from the pool if possible. The
// decode method of a pooled kind must overwrite every field.
func (s *spareOps) op(k Kind) Op {
	switch {
	case s == nil:
	case k == KindDeposit:
		return s.deposits.next()
	case k == KindWithdraw:
		return s.withdraws.next()
	case k == KindReverse:
		return s.reverses.next()
	case k == KindPlay:
		return s.plays.next()
	}
	return kinds[k].goType.new()
}

// entry decodes an entry. It also returns the encoded bytes of each operation.
func (er *entryReader) entry(b []byte) (*Entry, [][]byte, error) {
	r := &reader{b: b, strings: &er.strings}
	e := &Entry{Version: r.byte()}
	if r.err == nil && e.Version == 0 {
		return nil, nil, fmt.Errorf("decode entry of version 0: %w", errNonCanonical)
	}
	if r.err == nil && e.Version > Version {
		return nil, nil, fmt.Errorf("decode entry of version %d: %w", e.Version, ErrUnsupported)
	}
	e.Proposer, e.StampMS, e.SinceAnchorMS, e.Salt = r.string(), r.int(), r.int(), r.hash()
	n := r.count()
	if n > MaxEntryOps {
		return nil, nil, fmt.Errorf("decode entry: %d operations are over the limit of %d", n, MaxEntryOps)
	}
	body := &reader{strings: &er.strings, alias: er.alias}
	var inputs [][]byte
	var whole string
	if er.alias {
		er.spare.deposits.used, er.spare.withdraws.used = 0, 0
		er.spare.reverses.used, er.spare.plays.used = 0, 0
		body.spare = &er.spare
		e.Ops, inputs = er.ops[:0], er.inputs[:0]
	}
	e.Ops, inputs = slices.Grow(e.Ops, n), slices.Grow(inputs, n)
	for i := range n {
		input := r.limited()
		body.b, body.err = input, nil
		if er.alias && whole == "" && len(input) > 0 && Kind(input[0]) != KindPlay {
			whole = string(b) // steps have no unique strings, so most entries need no copy
		}
		if whole != "" {
			body.whole = whole[:len(whole)-len(r.b)]
		}
		op, err := decodeOp(body)
		if r.err == nil && err != nil {
			return nil, nil, fmt.Errorf("decode operation %d: %w", i, err)
		}
		e.Ops, inputs = append(e.Ops, op), append(inputs, input)
	}
	if er.alias {
		er.ops, er.inputs = e.Ops, inputs
	}
	if n == 0 {
		e.Ops = nil
	}
	if err := r.done(); err != nil {
		return nil, nil, fmt.Errorf("decode entry: %w", err)
	}
	return e, inputs, nil
}

// EncodeOp returns the canonical encoding of an operation, which is its kind followed
// by its fields.
func EncodeOp(op Op) []byte {
	w := &writer{b: make([]byte, 0, 256)}
	w.byte(byte(op.Kind()))
	op.encode(w)
	return w.b
}

// DecodeOp decodes one operation. It returns ErrUnsupported if the kind is unknown.
func DecodeOp(b []byte) (Op, error) { return decodeOp(&reader{b: b}) }

func decodeOp(r *reader) (Op, error) {
	kind := Kind(r.byte())
	if r.err != nil {
		return nil, r.err
	}
	if !kind.known() {
		return nil, fmt.Errorf("unknown operation %s: %w", kind, ErrUnsupported)
	}
	op := r.spare.op(kind)
	op.decode(r)
	if err := r.done(); err != nil {
		return nil, fmt.Errorf("decode %s: %w", kind, err)
	}
	return op, nil
}
