package wallet

import (
	"errors"
	"fmt"
	"slices"
)

// Version is the newest behaviour this build knows. Entries carry the version
// they were written for; a shard follows the version last activated.
//
// Version 2 adds the operation Release, canary builds, and tallies of what the
// rounds of a build came to. Version 3 packs the state and keeps of a decided key
// the sequence of its result instead of the result; it adds the operation NewEpoch.
// Version 4 writes results without their empty fields, and snapshots with cash keys
// in order of time. Version 5 keeps beside a wallet what only few of them have.
const Version uint8 = 5

// versionReleases is the first one with releases and tallies.
const versionReleases = 2

// versionPacked is the first one with a packed state and recalls.
const versionPacked = 3

// versionBrief is the first one with brief results.
const versionBrief = 4

// versionFair is the first one in which a seed is committed before the player's is known,
// and persons can end a round that its player left. It also adds blocked players, debts,
// and stake limits by currency.
const versionFair = 5

// VersionOf is the version that must be active before an operation may be put
// into an entry: a build that does not know its kind, or a part of it, stops there.
func VersionOf(op Op) uint8 {
	since, later := uint8(1), false
	switch o := op.(type) {
	case *CommitSeed, *Block:
		since = versionFair
	case *NewEpoch:
		since = versionPacked
	case *Release:
		since, later = versionReleases, len(o.StakeLimits) != 0
	case *Catalogue:
		later = len(o.StakeLimits) != 0
	case *Resolve:
		later = o.Resolution == Freeze
	case *Claim:
		later = !o.Person.IsZero()
	case *Play:
		later = o.Meter != 0 || o.Fuel != 0 || o.Person != ""
	case *Incident:
		later = o.Meter != 0 || o.Fuel != 0 || o.Person != ""
	}
	if later {
		return versionFair
	}
	return since
}

// MaxEntryOps bounds the operations of one entry.
const MaxEntryOps = 4096

// ErrUnsupported means that an entry or operation is from a newer build. The
// replica must stop: skipping it would diverge.
var ErrUnsupported = errors.New("entry needs a newer version of Edgereel")

// Entry is what one Raft log entry carries.
type Entry struct {
	Version uint8
	// Proposer is the node that wrote the entry.
	Proposer string
	// StampMS is the proposer's wall clock, SinceAnchorMS its monotonic time
	// since it proposed the last Clock operation; the second bounds the first.
	StampMS       int64
	SinceAnchorMS int64
	// Salt is fresh randomness; the leaves' salts derive from it.
	Salt Hash
	Ops  []Op
}

// Encode gives the canonical bytes of an entry.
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

// DecodeEntry reads an entry. A newer version gives ErrUnsupported.
func DecodeEntry(b []byte) (*Entry, error) {
	var r entryReader
	e, _, err := r.entry(b)
	return e, err
}

// entryReader decodes entries.
type entryReader struct {
	// alias lets byte strings share the entry's memory, and the next entry take
	// the memory of its operations; ops and inputs are the lists of the last one.
	alias   bool
	strings stringCache
	spare   spareOps
	ops     []Op
	inputs  [][]byte
}

// spareOps are operations that were applied, to be filled again: those of the
// kinds that come by the thousand.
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

// op gives an operation to be decoded: one of the spare ones, whose decode sets
// every field, or without any a new one.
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
	return newOp(k)
}

// entry reads an entry, and gives the bytes of each operation beside it.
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
		whole = string(r.b)
	}
	e.Ops, inputs = slices.Grow(e.Ops, n), slices.Grow(inputs, n)
	for i := range n {
		input := r.limited()
		body.b, body.err = input, nil
		if er.alias {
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

// EncodeOp gives the canonical bytes of one operation: its kind and its body.
func EncodeOp(op Op) []byte {
	w := &writer{b: make([]byte, 0, 256)}
	w.byte(byte(op.Kind()))
	op.encode(w)
	return w.b
}

// DecodeOp reads one operation. An unknown kind gives ErrUnsupported.
func DecodeOp(b []byte) (Op, error) { return decodeOp(&reader{b: b}) }

func decodeOp(r *reader) (Op, error) {
	kind := Kind(r.byte())
	if r.err != nil {
		return nil, r.err
	}
	op := r.spare.op(kind)
	if op == nil {
		return nil, fmt.Errorf("unknown operation %s: %w", kind, ErrUnsupported)
	}
	op.decode(r)
	if err := r.done(); err != nil {
		return nil, fmt.Errorf("decode %s: %w", kind, err)
	}
	return op, nil
}

// journalInput gives the bytes of an operation that the chain and the journal
// keep: all of it but what must be destroyable to erase a person.
func journalInput(op Op) []byte {
	switch o := op.(type) {
	case *Claim:
		c := *o
		c.Lookup, c.Person, c.WrappedKey = Hash{}, Hash{}, nil
		return EncodeOp(&c)
	case *Block:
		c := *o
		c.Lookup = Hash{}
		return EncodeOp(&c)
	case *Erase:
		c := *o
		c.Lookup = Hash{}
		return EncodeOp(&c)
	}
	return EncodeOp(op)
}
