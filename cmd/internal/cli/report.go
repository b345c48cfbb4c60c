package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// reportGroup is `edgereel report`.
type reportGroup struct {
	Revenue        reportRevenue        `cmd:"" help:"Show turnover, wins, GGR, rounds and players."`
	FreeRounds     reportFreeRounds     `cmd:"" help:"Show the cost of free rounds."`
	RTP            reportRTP            `cmd:"" help:"Compare the actual and the declared return to player."`
	Liability      reportLiability      `cmd:"" help:"Show the money in open rounds and in undelivered transactions."`
	LargeWins      reportLargeWins      `cmd:"" help:"List the largest wins."`
	Reconciliation reportReconciliation `cmd:"" help:"Close a day or a month: balances, escrow, debt and revenue."`
	Jackpots       reportJackpots       `cmd:"" help:"Explain the change in each jackpot over a day or a month."`
	Transactions   reportTransactions   `cmd:"" help:"List payments, or find one by its id."`
	Rounds         reportRounds         `cmd:"" help:"List one wallet's rounds, open and settled."`
	Round          reportRound          `cmd:"" help:"Show a round and its steps."`
}

// totalsPerPage is the most that the service allows. Smaller reports are one JSON object.
const totalsPerPage = 50_000

// errServiceTooOld keeps a command from printing figures that the service has not computed.
var errServiceTooOld = errors.New("this report needs a newer analytics service; upgrade it")

type reportFlags struct {
	reachFlags
	CSV bool `help:"Print CSV with all fields."`
}

type filterFlags struct {
	Operator string `help:"Only this brand." placeholder:"ID"`
	Currency string `help:"Only this currency." placeholder:"CODE"`
}

type gameFilterFlag struct {
	Game string `help:"Only this game." placeholder:"ID"`
}

type periodFlags struct {
	reportFlags
	Day   string      `help:"One business day: 2026-11-01, today or yesterday." placeholder:"DAY" xor:"from,to"`
	Month reportMonth `help:"All business days of one month, such as 2026-11." placeholder:"MONTH" xor:"from,to"`
	From  string      `help:"First day (default: 29 days before the last)." placeholder:"DAY" xor:"from"`
	To    string      `help:"Last day, inclusive (default: today)." placeholder:"DAY" xor:"to"`
	Final bool        `help:"Print nothing and exit with code 11 if the report is provisional or incomplete."`
	filterFlags
}

// reportMonth is the value of --month.
type reportMonth struct{ firstDay, lastDay string }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (m *reportMonth) UnmarshalText(text []byte) error {
	first, err := time.Parse("2006-01", string(text))
	if err != nil {
		return fmt.Errorf("%.40q is not a month like 2026-11", text)
	}
	m.firstDay, m.lastDay = first.Format(time.DateOnly), first.AddDate(0, 1, -1).Format(time.DateOnly)
	return nil
}

func (p *periodFlags) filter(game string) *edgereelv1.ReportFilter {
	from, to := cmp.Or(p.Day, p.Month.firstDay, p.From), cmp.Or(p.Day, p.Month.lastDay, p.To)
	return &edgereelv1.ReportFilter{FromDay: from, ToDay: to, Operator: p.Operator, Currency: p.Currency, Game: game}
}

// reportRun is a connection to the cluster, and the printer for its responses.
type reportRun struct {
	*client.Reports
	reportPrinter

	operator *client.Operator
	file     *clusterfile.File
	conn     *client.Client
}

func (f *reportFlags) run(ctx context.Context, std *streams, final bool, layout reportLayout, fetch func(*reportRun) error) error {
	if f.JSON && f.CSV {
		return usage("--json and --csv cannot be combined")
	}
	file, c, err := f.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	printer := reportPrinter{std: std, layout: layout, asJSON: f.JSON, asCSV: f.CSV, onlyFinal: final}
	r := &reportRun{c.Reports(file.OperatorToken), printer, c.Operator(file.OperatorToken), file, c}
	if err := fetch(r); err != nil {
		return err
	}
	return r.finish()
}

func reportHelp(text, examples string) string {
	return text + "\n\nExit codes: 0 printed, 1 failed, 2 usage, 11 records are missing, the data is over five\nminutes behind, or final figures are not available.\n\nExamples:\n\n" + examples
}

type reportRevenue struct {
	periodFlags
	gameFilterFlag
	By        []string `help:"Split the rows by month, day, hour, brand or game. They are always split by currency." default:"day" enum:"month,day,hour,brand,operator,game,currency"`
	NoPlayers bool     `help:"Do not count distinct players, which is faster for long periods by game."`
}

