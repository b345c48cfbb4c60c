package audit

import (
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// errUnlinked means that a search needs records from before wallets had links.
var errUnlinked = errors.New("the wallet's records from before ledger version 5 are not linked")

// operation is a decoded journal record.
type operation struct {
	rec journal.Record
	op  wallet.Op
	res *wallet.Result
}

// step returns the request if the operation is a game step, and otherwise nil.
func (o *operation) step() *wallet.PlayRequest {
	switch op := o.op.(type) {
	case *wallet.Play:
		return &op.PlayRequest
	case *wallet.Incident:
		return &op.PlayRequest
	}
	return nil
}

func (o *operation) opensRound() bool { return o.step() != nil && o.step().StakeMinor > 0 }

func decode(rec journal.Record) (o *operation, err error) {
	o = &operation{rec: rec}
	if o.op, err = wallet.DecodeOp(rec.Input); err == nil {
		o.res, err = wallet.DecodeResult(rec.Result)
	}
	if err != nil {
		return nil, fmt.Errorf("record %d: %w", rec.Seq, err)
	}
	return o, nil
}

// history moves through one wallet's records by their links, for one call. It reads each
// record at most once.
type history struct {
	ctx     context.Context
	journal Journal
	newest  *operation
	read    map[uint64]*operation
	failed  map[uint64]error
	// following maps the sequence of a record to the wallet's next record, if that has been read.
	following map[uint64]*operation
	// obstacle is the latest reason why a link could not be followed.
	obstacle error
}

func newHistory(ctx context.Context, j Journal, newestSeq uint64) (h *history, err error) {
	if newestSeq == 0 {
		return nil, errUnlinked
	}
	h = &history{ctx: ctx, journal: j, read: map[uint64]*operation{}, failed: map[uint64]error{}, following: map[uint64]*operation{}}
	h.newest, err = h.get(newestSeq)
	return h, err
}

func (h *history) get(seq uint64) (*operation, error) {
	if err := h.ctx.Err(); err != nil {
		h.obstacle = err
		return nil, err
	}
	if h.read[seq] == nil && h.failed[seq] == nil {
		rec, err := h.journal.Get(seq)
		if err != nil {
			h.failed[seq] = &unreadError{seq, err}
		} else if h.read[seq], h.failed[seq] = decode(rec); h.failed[seq] == nil && h.read[seq].res.Back != 0 {
			h.following[seq-h.read[seq].res.Back] = h.read[seq]
		}
	}
	if h.failed[seq] != nil {
		h.obstacle = h.failed[seq]
	}
	return h.read[seq], h.failed[seq]
}

// unreadError is a failure to read the journal at seq.
type unreadError struct {
	seq uint64
	err error
}

func (e *unreadError) Error() string { return e.err.Error() }
func (e *unreadError) Unwrap() error { return e.err }

// previous returns the wallet's record before o, or nil if o opens the wallet.
func (h *history) previous(o *operation) (*operation, error) {
	switch {
	case o.res.Back != 0:
		return h.get(o.rec.Seq - o.res.Back)
	case o.res.Kind == wallet.KindOpenWallet:
		return nil, nil //nolint:nilnil // there is none
	}
	h.obstacle = errUnlinked
	return nil, errUnlinked
}

// next returns the wallet's record after o, which must not be the newest.
func (h *history) next(o *operation) (*operation, error) {
	if h.following[o.rec.Seq] == nil {
		h.earliest(h.newest, func(x *operation) bool { return x.rec.Seq > o.rec.Seq })
	}
	if next := h.following[o.rec.Seq]; next != nil {
		return next, nil
	}
	return nil, errors.Join(h.obstacle, fmt.Errorf("no link leads back to record %d", o.rec.Seq))
}

// earliest searches backwards from a record that meets a condition. It returns a record that
// meets it too, and whose predecessor does not, is unreadable or does not exist. If all records
// after one that meets the condition also do, that is the earliest one.
//
// A long link can lead far beyond the result, to a segment that is lost or in an unavailable
// archive. An unreadable record therefore just fails the condition.
func (h *history) earliest(from *operation, meets func(*operation) bool) *operation {
	found := from
	read := func(seq uint64) (*wallet.Result, error) {
		if o, _ := h.get(seq); o != nil {
			return o.res, nil
		}
		return &wallet.Result{Seq: seq}, h.ctx.Err()
	}
	_, _ = wallet.FindBack(from.res, read, func(res *wallet.Result) bool { // h.obstacle has the error
		o := h.read[res.Seq]
		if o == nil || !meets(o) {
			return false
		}
		if o.rec.Seq < found.rec.Seq {
			found = o
		}
		return true
	})
	return found
}
