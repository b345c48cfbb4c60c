package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// jackpotsAdjust is `edgereel operator jackpots adjust`.
type jackpotsAdjust struct {
	reachFlags
	Operator string `arg:"" help:"Operator id."`
	ID       string `help:"Idempotency key of the adjustment, which both approvers use." required:"" placeholder:"ID"`
	From     string `help:"Pot to take the amount from (default: the operator pays it)." placeholder:"POOL/TIER"`
	To       string `help:"Pot to add the amount to (default: the operator receives it)." placeholder:"POOL/TIER"`
	Amount   int64  `help:"Amount in minor units." required:"" placeholder:"MINOR"`
	Currency string `help:"Currency of the pots. Needed only if a pool has had several." placeholder:"CODE"`
	Person   string `help:"Name of the approver. Required unless your token is personal." placeholder:"NAME"`
	Reason   string `help:"Reason to record in the audit log." required:"" placeholder:"TEXT"`
}

// potAdjustmentReport is the --json output of operator jackpots adjust.
type potAdjustmentReport struct {
	Schema     int           `json:"schema"`
	Adjustment potAdjustment `json:"adjustment"`
}

type potAdjustment struct {
	ID          string   `json:"id"`
	Operator    string   `json:"operator"`
	From        string   `json:"from"` // POOL/TIER, or empty if the operator pays
	To          string   `json:"to"`   // POOL/TIER, or empty if the operator receives
	AmountMinor int64    `json:"amount_minor"`
	Currency    string   `json:"currency"`
	Approvers   []string `json:"approvers"`
	Reason      string   `json:"reason"`
	Applied     bool     `json:"applied"` // false while it waits for a second approver
}

func (*jackpotsAdjust) Help() string {
	return `Two administrators must request the same adjustment within a day. It changes only pots'
funds, and no wallet. A retry with the same --id is safe.

Exit codes: 0 the approval is committed (the output shows whether the adjustment is
applied), 1 rejected or cluster unreachable, 2 usage.

Examples:
  edgereel operator jackpots adjust demo --id gift-1 --to demo/grand --amount 5000 --person ann --reason "launch"
  edgereel operator jackpots adjust demo --id gift-1 --to demo/grand --amount 5000 --person ben --reason "launch"
  edgereel operator jackpots adjust demo --id move-1 --from demo/grand --to demo/mini --amount 100 --person ann --reason "new terms" --json`
}

// Run records one approval.
func (j *jackpotsAdjust) Run(ctx context.Context, std *streams) error {
	change := &edgereelv1.JackpotAdjustment{Id: j.ID, AmountMinor: j.Amount}
	req := &edgereelv1.AdjustJackpotRequest{Adjustment: change, Person: j.orSubject(j.Person), Reason: j.Reason}
	switch {
	case strings.TrimSpace(req.GetPerson()) == "" || strings.TrimSpace(j.Reason) == "":
		return usage("--person and --reason must not be empty")
	case j.From == j.To || j.Amount <= 0:
		return usage("pass a positive --amount, with --to to add it, --from to remove it, or both to move it to another pot")
	}
	file, c, err := j.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	as := c.Operator(file.OperatorToken)
	found, err := as.ListJackpots(ctx, &edgereelv1.ListJackpotsRequest{Operator: j.Operator})
	if err != nil {
		return err
	}
	pots := listedPots(found)
	if change.From, err = j.find(pots, j.From); err != nil {
		return err
	}
	if change.To, err = j.find(pots, j.To); err != nil {
		return err
	}
	res, err := as.AdjustJackpot(ctx, req)
	if err != nil {
		return err
	}
	report := potAdjustmentReport{1, newPotAdjustment(res.GetStatus())}
	if j.JSON {
		return printJSON(std.out, report)
	}
	_, err = fmt.Fprintln(std.out, report.Adjustment.describe(pots))
	return err
}

// find returns the id of the pot POOL/TIER, or nil if path is empty.
func (j *jackpotsAdjust) find(pots []listedPot, path string) (id *edgereelv1.JackpotPotId, _ error) {
	pool, tier, _ := strings.Cut(path, "/")
	for _, p := range pots {
		switch {
		case p.Operator != j.Operator || p.Pot != path || j.Currency != "" && p.Currency != j.Currency:
		case id != nil:
			return nil, usage("pot %s exists in %s and %s: pass --currency", path, id.GetCurrency(), p.Currency)
		default:
			id = &edgereelv1.JackpotPotId{Operator: p.Operator, Pool: pool, Currency: p.Currency, Tier: tier}
		}
	}
	if id == nil && path != "" {
		return nil, fmt.Errorf("operator %s has no pot %q: `edgereel operator jackpots list` shows the pots and their currencies", printable(j.Operator), path)
	}
	return id, nil
}

func newPotAdjustment(status *edgereelv1.JackpotAdjustmentStatus) potAdjustment {
	a := status.GetAdjustment()
	pot := cmp.Or(a.GetFrom(), a.GetTo())
	return potAdjustment{
		ID: a.GetId(), Operator: pot.GetOperator(), From: potPath(a.GetFrom()), To: potPath(a.GetTo()), AmountMinor: a.GetAmountMinor(), Currency: pot.GetCurrency(),
		Approvers: notNil(status.GetApprovers()), Reason: status.GetReason(), Applied: status.GetAppliedAtMs() != 0,
	}
}

// describe takes the currency's exponent from pots.
func (a *potAdjustment) describe(pots []listedPot) string {
	sum, state := fmt.Sprintf("%d minor units of %s", a.AmountMinor, a.Currency), "waits for a second approver"
	if i := slices.IndexFunc(pots, func(p listedPot) bool { return p.Operator == a.Operator && p.Currency == a.Currency }); i >= 0 {
		sum = amount(a.AmountMinor, pots[i].Exponent, a.Currency)
	}
	if a.Applied {
		state = "is applied"
	}
	return fmt.Sprintf("adjustment %s of %s %s: %s from %s to %s, approved by %s", printable(a.ID), a.Operator, state, sum,
		cmp.Or(a.From, "the operator"), cmp.Or(a.To, "the operator"), printable(strings.Join(a.Approvers, " and ")))
}