func (*reportRevenue) Help() string {
	return reportHelp(`Gross gaming revenue (GGR) is turnover less wins, without free and refunded rounds.
Wins include jackpot prizes.
A round counts on the day on which it closes, in its brand's time zone.`,
		`  edgereel report revenue --day yesterday --by game
  edgereel report revenue --month 2026-11 --by brand --csv
  edgereel report revenue --from 2026-01-01 --to 2026-12-31 --by game --no-players`)
}

// Run prints the report.
func (c *reportRevenue) Run(ctx context.Context, std *streams) error {
	return c.show(ctx, std, "currency players rounds turnover_minor wins_minor ggr_minor")
}

func (c *reportRevenue) show(ctx context.Context, std *streams, columns string) error {
	req := &edgereelv1.GetRevenueRequest{Filter: c.filter(c.Game), Limit: totalsPerPage, OmitPlayers: c.NoPlayers}
	layout := reportLayout{list: "rows", columns: "month day hour_ms operator game " + columns, added: []string{"jackpot_wins_minor"}, ifAny: "jackpot_wins_minor"}
	if slices.Contains(c.By, "brand") {
		c.By = append(c.By, "operator")
	}
	for _, group := range []struct{ name, field string }{{"month", "month"}, {"day", "day"}, {"hour", "hour_ms"}, {"operator", "operator"}, {"game", "game"}} {
		if slices.Contains(c.By, group.name) {
			req.GroupBy = append(req.GroupBy, group.name)
		} else {
			layout.omitted = append(layout.omitted, group.field)
		}
	}
	if slices.Contains(c.By, "hour") || c.NoPlayers {
		layout.omitted = append(layout.omitted, "players")
	}
	layout.withTotals = len(req.GetGroupBy()) > 0
	return c.run(ctx, std, c.Final, layout, func(r *reportRun) error {
		return r.printPages(req.GetFilter(), func(token string) (pagedReport, error) {
			req.PageToken = token
			return r.GetRevenue(ctx, req)
		})
	})
}

type reportFreeRounds struct{ reportRevenue }

func (*reportFreeRounds) Help() string {
	return reportHelp(`Free stakes are the rounds' face value, and free wins are what they cost the brand.
Net is GGR less the free wins.`, "  edgereel report free-rounds --by game")
}

// Run prints the report.
func (c *reportFreeRounds) Run(ctx context.Context, std *streams) error {
	return c.show(ctx, std, "currency free_rounds free_stakes_minor free_wins_minor ggr_minor net_minor")
}

type reportRTP struct {
	periodFlags
	gameFilterFlag
}

func (*reportRTP) Help() string {
	return reportHelp(`The actual RTP is wins divided by turnover. The mean RTP gives every round the same
weight, and a correct game's is within the band at least 99% of the time.
All figures are the game's own, without jackpots.`, "  edgereel report rtp --game comet-spins")
}

// Run prints the report.
func (c *reportRTP) Run(ctx context.Context, std *streams) error {
	layout := reportLayout{list: "rows", columns: "game version mode currency rounds actual_rtp mean_rtp declared_rtp band_low band_high verdict"}
	req := &edgereelv1.GetReturnsRequest{Filter: c.filter(c.Game), Limit: totalsPerPage}
	return c.run(ctx, std, c.Final, layout, func(r *reportRun) error {
		return r.printPages(req.GetFilter(), func(token string) (pagedReport, error) {
			req.PageToken = token
			return r.GetReturns(ctx, req)
		})
	})
}

type reportLargeWins struct {
	periodFlags
	gameFilterFlag
	MinWinMinor int64  `help:"Only wins of at least N minor units. It needs --currency." placeholder:"N" name:"min-win"`
	Limit       uint32 `help:"Wins to list for each currency, at most 1000." default:"20"`
}

func (*reportLargeWins) Help() string {
	return reportHelp("Lists the rounds with the largest wins in each currency, including free rounds.",
		"  edgereel report large-wins --currency EUR --min-win 100000 --limit 1000")
}

// Run prints the report.
func (c *reportLargeWins) Run(ctx context.Context, std *streams) error {
	layout := reportLayout{list: "rounds", columns: "closed_at_ms operator game round currency bet_minor win_minor", added: []string{"jackpot_minor"}, ifAny: "jackpot_minor"}
	req := &edgereelv1.ListLargeWinsRequest{Filter: c.filter(c.Game), MinWinMinor: c.MinWinMinor, Limit: c.Limit}
	return c.run(ctx, std, c.Final, layout, func(r *reportRun) error {
		res, err := r.ListLargeWins(ctx, req)
		if err := r.printPage(res, err); err != nil || c.MinWinMinor == 0 || len(res.GetRounds()) != int(c.Limit) {
			return err
		}
		fmt.Fprintln(std.err, "More wins may reach the minimum. Raise --limit, or choose fewer days.")
		return nil
	})
}

