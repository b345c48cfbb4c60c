package registry

import (
	"context"
	"errors"
	"slices"

	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// Pots is the registry's record of jackpots. It changes every few seconds, so it has a sequence
// number of its own, and nodes without a replica fetch it apart from the rest. Callers must not
// modify it.
type Pots struct {
	Seq  uint64       `json:"seq"`
	Book jackpot.Book `json:"book"`
	// Adjustments holds the proposed and the latest applied adjustments, oldest first.
	Adjustments []PotAdjustment `json:"adjustments,omitempty"`
}

// CountPots adds the growth of the shards' counters to the pots.
type CountPots struct {
	// Opens is the ID of a new or restored cluster. Reports must then cover all its shards.
	Opens   string                 `json:"opens,omitempty"`
	Reports []wallet.JackpotReport `json:"reports"`
	// Rebases is set if an area has been restored. Reports must then cover all shards too.
	Rebases bool `json:"rebases,omitempty"`
}

// Pots returns the record of jackpots. An edge has only what players may see.
func (s *State) Pots() Pots { return s.pots }

// Jackpots returns the book of [State.Pots].
func (s *State) Jackpots() jackpot.Book { return s.pots.Book }

// applyToPots applies CountPots or AwardPot. Both are idempotent, so they need no remembered ID. They
// leave the state's sequence number and the audit log alone, and so wake no listener.
func (s *State) applyToPots(op *Op) (*State, Result) {
	res := Result{Seq: s.seq, Refusal: op.check()}
	if s.rules < op.potRules() {
		res.Refusal = refuse(CodeWrongState, "Retry once every voter runs this version.", "the registry follows older rules")
	}
	if res.Refusal != nil {
		return s, res
	}
	next, changed := *s, true
	var err error
	switch book := s.pots.Book; {
	case op.AwardPot != nil:
		var awards []jackpot.Award
		if next.pots.Book, awards, err = book.AwardAll(*op.AwardPot); err == nil {
			res.Award = &awards[0]
		}
		if len(awards) > 1 {
			res.Later = new(awards[1:])
		}
	case op.CountPots.Rebases, op.CountPots.Opens != "" && op.CountPots.Opens != book.Cluster:
		next.pots.Book, err = s.openBook(op)
	default:
		next.pots.Book, changed, err = book.Read(op.CountPots.Reports...)
	}
	if err != nil {
		return s, Result{Seq: s.seq, Refusal: potRefusal(err)}
	}
	if mutantPaidTwice || mutantLostContribution || mutantWithheldPot {
		mutatePots(op, s.pots.Book, next.pots.Book, res.Award)
	}
	if !changed {
		return s, res
	}
	next.pots.Seq++
	return &next, res
}

// openBook refuses the reports of a node that does not know an added shard yet. The book would
// otherwise count that shard again, and forget the ranges that it has paid.
func (s *State) openBook(op *Op) (jackpot.Book, error) {
	book, count := s.pots.Book, op.CountPots
	if p := s.placement; p != nil {
		for _, shard := range p.ServingIDs() {
			if !slices.ContainsFunc(count.Reports, func(r wallet.JackpotReport) bool { return r.Shard == shard }) {
				return book, jackpot.ErrNotOpen
			}
		}
	}
	if count.Rebases {
		return book.Rebase(count.Reports, op.AtMS)
	}
	if op.Version >= capRules {
		book = book.Reconciled(s.Operator)
	}
	return book.Open(count.Opens, count.Reports, op.AtMS)
}

// potRules returns the first rules that have all the fields that CountPots or AwardPot uses.
func (op *Op) potRules() int {
	switch {
	case op.followsAreaRestore():
		return areaRestoreRules
	case op.AwardPot != nil && needsCapRules(op.AwardPot.Claims):
		return capRules
	}
	return pinRules
}

// followsAreaRestore reports whether an operation has a report from a shard of a restored area.
func (op *Op) followsAreaRestore() bool {
	isRestored := func(r wallet.JackpotReport) bool { return r.Epoch != 0 }
	return op.AwardPot != nil && isRestored(*op.AwardPot) || op.CountPots != nil && (op.CountPots.Rebases || slices.ContainsFunc(op.CountPots.Reports, isRestored))
}

func potRefusal(err error) *Refusal {
	switch {
	case errors.Is(err, jackpot.ErrNotOpen):
		return refuse(CodeWrongState, "Retry once every shard has a leader.", "%v", err)
	case errors.Is(err, jackpot.ErrStaleClaim):
		return refuse(CodeStale, "No action is needed.", "%v", err)
	}
	return invalid("%v", err)
}

func (s *Service) awardStep(ctx context.Context, step string, op *Op) {
	if s.cfg.OnJackpotStep != nil && op.AwardPot != nil && s.Leads() {
		s.cfg.OnJackpotStep(ctx, step, op.AwardPot.Shard)
	}
}

// HasReplica reports whether this node applies the registry's log.
func (s *Service) HasReplica() bool { return s.cfg.Group != nil }

// LearnPots stores a voter's pots on a node without a replica, unless it has newer ones.
func (s *Service) LearnPots(pots Pots) {
	s.cfg.Machine.update(func(current *State) *State {
		if s.HasReplica() || pots.Seq <= current.pots.Seq {
			return current
		}
		next := *current
		next.pots = pots
		return &next
	})
}
