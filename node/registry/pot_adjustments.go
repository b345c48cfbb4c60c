package registry

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/wallet"
)

const (
	// approvalLifeMS is how long a first approval waits for the second.
	approvalLifeMS = 24 * 60 * 60 * 1000
	// keptAdjustments bounds the memory of retries. The audit log and the book keep every adjustment.
	keptAdjustments = 256
)

// PotTransfer moves money between two pots. A zero pot stands for the operator.
type PotTransfer struct {
	// ID is the idempotency key, which both approvers use.
	ID          string       `json:"id"`
	From        wallet.PotID `json:"from,omitzero"`
	To          wallet.PotID `json:"to,omitzero"`
	AmountMinor int64        `json:"amount_minor"`
}

// Operator returns the owner of the pots.
func (t PotTransfer) Operator() string { return cmp.Or(t.From.Operator, t.To.Operator) }

// AdjustPot is one approval of a transfer. The second approver's applies it.
type AdjustPot struct {
	PotTransfer

	// ByToken tells approvers apart by their tokens, even before [RequireTokens] has been applied.
	ByToken bool `json:"by_token,omitempty"`
}

// PotAdjustment is a transfer with its approvals.
type PotAdjustment struct {
	PotTransfer

	Approvers  []string `json:"approvers"`
	FirstActor string   `json:"first_actor"`
	Reason     string   `json:"reason"`
	// Terms are those of the receiving pot at the first approval, which lapses if they change.
	// Otherwise one person could make an empty pot easy to win just before the money arrives.
	Terms wallet.JackpotTier `json:"terms,omitzero"`
	// ExpiresAtMS is set until the second approval, and AppliedAtMS from then on.
	ExpiresAtMS int64 `json:"expires_at_ms,omitempty"`
	AppliedAtMS int64 `json:"applied_at_ms,omitempty"`
}

// Expired reports whether the first approval has lapsed without a second one.
func (a *PotAdjustment) Expired(nowMS int64) bool {
	return a.ExpiresAtMS != 0 && a.ExpiresAtMS <= nowMS
}

// Adjustment returns the adjustment with a transfer's operator and ID, or nil.
func (p Pots) Adjustment(t PotTransfer) *PotAdjustment {
	for i := range p.Adjustments {
		if a := &p.Adjustments[i]; a.ID == t.ID && a.Operator() == t.Operator() {
			return a
		}
	}
	return nil
}

func (e *editing) adjustPot(op *AdjustPot) *Refusal {
	if r := cmp.Or(checkText("the adjustment's id", op.ID, 64, true), checkText("reason", e.op.Reason, 256, true)); r != nil {
		return r
	}
	pots, byToken := e.pots, op.ByToken || e.byToken
	pots.Adjustments = slices.DeleteFunc(slices.Clone(pots.Adjustments), func(a PotAdjustment) bool {
		return a.Expired(e.op.AtMS) || a.ExpiresAtMS != 0 && a.Terms != e.termsOf(a.To)
	})
	first := pots.Adjustment(op.PotTransfer)
	switch {
	case first == nil:
	case first.PotTransfer != op.PotTransfer:
		return refuse(CodeIDReused, "Ask for the same pots and amount, or use another id.", "adjustment %s", first.describe())
	case first.ExpiresAtMS == 0:
		return nil // it has been applied
	case byToken && !samePerson(approverOf(first.FirstActor), approverOf(e.op.Actor)):
		// The names do not matter. They default to the login, which two people can share.
	case samePerson(first.Approvers[0], e.op.Person):
		return nil // a retry of the first approval
	case byToken:
		return refuse(CodeSamePerson, "Have another administrator approve it with their own token.", "the token of %s has given the first approval already", approverOf(e.op.Actor))
	}
	if r := cmp.Or(e.checkPot(op.From), e.checkPot(op.To)); r != nil {
		return r
	}
	adjusted, err := pots.Book.Adjust(op.From, op.To, op.AmountMinor, e.op.AtMS)
	if err != nil {
		return potRefusal(err)
	}
	event := Event{
		AtMS: e.op.AtMS, Actor: e.op.Actor, Person: e.op.Person, Reason: e.op.Reason, Outcome: OutcomeApplied,
		Action: "jackpot adjustment proposed", About: op.describe(), Operator: op.Operator(),
	}
	if first == nil {
		pots.Adjustments = append(pots.Adjustments[max(len(pots.Adjustments)+1-keptAdjustments, 0):], PotAdjustment{
			PotTransfer: op.PotTransfer, Approvers: []string{e.op.Person}, FirstActor: e.op.Actor, Reason: e.op.Reason,
			Terms: e.termsOf(op.To), ExpiresAtMS: e.op.AtMS + approvalLifeMS,
		})
	} else {
		first.Approvers, first.ExpiresAtMS, first.AppliedAtMS = []string{first.Approvers[0], e.op.Person}, 0, e.op.AtMS
		pots.Book, event.Action = adjusted, "jackpot adjusted"
	}
	pots.Seq++
	e.pots, e.log = pots, e.log.with(event)
	return nil
}

func approverOf(actor string) string { return strings.TrimPrefix(subjectOf(actor), token.AdminPrefix) }

// checkPot refuses a pot that neither the book nor its operator knows, so that a typing error
// cannot create one.
func (s *State) checkPot(id wallet.PotID) *Refusal {
	known := id == wallet.PotID{} || s.termsOf(id).Name != ""
	for i := range s.pots.Book.Pots {
		known = known || s.pots.Book.Pots[i].ID == id
	}
	if !known {
		return refuse(CodeInvalid, "List the operator's jackpots.", "operator %.64q has no pot %.64q in %.16q", id.Operator, id.Pool+"/"+id.Tier, id.Currency)
	}
	return nil
}

// termsOf returns a pot's current terms, or the zero value if its operator does not list it.
func (s *State) termsOf(id wallet.PotID) wallet.JackpotTier {
	for _, pool := range s.operators[id.Operator].Jackpots() {
		for _, tier := range pool.Tiers {
			if pool.ID == id.Pool && pool.Currency == id.Currency && tier.Name == id.Tier {
				return tier
			}
		}
	}
	return wallet.JackpotTier{}
}

func (t PotTransfer) describe() string {
	name := func(id wallet.PotID) string {
		if id == (wallet.PotID{}) {
			return "the operator"
		}
		return id.Pool + "/" + id.Tier
	}
	return fmt.Sprintf("%s moves %d minor units of %s from %s to %s", t.ID, t.AmountMinor, cmp.Or(t.From.Currency, t.To.Currency), name(t.From), name(t.To))
}