type reportTransactions struct {
	periodFlags
	ID string `help:"Find this transaction and its reversals, on any day." placeholder:"ID"`
}

func (*reportTransactions) Help() string {
	return reportHelp("Lists deposits, withdrawals, reversals, chargebacks and corrections.\nWith --id, it also names the payments that a restore has lost.",
		`  edgereel report transactions --day yesterday --final --csv > payments.csv
  edgereel report transactions --id dep-1001`)
}

// Run prints the payments page by page.
func (c *reportTransactions) Run(ctx context.Context, std *streams) error {
	layout := reportLayout{
		list: "transactions", columns: "time_ms operator kind transaction_id wallet currency amount_minor balance_minor reversed_kind",
		omitted: []string{"voided_by_epoch"}, added: []string{"reversed_kind"},
	}
	req := &edgereelv1.ListTransactionsRequest{Filter: c.filter(""), TransactionId: c.ID, Limit: 1000}
	return c.run(ctx, std, c.Final, layout, func(r *reportRun) error {
		return r.printPages(req.GetFilter(), func(token string) (pagedReport, error) {
			req.PageToken = token
			page, err := r.ListTransactions(ctx, req)
			r.printVoided(page.GetVoided())
			return page, err
		})
	})
}

// printVoided keeps lost payments out of the rows, which a program may take for proof of payment.
func (p *reportPrinter) printVoided(voided []*edgereelv1.ReportedTransaction) {
	out := p.std.out
	if p.asCSV || p.asJSON {
		out = p.std.err
	}
	for _, t := range voided {
		fmt.Fprintf(out, "The restore to epoch %d voided the %s %s of %s in wallet %s, made at %s UTC.\n", t.GetVoidedByEpoch(), printable(t.GetKind()),
			printable(t.GetTransactionId()), amount(t.GetAmountMinor(), t.GetExponent(), printable(t.GetCurrency())), printable(t.GetWallet()), clockTime(t.GetTimeMs()))
	}
}

type reportRounds struct {
	reportFlags
	Wallet string `arg:"" help:"Id of the wallet, or of its player."`
	Limit  uint32 `help:"Rounds to list, at most 1000." default:"20"`
}

func (*reportRounds) Help() string {
	return reportHelp("Lists open and closed rounds, newest first.", "  edgereel report rounds demo-eu --limit 5")
}

// Run prints the rounds.
func (c *reportRounds) Run(ctx context.Context, std *streams) error {
	layout := reportLayout{list: "rounds", columns: "opened_at_ms round game mode status currency cost_minor win_minor balance_minor", added: []string{"jackpot_minor"}, ifAny: "jackpot_minor"}
	return c.run(ctx, std, false, layout, func(r *reportRun) error {
		name := nameWallet(r.file, r.conn, c.Wallet, "")
		return name.call(ctx, func(named namedWallet) error {
			page, err := r.ListRounds(ctx, &edgereelv1.ListRoundsRequest{Wallet: named.id, Limit: c.Limit})
			if err == nil && len(page.GetRounds()) == 0 {
				err = r.refuseUnknownWallet(ctx, named.id)
			}
			return r.printPage(page, err)
		})
	})
}

// refuseUnknownWallet keeps a mistyped wallet, or another brand's, from passing for one that has not
// played. Reports must not depend on the wallet's shard, so any other failure is ignored.
func (r *reportRun) refuseUnknownWallet(ctx context.Context, id string) error {
	if claims, _ := token.Peek(r.file.OperatorToken); claims.AuditsCluster() {
		return nil // its reports cover other brands' wallets, which it cannot read
	}
	ctx, cancel := context.WithTimeout(ctx, currencyLookUpTime)
	defer cancel()
	_, err := r.operator.GetWallet(ctx, id, false)
	if code := client.CodeOf(err); code == codeUnknownWallet || code == codeWrongOperator {
		return err
	}
	return nil
}

type reportRound struct {
	reportFlags
	Round string `arg:"" help:"Round id, or an id that a seamless casino was sent for the round, its bet or its win."`
}

func (*reportRound) Help() string {
	return reportHelp("JSON and CSV include the game's output for each step, in base64.", "  edgereel report round 00f3a1…-17")
}

// Run prints the round.
func (c *reportRound) Run(ctx context.Context, std *streams) error {
	layout := reportLayout{list: "steps", columns: "time_ms kind step action choice round_win_minor balance_minor", omitted: []string{"jackpot"}}
	req := &edgereelv1.GetRoundRequest{Round: c.Round}
	return c.run(ctx, std, false, layout, func(r *reportRun) error {
		return r.printPages(nil, func(token string) (pagedReport, error) {
			req.PageToken = token
			return r.GetRound(ctx, req)
		})
	})
}
