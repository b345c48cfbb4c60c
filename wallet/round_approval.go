package wallet

import "slices"

// An approval is one staff member's decision on how to end one round. The round,
// person, resolution and reason together serve as its idempotency key, so repeating
// all four returns the first result, whatever has happened since. An approver who
// wants to return to an earlier choice must therefore give a different reason.
type approval struct {
	round      uint64
	person     [briefBytes]byte
	reason     [briefBytes]byte
	resolution Resolution
	seq        uint64
}

func (s *Shard) approvalOf(o *Resolve) approval {
	given := approval{round: o.Round, resolution: o.Resolution, seq: s.seq + 1}
	copy(given.person[:], briefOf(o.Approver))
	copy(given.reason[:], briefOf(o.Reason))
	return given
}

// firstApproval returns the first of the two approvals that are needed to end r, built
// from the round's own fields. An approval given before ledger version 5 is stored
// only in those fields, so it must be copied to the wallet's list to outlive the
// round.
func firstApproval(r *round) approval {
	given := approval{round: r.number, resolution: r.resolution, seq: r.approval.seq}
	copy(given.person[:], briefOf(r.approver))
	return given
}

// findApproval returns the result of an earlier, identical approval. If the round is
// over, it also accepts an approval with a different reason.
func (a *account) findApproval(now approval, over bool) (savedResult, bool) {
	for _, exactly := range []bool{true, false} {
		for _, w := range slices.Backward(a.approvals) {
			same := w.round == now.round && w.person == now.person && w.resolution == now.resolution
			if same && (w.reason == now.reason || !exactly && over) {
				return savedResult{seq: w.seq}, true
			}
		}
	}
	return savedResult{}, false
}

// keepApproval stores an approval. If the list is full, it evicts the oldest one,
// preferring approvals of finished rounds.
func (a *account) keepApproval(given approval) {
	if slices.ContainsFunc(a.approvals, func(w approval) bool { return w.seq == given.seq }) {
		return
	}
	if len(a.approvals) >= retainedWords {
		oldest := slices.IndexFunc(a.approvals, func(w approval) bool { return w.round != given.round && a.sessionOfRound(w.round) == nil })
		oldest = max(oldest, 0)
		a.approvals = slices.Delete(a.approvals, oldest, oldest+1)
	}
	a.approvals = append(a.approvals, given)
}

func (d *approval) pack(w *writer) {
	w.uint(d.round)
	w.b = append(append(w.b, d.person[:]...), d.reason[:]...)
	w.byte(byte(d.resolution))
	w.uint(d.seq)
}

func (d *approval) unpack(r *reader) {
	d.round = r.uint()
	copy(d.person[:], r.take(briefBytes))
	copy(d.reason[:], r.take(briefBytes))
	d.resolution, d.seq = Resolution(r.byte()), r.uint()
}
