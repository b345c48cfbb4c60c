package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// jackpotsGroup is `edgereel operator jackpots`.
type jackpotsGroup struct {
	List   jackpotsList   `cmd:"" help:"List the pots and the adjustments that wait for approval."`
	Adjust jackpotsAdjust `cmd:"" help:"Add, remove or move a pot's money, with two approvers."`
}

type jackpotsList struct {
	reachFlags
	Operator string `arg:"" optional:"" help:"Operator id (default: all that your token may see)."`
}

const potEnded = "ended"

// potsReport is the --json output of operator jackpots list.
type potsReport struct {
	Schema      int             `json:"schema"`
	Stale       bool            `json:"stale"` // true if the amounts may be out of date
	Pots        []listedPot     `json:"pots"`
	Adjustments []potAdjustment `json:"adjustments"` // the pending and the latest ones
}

type listedPot struct {
	Operator    string `json:"operator"`
	Pot         string `json:"pot"` // POOL/TIER
	Currency    string `json:"currency"`
	Exponent    uint32 `json:"exponent"`
	Status      string `json:"status"`       // active, paused, held (after a restore) or ended
	AmountMinor int64  `json:"amount_minor"` // what players see, including the seed; 0 if the pot has ended
	FundMinor   int64  `json:"fund_minor"`   // the contributions and adjustments that nobody has won yet
	UnpaidMinor int64  `json:"unpaid_minor"` // what left the pot, but is in no wallet, after all restores together
	Wins        uint64 `json:"wins"`
	PoolRTP     string `json:"pool_rtp"` // what the whole pool adds to its games' RTP; empty unless it is active

	UnreconciledMinor int64 `json:"unreconciled_minor,omitempty"` // what restores have added to unpaid_minor since the pool last took rounds
}

func (*jackpotsList) Help() string {
	return `PRIZE is what players see. FUND is the part that contributions and adjustments have paid
for, without the seed. Pools are defined in the catalogue; see docs/casino/promotions.md.

Exit codes: 0 listed, 1 rejected or cluster unreachable, 2 usage.

Examples:
  edgereel operator jackpots list
  edgereel operator jackpots list demo --json | jq '.pots[] | {pot, amount_minor}'`
}

// Run lists the pots.
func (l *jackpotsList) Run(ctx context.Context, std *streams) error {
	file, c, err := l.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	found, err := c.Operator(file.OperatorToken).ListJackpots(ctx, &edgereelv1.ListJackpotsRequest{Operator: l.Operator})
	if err != nil {
		return err
	}
	report := &potsReport{Schema: 1, Stale: found.GetStale() || found.GetRestoring(), Pots: listedPots(found), Adjustments: []potAdjustment{}}
	for _, status := range found.GetAdjustments() {
		report.Adjustments = append(report.Adjustments, newPotAdjustment(status))
	}
	if l.JSON {
		return printJSON(std.out, report)
	}
	return report.print(std.out)
}

// listedPots joins the pools with the accounts. A new pot has no account, and an ended one no pool.
func listedPots(found *edgereelv1.ListJackpotsResponse) []listedPot {
	pots := []listedPot{}
	for _, j := range found.GetJackpots() {
		for _, p := range j.GetPots() {
			pots = append(pots, listedPot{
				Operator: j.GetOperator(), Pot: j.GetPool().GetId() + "/" + p.GetTier(), Currency: j.GetPool().GetCurrency(), Exponent: j.GetExponent(),
				Status: j.GetStatus(), AmountMinor: p.GetAmountMinor(), PoolRTP: j.GetRtp(),
			})
		}
	}
	for _, a := range found.GetAccounts() {
		pot := listedPot{Operator: a.GetPot().GetOperator(), Pot: potPath(a.GetPot()), Currency: a.GetPot().GetCurrency(), Exponent: a.GetExponent(), Status: potEnded}
		i := slices.IndexFunc(pots, func(p listedPot) bool {
			return p.Operator == pot.Operator && p.Pot == pot.Pot && p.Currency == pot.Currency
		})
		if i < 0 {
			i, pots = len(pots), append(pots, pot)
		}
		pots[i].FundMinor, pots[i].UnpaidMinor, pots[i].Wins = a.GetFundMinor(), a.GetUnpaidMinor(), a.GetWins()
		pots[i].UnreconciledMinor = a.GetUnreconciledMinor()
	}
	return pots
}

// potPath returns "" for nil.
func potPath(id *edgereelv1.JackpotPotId) string {
	if id == nil {
		return ""
	}
	return id.GetPool() + "/" + id.GetTier()
}

func (r *potsReport) print(out io.Writer) error {
	if len(r.Pots) == 0 {
		_, err := fmt.Fprintln(out, "there are no jackpots: docs/casino/promotions.md shows how to add one")
		return err
	}
	table, notes := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0), []string{}
	fmt.Fprintln(table, "OPERATOR\tPOT\tSTATUS\tPRIZE\tFUND\tWINS\tPOOL RTP")
	for _, p := range r.Pots {
		prize := "-"
		if p.Status != potEnded {
			prize = amount(p.AmountMinor, p.Exponent, p.Currency)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%d\t%s\n", p.Operator, p.Pot, p.Status, prize, amount(p.FundMinor, p.Exponent, p.Currency), p.Wins, cmp.Or(p.PoolRTP, "-"))
		if p.UnreconciledMinor != 0 {
			notes = append(notes, fmt.Sprintf("%s of %s has awarded %s that no wallet has since a restore", p.Pot, p.Operator, amount(p.UnreconciledMinor, p.Exponent, p.Currency)))
		}
	}
	for _, a := range r.Adjustments {
		if !a.Applied {
			notes = append(notes, a.describe(r.Pots))
		}
	}
	if r.Stale {
		notes = append(notes, "the amounts may be out of date: run `edgereel doctor`")
	}
	for _, note := range notes {
		fmt.Fprintln(table, note)
	}
	return table.Flush()
}

// roundPrize is the part of a round's win that a jackpot pays.
type roundPrize struct {
	Pool       string `json:"pool"`
	Tier       string `json:"tier"`
	PrizeMinor int64  `json:"prize_minor"`
}

func newRoundPrize(m *edgereelv1.JackpotPrize) roundPrize {
	return roundPrize{m.GetPool(), m.GetTier(), m.GetPrizeMinor()}
}

// suffix returns the text that follows a win, or "" if there is no prize.
func (p roundPrize) suffix(exponent uint32, currency string) string {
	if p.PrizeMinor == 0 {
		return ""
	}
	return " (jackpot " + amount(p.PrizeMinor, exponent, currency) + ")"
}
