package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

type reportLiability struct {
	reportFlags
	filterFlags
	gameFilterFlag
	Day         string `help:"The rounds that were open at the end of this business day, instead of now." placeholder:"DAY" xor:"time"`
	Final       bool   `help:"With --day, print nothing and exit with code 11 if the report is provisional or incomplete."`
	Undelivered bool   `help:"Show only the bets, wins and cancellations that seamless wallets have not acknowledged." xor:"time"`
}

func (*reportLiability) Help() string {
	return reportHelp(`Liability is the stakes of the rounds that are open now, plus their wins so far.
A second table has what seamless wallets have not acknowledged, in all games. It is read from
the shards' leaders. With --csv or --json, it is printed only with --undelivered.
Another table has the jackpots, which "report jackpots" also prints as CSV or JSON.`,
		`  edgereel report liability --currency EUR
  edgereel report liability --day 2026-11-30 --final
  edgereel report liability --undelivered --csv`)
}

var undeliveredLayout = reportLayout{list: "totals", columns: "operator currency kind status items amount_minor oldest_created_at_ms"}

// Run prints the report.
func (c *reportLiability) Run(ctx context.Context, std *streams) error {
	if c.Final && c.Day == "" {
		return usage("--final needs --day, because the rounds that are open now can still change")
	}
	c.Currency = strings.ToUpper(c.Currency)
	if c.Undelivered {
		if c.Game != "" {
			return usage("--undelivered covers all games, so it cannot be combined with --game")
		}
		return c.run(ctx, std, false, undeliveredLayout, func(r *reportRun) error {
			if err := c.checkCurrency(ctx, r); err != nil {
				return err
			}
			return r.printPage(c.readUndelivered(ctx, r))
		})
	}
	layout := reportLayout{list: "rows", columns: "operator game currency open_rounds stakes_minor wins_minor liability_minor oldest_opened_at_ms"}
	req := &edgereelv1.GetLiabilityRequest{Filter: &edgereelv1.ReportFilter{Operator: c.Operator, Currency: c.Currency, Game: c.Game}, Day: c.Day}
	if c.Day != "" {
		layout.omitted = []string{"oldest_opened_at_ms"}
	}
	return c.run(ctx, std, c.Final, layout, func(r *reportRun) error {
		res, err := r.GetLiability(ctx, req)
		if err == nil && c.Day != "" && res.GetCoverage().GetToDay() == "" {
			return errServiceTooOld
		}
		if err := r.printPage(res, err); err != nil {
			return err
		}
		if err := c.addJackpots(ctx, r, res.GetCoverage().GetToDay()); err != nil || c.Day != "" {
			return err
		}
		return c.addUndelivered(ctx, r)
	})
}

// checkCurrency is needed because the command filters the outbox's totals itself.
func (c *reportLiability) checkCurrency(ctx context.Context, r *reportRun) error {
	if c.Currency == "" || moneytext.IsBuiltIn(c.Currency) {
		return nil
	}
	brands, err := r.operator.Brands(ctx)
	if err != nil || slices.ContainsFunc(brands, func(b *edgereelv1.Brand) bool {
		return slices.ContainsFunc(b.GetCurrencies(), func(added *edgereelv1.BrandCurrency) bool { return added.GetCurrency() == c.Currency })
	}) {
		return err
	}
	return &client.Error{Effect: client.NotApplied, Code: "unknown_currency", Hint: "Check the code, or omit --currency.", Err: fmt.Errorf("the reports have no currency %.16q", c.Currency)}
}

// addUndelivered only warns if the outboxes cannot be read, because the open rounds are available
// even while a shard has no leader.
func (c *reportLiability) addUndelivered(ctx context.Context, r *reportRun) error {
	if !c.coversSeamless(ctx, r) {
		return nil
	}
	page, err := c.readUndelivered(ctx, r)
	switch {
	case err != nil:
		fmt.Fprintf(r.std.err, "The report lacks what seamless wallets have not acknowledged: %s\n", printable(err.Error()))
	case len(page.GetTotals()) == 0:
	case c.JSON || c.CSV:
		fmt.Fprintln(r.std.err, "Seamless wallets have not acknowledged some transactions. Add --undelivered to print their totals.")
	default:
		fmt.Fprintln(r.std.out, "\nNot acknowledged by seamless wallets, in all games:")
		r.layout = undeliveredLayout
		return r.printTable(page.ProtoReflect(), undeliveredLayout.columns)
	}
	return nil
}

// coversSeamless returns true if the brands cannot be listed.
func (c *reportLiability) coversSeamless(ctx context.Context, r *reportRun) bool {
	brands, err := r.operator.Brands(ctx)
	return err != nil || slices.ContainsFunc(brands, func(b *edgereelv1.Brand) bool {
		return b.GetSeamless() && (c.Operator == "" || c.Operator == b.GetOperator())
	})
}

func (c *reportLiability) readUndelivered(ctx context.Context, r *reportRun) (undeliveredPage, error) {
	res, err := r.operator.ListOutbox(ctx, &edgereelv1.ListOutboxRequest{Operator: c.Operator, Limit: 1})
	totals := slices.DeleteFunc(res.GetTotals(), func(t *edgereelv1.OutboxTotal) bool { return c.Currency != "" && t.GetCurrency() != c.Currency })
	return undeliveredPage{&edgereelv1.ListOutboxResponse{Totals: totals}}, err
}

// undeliveredPage is a reportPage without coverage, because it does not come from the analytics service.
type undeliveredPage struct{ *edgereelv1.ListOutboxResponse }

// GetCoverage implements reportPage.
func (undeliveredPage) GetCoverage() *edgereelv1.ReportCoverage { return nil }
