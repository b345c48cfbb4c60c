package audit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// commitmentLife is how long a committed seed waits for its session (PROTOCOL 13).
	commitmentLife = 24 * time.Hour
	// maxUnlinkedRecords limits the search for a commitment that no link leads to.
	maxUnlinkedRecords = 1 << 16
)

var errCommitmentUnlinked = errors.New("the session predates ledger version 7, and no commitment to its seed is near its opening")

// roundRecords holds the records of one round. Only opening and steps are always set.
type roundRecords struct {
	commitment, opening *operation
	// steps includes the payment of a jackpot claim. It ends with the resolution, if staff ended the round.
	steps   []*operation
	closing *operation
}

func (r *roundRecords) all() []*operation {
	all := slices.Concat([]*operation{r.commitment, r.opening}, r.steps, []*operation{r.closing})
	return slices.DeleteFunc(all, func(o *operation) bool { return o == nil })
}

func (r *roundRecords) ended() bool { return !r.steps[len(r.steps)-1].res.RoundOpen }

// round finds a round's records. It returns nil if the wallet has not played the round.
func (h *history) round(number uint64, open []wallet.SessionView) (*roundRecords, error) {
	first, err := h.firstStep(number)
	if first == nil {
		return nil, err
	}
	r, session := &roundRecords{}, first.res.Session
	if r.steps, err = h.steps(first); err != nil {
		return nil, err
	}
	if r.opening, err = h.opening(first, session); err != nil {
		return nil, err
	}
	if r.commitment, err = h.commitment(r.opening); err != nil {
		return nil, err
	}
	if r.ended() && !slices.ContainsFunc(open, func(s wallet.SessionView) bool { return s.Session == session }) {
		if r.closing, err = h.closing(r.steps[len(r.steps)-1], r.opening); err != nil {
			return nil, err
		}
	}
	return r, h.ctx.Err()
}

// firstStep uses the fact that a wallet's rounds open in the order of their numbers, although
// the steps of different games can interleave.
func (h *history) firstStep(number uint64) (*operation, error) {
	begun := func(o *operation) bool {
		for o != nil && o.res.Round < number && !o.opensRound() {
			o, _ = h.previous(o) // h.obstacle has the error
		}
		return o != nil && o.res.Round >= number
	}
	if begun(h.newest) {
		if first := h.earliest(h.newest, begun); first.opensRound() && first.res.Round == number {
			return first, nil
		} else if _, err := h.previous(first); err != nil {
			return nil, err
		}
	}
	return nil, h.obstacle
}

func (h *history) steps(first *operation) (steps []*operation, err error) {
	steps = []*operation{first}
	for o := first; steps[len(steps)-1].res.RoundOpen && o != h.newest; {
		if o, err = h.next(o); err != nil {
			return nil, err
		}
		if o.res.Round == first.res.Round && (o.step() != nil || o.res.Resolved || o.res.Kind == wallet.KindPayJackpot) {
			steps = append(steps, o)
		}
	}
	return steps, nil
}

// opening searches backwards for the opening of a session.
func (h *history) opening(o *operation, session uint64) (_ *operation, err error) {
	for o.res.Kind != wallet.KindOpenSession || o.res.Session != session {
		if from := o; from.step() != nil && from.res.Session == session {
			// Each of the session's earlier steps is a record of the wallet.
			if o = h.earliest(from, func(x *operation) bool { return x.res.WalletSeq+from.res.Step > from.res.WalletSeq }); o != from {
				continue
			}
		}
		if o, err = h.previous(o); o == nil {
			return nil, cmp.Or(err, fmt.Errorf("no record opens session %d", session))
		}
	}
	return o, nil
}

// closing returns the record that closes a session, or nil if a new epoch ended the session.
func (h *history) closing(o, opening *operation) (_ *operation, err error) {
	session := opening.res.Session
	inSession := func(x *operation) bool { return x.step() != nil && x.res.Session == session }
	for o.res.Kind != wallet.KindCloseSession || o.res.Session != session {
		if o == h.newest || o.rec.Epoch != opening.rec.Epoch {
			return nil, nil //nolint:nilnil // there is none
		}
		if from := o; inSession(from) && !inSession(h.newest) {
			// Skip to the end of some run of the session's steps. The close cannot precede it.
			o = h.earliest(h.newest, func(x *operation) bool { return x.rec.Seq > from.rec.Seq && !inSession(x) })
			_, err = h.previous(o)
		} else {
			o, err = h.next(o)
		}
		if err != nil {
			return nil, err
		}
	}
	return o, nil
}

// commitment returns the CommitSeed of a session, or nil if its seed was drawn at the opening.
func (h *history) commitment(opening *operation) (*operation, error) {
	switch opening.res.SeedSeq {
	case opening.rec.Seq:
		return nil, nil //nolint:nilnil // there is none
	case 0:
		return h.scanForCommitment(opening)
	}
	return h.get(opening.res.SeedSeq)
}

// scanForCommitment reads the journal backwards from an opening of ledger version 5 or 6, which
// does not point to its commitment. Clients usually ask for one just before they open the session.
func (h *history) scanForCommitment(opening *operation) (*operation, error) {
	for to, length := opening.rec.Seq-1, uint64(16); to > 0; length *= 2 {
		if opening.rec.Seq-to > maxUnlinkedRecords {
			return nil, errCommitmentUnlinked
		}
		from := to - min(to, length) + 1
		var latest, oldest *operation
		err := h.journal.Scan(from, to, func(rec journal.Record) error {
			if rec.Seq != from && !bytes.Contains(rec.Input, opening.res.Wallet[:]) {
				return nil
			}
			o, err := decode(rec)
			if oldest = cmp.Or(oldest, o); err == nil && o.res.Wallet == opening.res.Wallet && endsScan(o.res.Kind) {
				latest = o
			}
			return cmp.Or(err, h.ctx.Err())
		})
		switch {
		case err != nil:
			return nil, &unreadError{from, err}
		case latest != nil && latest.res.Kind == wallet.KindCommitSeed && latest.res.Commitment == opening.res.Commitment:
			return latest, nil
		case latest != nil, oldest != nil && opening.res.TimeMS-oldest.res.TimeMS > commitmentLife.Milliseconds():
			from = 1
		}
		to = from - 1
	}
	return nil, nil //nolint:nilnil // there is none
}

// endsScan reports whether no earlier commitment can belong to the wallet's next session.
func endsScan(kind wallet.Kind) bool {
	return kind == wallet.KindCommitSeed || kind == wallet.KindOpenSession || kind == wallet.KindOpenWallet
}
