package wallet

import (
	"errors"
	"fmt"
	"io"
	"maps"
)

// ErrReleased is returned if a Frozen is read after Release.
var ErrReleased = errors.New("frozen state was released")

// Frozen is an immutable, point-in-time view of a shard. It belongs to one goroutine,
// which need not be the shard's owner. The shard copies shared memory before it writes
// to it, so retaining a Frozen costs as much memory as has changed since the freeze.
type Frozen struct {
	head       Head
	clockMS    int64
	setBackMS  int64
	byTokenSeq uint64
	// start is the encoded beginning of the snapshot: the header and the small
	// sections that precede the large, streamed collections.
	start []byte
	// whole is true if the start field holds the complete snapshot, as it does in
	// ledger versions 1 and 2.
	whole bool
	// sums and sumsErr hold the result of Shard.Sums. They are set only in ledger
	// versions 1 and 2.
	sums    []Sum
	sumsErr error

	house     map[houseAccount]int64
	names     []string
	wallets   tree
	persons   tree
	cashKeys  keyLog
	undone    tree
	unlinked  tree
	inRound   tree
	operators map[string]*Operator
	jackpots  JackpotReport
	// keyFiles and keyOrigins are set since ledger version 11.
	keyFiles   []KeyFile
	keyOrigins []keyOrigin
	// claimCopies is empty before ledger version 12.
	claimCopies tree

	released bool
}

// Freeze returns an immutable view of the shard's current state. It must be called by
// the goroutine that owns the shard. From ledger version 3 on, its cost does not
// depend on the number of wallets.
func (s *Shard) Freeze() *Frozen {
	f := s.image()
	if f.whole {
		f.sums, f.sumsErr = s.Sums()
		return f
	}
	f.house, f.inRound, f.operators = s.house(), s.inRound, maps.Clone(s.operators)
	f.jackpots = s.JackpotReport()
	s.generations.frozen = s.generations.now
	s.generations.now++
	return f
}

// image is like Freeze, but the view is valid only until the next entry is applied.
func (s *Shard) image() *Frozen {
	f := &Frozen{head: s.Head(), clockMS: s.ClockMS(), setBackMS: s.setBackMS, byTokenSeq: s.byTokenSeq}
	if s.version < versionPacked {
		f.start, f.whole = s.oldSnapshot(), true
		return f
	}
	f.start, f.undone, f.unlinked, f.claimCopies = s.snapshotStart(), s.undone, s.unlinked, s.claimCopies
	f.names, f.wallets, f.persons, f.cashKeys = s.names.list, s.wallets, s.persons, s.cashKeys.frozen()
	if s.version >= versionKeyRecords {
		f.keyFiles, f.keyOrigins = s.keyFiles, s.keyOrigins
	}
	return f
}

// Head returns the shard's head at the time of the freeze.
func (f *Frozen) Head() Head { return f.head }

// WriteTo streams the snapshot; [RestoreFrom] reads it.
func (f *Frozen) WriteTo(w io.Writer) (int64, error) {
	if f.released {
		return 0, fmt.Errorf("write snapshot: %w", ErrReleased)
	}
	out := &blockWriter{out: w}
	if err := f.write(out); err != nil {
		return out.written, fmt.Errorf("write snapshot: %w", err)
	}
	return out.written, nil
}

// Sums returns the result that [Shard.Sums] had at the time of the freeze.
func (f *Frozen) Sums() ([]Sum, error) {
	if f.released {
		return nil, fmt.Errorf("sum up: %w", ErrReleased)
	}
	if f.whole {
		return f.sums, f.sumsErr
	}
	totals := totals{}
	if err := totals.addPacked(&f.wallets, f.names); err != nil {
		return nil, err
	}
	totals.addHouse(f.house)
	return totals.sums()
}

// Release frees the view's memory. Only Head may be used afterwards.
func (f *Frozen) Release() { *f = Frozen{head: f.head, released: true} }
