package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/csvtext"
)

// walletStatement is `edgereel wallet statement`.
type walletStatement struct {
	reachFlags
	Wallet string `arg:"" help:"Id of the wallet, or of its player."`
	rangeFlags
	Last    int  `help:"List only the newest N operations (default 50 without --day, --from or --to)." placeholder:"N"`
	CSV     bool `help:"Print CSV for a spreadsheet." xor:"format"`
	Actors  bool `help:"Add the columns actor and person_verified to CSV output."`
	Amounts bool `help:"Add the columns amount, stake, win, paid, debt, grant, free_stake and capped to CSV output."`
}

func (*walletStatement) Help() string {
	return `Lists a wallet's operations in chronological order. The opening balance plus all
changes equals the closing balance. Times are ledger times in UTC, and a date means
the start of that day. In CSV output, text that a spreadsheet would treat as a
formula is prefixed with '.

The casino keeps a seamless wallet's balance. Such a statement shows what each step took
or paid, the balance that the player saw, and the casino's id for the round.

Exit codes: 0 listed, 1 shard unreachable, 2 usage.

Examples:
  edgereel wallet statement 00f3a1…
  edgereel wallet statement 00f3a1… --day yesterday
  edgereel wallet statement 00f3a1… --from 2026-11-01 --to 2026-12-01 --csv --amounts > november.csv
  edgereel wallet statement 00f3a1… --last 5 --json | jq .closing_minor`
}

// statementReport is the --json output of wallet statement.
type statementReport struct {
	Schema       int    `json:"schema"`
	Wallet       string `json:"wallet"`
	Currency     string `json:"currency"`
	Exponent     uint32 `json:"exponent"`
	OpeningMinor int64  `json:"opening_minor"` // the balance before the first line
	ClosingMinor int64  `json:"closing_minor"` // the balance after the last line
	// Earlier is the number of operations that cannot be listed because they predate
	// ledger version 5 or have been pruned.
	Earlier uint64 `json:"earlier"`
	// BeginsMS is the time at which the history begins, if earlier operations have been pruned.
	BeginsMS int64              `json:"begins_ms,omitempty"`
	Lines    []*operationReport `json:"lines"` // in chronological order

	Seamless bool `json:"seamless,omitempty"` // true if the casino keeps the balance, so that the ledger's balances and changes are 0
}

// operationReport is one operation of a wallet.
type operationReport struct {
	WalletSeq      uint64 `json:"wallet_seq"` // the operation's sequence number within the wallet
	TimeMS         int64  `json:"time_ms"`
	Kind           string `json:"kind"`         // deposit, withdraw, reverse, open_session, play, ...
	ChangeMinor    int64  `json:"change_minor"` // the change in the balance
	BalanceMinor   int64  `json:"balance_minor"`
	HeldMinor      int64  `json:"held_minor"`
	DebtMinor      int64  `json:"debt_minor"`
	CostMinor      int64  `json:"cost_minor"`       // the player's stake; negative for a refund
	WinMinor       int64  `json:"win_minor"`        // the step's win; negative if a refund voids wins
	AmountMinor    int64  `json:"amount_minor"`     // a payment's full amount; negative for a debit
	PaidMinor      int64  `json:"paid_minor"`       // a round's whole win, on the line that ends it
	GrantID        string `json:"grant_id"`         // set for a free round, its grant and its cancellation
	FreeStakeMinor int64  `json:"free_stake_minor"` // the stake that the promotion account paid
	CappedMinor    int64  `json:"capped_minor"`     // what a free round won beyond its grant's maximum

	CarryChangeFraction int64 `json:"carry_change_fraction,omitempty"` // the change in the wallet's carry_fraction

	Jackpot roundPrize `json:"jackpot,omitzero"` // the round's prize, which is part of paid_minor, and of win_minor on the pay_jackpot line

	Resolution          string `json:"resolution"` // refund, pay_win_so_far or play_on, if the line ends a round without its player
	Transaction         string `json:"transaction"`
	OriginalTransaction string `json:"original_transaction"` // the transaction that a reversal or chargeback names
	Game                string `json:"game"`
	Session             string `json:"session"`
	Round               string `json:"round"`
	Step                uint64 `json:"step"`
	Reason              string `json:"reason"`
	Person              string `json:"person"` // who approved or requested the operation
	ShardSeq            uint64 `json:"shard_seq"`
	ShardHash           string `json:"shard_hash"`

	Actor          string `json:"actor,omitempty"`           // the holder of the token that requested it, if that was recorded
	PersonVerified bool   `json:"person_verified,omitempty"` // true if a token authenticated person

	CasinoRound        string `json:"casino_round,omitempty"`         // the id by which the casino knows a seamless wallet's round
	CasinoBalanceMinor int64  `json:"casino_balance_minor,omitempty"` // the casino's balance that the player was shown

	Delivery string `json:"delivery,omitempty"` // of a win or refund: acknowledged, settled, ended or an outbox status
}

func newOperationReport(l *edgereelv1.StatementLine) *operationReport {
	if l == nil {
		return nil
	}
	return &operationReport{
		CarryChangeFraction: l.GetCarryChangeFraction(),
		AmountMinor:         l.GetAmountMinor(), PaidMinor: l.GetPaidMinor(), GrantID: l.GetGrantId(), FreeStakeMinor: l.GetFreeStakeMinor(), CappedMinor: l.GetCappedMinor(),
		WalletSeq: l.GetWalletSeq(), TimeMS: l.GetTimeMs(), Kind: l.GetKind(), ChangeMinor: l.GetChangeMinor(), BalanceMinor: l.GetBalanceMinor(),
		HeldMinor: l.GetHeldMinor(), DebtMinor: l.GetDebtMinor(), CostMinor: l.GetCostMinor(), WinMinor: l.GetWinMinor(),
		Transaction: l.GetTransactionId(), OriginalTransaction: l.GetOriginalTransactionId(), Game: l.GetGame(), Session: l.GetSession(),
		Round: l.GetRound(), Step: l.GetStep(), Reason: l.GetReason(), Person: l.GetPerson(), ShardSeq: l.GetShardSeq(), ShardHash: l.GetShardHash(),
		Actor: l.GetActor(), PersonVerified: l.GetPersonVerified(), Resolution: l.GetResolution(),
		CasinoRound: l.GetCasinoRound(), CasinoBalanceMinor: l.GetCasinoBalanceMinor(), Jackpot: newRoundPrize(l.GetJackpot()),
		Delivery: l.GetDelivery(),
	}
}

// Run prints the statement.
func (w *walletStatement) Run(ctx context.Context, std *streams) error {
	period, err := w.parse(time.Now())
	if err != nil {
		return err
	}
	req, err := w.request(period)
	if err != nil {
		return err
	}
	file, c, err := w.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	period.print(std.err)
	var report *statementReport
	err = nameWallet(file, c, w.Wallet, "").call(ctx, func(named namedWallet) (err error) {
		req.Wallet = named.id
		report, err = w.collect(ctx, c.Operator(file.OperatorToken), req)
		return err
	})
	switch {
	case err != nil:
		return err
	case w.JSON:
		return printJSON(std.out, report)
	case w.CSV:
		return report.csv(std.out, w.Actors, w.Amounts)
	}
	return report.print(std.out)
}

func (w *walletStatement) request(period timeRange) (*edgereelv1.GetStatementRequest, error) {
	switch {
	case w.Last < 0:
		return nil, usage("--last must not be negative")
	case w.JSON && w.CSV:
		return nil, usage("--json and --csv cannot be combined")
	case w.Last == 0 && w.rangeFlags == rangeFlags{}:
		w.Last = 50
	}
	return &edgereelv1.GetStatementRequest{Wallet: w.Wallet, FromMs: period.fromMS, ToMs: period.toMS, Limit: 500, NewestFirst: w.Last > 0}, nil
}

// collect fetches pages of the statement until it has all requested lines.
func (w *walletStatement) collect(ctx context.Context, o *client.Operator, req *edgereelv1.GetStatementRequest) (*statementReport, error) {
	report := &statementReport{Schema: 1, Lines: []*operationReport{}}
	for first := true; ; first = false {
		if w.Last > 0 {
			req.Limit = uint32(min(500, w.Last-len(report.Lines)))
		}
		page, err := o.GetStatement(ctx, req)
		if err != nil {
			return nil, err
		}
		if first {
			report.Wallet, report.Currency, report.Exponent, report.Seamless = page.GetWallet(), page.GetCurrency(), page.GetExponent(), page.GetSeamless()
			report.OpeningMinor, report.ClosingMinor = page.GetOpeningMinor(), page.GetClosingMinor()
		}
		report.BeginsMS = max(report.BeginsMS, page.GetBeginsMs())
		if report.Earlier = max(report.Earlier, page.GetEarlier()); req.GetNewestFirst() {
			report.OpeningMinor = page.GetOpeningMinor()
		} else {
			report.ClosingMinor = page.GetClosingMinor()
		}
		for _, l := range page.GetLines() {
			report.Lines = append(report.Lines, newOperationReport(l))
		}
		if req.Cursor = page.GetNextCursor(); req.GetCursor() == "" || w.Last > 0 && len(report.Lines) >= w.Last {
			break
		}
	}
	if req.GetNewestFirst() {
		slices.Reverse(report.Lines)
	}
	return report, nil
}

func (r *statementReport) print(out io.Writer) error {
	money := func(minor int64) string { return amount(minor, r.Exponent, r.Currency) }
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if r.Seamless {
		r.printSeamless(table, money)
		r.printPruned(table)
		return table.Flush()
	}
	fmt.Fprintln(table, "TIME\tOPERATION\tCHANGE\tBALANCE\tDETAILS")
	fmt.Fprintf(table, "\topening balance\t\t%s\t\n", money(r.OpeningMinor))
	for _, l := range r.Lines {
		change := ""
		if l.ChangeMinor != 0 {
			change = money(l.ChangeMinor)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", clockTime(l.TimeMS), l.Kind, change, money(l.BalanceMinor), l.details()+l.amounts(money))
	}
	fmt.Fprintf(table, "\tclosing balance\t\t%s\n", money(r.ClosingMinor))
	if r.printPruned(table); r.Earlier > 0 && r.BeginsMS == 0 {
		fmt.Fprintf(table, "%d earlier operations predate ledger version 5 and cannot be listed; the opening balance includes them\n", r.Earlier)
	}
	return table.Flush()
}

func (r *statementReport) printPruned(out io.Writer) {
	if r.BeginsMS != 0 {
		fmt.Fprintf(out, "History begins at %s. The wallet's %d earlier operations were deleted after the retention term.\n", clockTime(r.BeginsMS), r.Earlier)
	}
}

// printSeamless omits the opening and closing balances, because the ledger does not see the
// player's other transactions at the casino.
func (r *statementReport) printSeamless(table io.Writer, money func(int64) string) {
	fmt.Fprintln(table, "TIME\tOPERATION\tCHANGE\tCASINO BALANCE\tDETAILS")
	var netMinor int64
	for _, l := range r.Lines {
		change, balance := l.atCasino(money)
		netMinor += l.PaidMinor - l.CostMinor
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", clockTime(l.TimeMS), l.Kind, change, balance, l.details()+l.amounts(money))
	}
	fmt.Fprintf(table, "\ttotal\t%s\n", money(netMinor))
}

// atCasino formats a line's effect on the casino's balance, and that balance. Both are empty
// unless the line belongs to a round.
func (o *operationReport) atCasino(money func(int64) string) (change, balance string) {
	if o.CasinoRound == "" {
		return "", ""
	}
	return money(o.PaidMinor - o.CostMinor), money(o.CasinoBalanceMinor)
}

func clockTime(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.DateTime) }

// details returns the operation's ids, person and reason as text for display.
func (o *operationReport) details() string {
	var parts []string
	for _, p := range []struct{ name, value string }{
		{"", o.Transaction},
		{"undoes ", o.OriginalTransaction},
		{"", o.Game},
		{"round ", o.Round},
		{"casino round ", o.CasinoRound},
		{"", describeDelivery(o.Delivery)},
		{"free rounds ", o.GrantID},
		{"", o.Resolution},
		{"by ", o.Person},
		{"", o.Reason},
	} {
		if p.value != "" {
			parts = append(parts, p.name+printable(p.value))
		}
	}
	if o.Actor != "" {
		parts = append(parts, "token "+printable(o.Actor))
	}
	if o.Person != "" && !o.PersonVerified {
		parts = append(parts, "name unverified")
	}
	return strings.Join(parts, ", ")
}

// amounts returns the amounts that the change in the balance does not show, to follow details.
func (o *operationReport) amounts(money func(int64) string) string {
	var parts []string
	add := func(name string, minor int64) {
		if minor != 0 {
			parts = append(parts, name+" "+money(minor))
		}
	}
	if o.AmountMinor != o.ChangeMinor {
		add("amount", o.AmountMinor)
	}
	add("stake", o.CostMinor)
	add("free stake", o.FreeStakeMinor)
	add("win", o.WinMinor)
	if o.PaidMinor != o.WinMinor {
		add("paid", o.PaidMinor)
	}
	if o.Kind == "pay_jackpot" || o.PaidMinor != 0 {
		add("of which jackpot "+o.Jackpot.Pool+"/"+o.Jackpot.Tier, o.Jackpot.PrizeMinor)
	}
	add("capped", o.CappedMinor)
	add("debt", o.DebtMinor)
	if len(parts) == 0 {
		return ""
	}
	return " (" + strings.Join(parts, ", ") + ")"
}

// printable quotes text if it contains characters that need escaping, so that user
// input cannot control the terminal or break a table.
func printable(text string) string {
	if quoted := strconv.Quote(text); quoted != `"`+text+`"` {
		return quoted
	}
	return text
}

// csv prints the statement as CSV. Amounts are plain numbers. User input is escaped so
// that a spreadsheet does not treat it as a formula.
func (r *statementReport) csv(out io.Writer, actors, amounts bool) error {
	number := func(minor int64) string {
		text, _, _ := strings.Cut(amount(minor, r.Exponent, ""), " ")
		return text
	}
	w := csvtext.NewWriter(out)
	rows := [][]string{
		{"time", "operation", "change", "balance", "currency", "transaction", "undoes", "game", "round", "reason", "person", "shard_seq", "actor", "person_verified"},
		{"", "opening balance", "", number(r.OpeningMinor), r.Currency, "", "", "", "", "", "", "", "", ""},
	}
	for _, l := range r.Lines {
		rows = append(rows, []string{
			time.UnixMilli(l.TimeMS).UTC().Format("2006-01-02T15:04:05.000Z"), l.Kind, number(l.ChangeMinor), number(l.BalanceMinor), r.Currency,
			csvtext.Escape(l.Transaction), csvtext.Escape(l.OriginalTransaction), csvtext.Escape(l.Game), l.Round, csvtext.Escape(l.Reason), csvtext.Escape(l.Person), strconv.FormatUint(l.ShardSeq, 10),
			csvtext.Escape(l.Actor), strconv.FormatBool(l.PersonVerified),
		})
	}
	rows = append(rows, []string{"", "closing balance", "", number(r.ClosingMinor), r.Currency, "", "", "", "", "", "", "", "", ""})
	if !actors {
		for i, row := range rows {
			rows[i] = row[:len(row)-2]
		}
	}
	addColumns := func(header []string, cells func(*operationReport) []string) {
		rows[0] = append(rows[0], header...)
		for _, balance := range []int{1, len(rows) - 1} {
			rows[balance] = append(rows[balance], make([]string, len(header))...)
		}
		for i, l := range r.Lines {
			rows[i+2] = append(rows[i+2], cells(l)...)
		}
	}
	if amounts { // optional, so that the default columns stay those of v0.2.0
		addColumns([]string{"amount", "stake", "win", "paid", "debt", "grant", "free_stake", "capped"}, func(l *operationReport) []string {
			return []string{
				number(l.AmountMinor), number(l.CostMinor), number(l.WinMinor), number(l.PaidMinor),
				number(l.DebtMinor), csvtext.Escape(l.GrantID), number(l.FreeStakeMinor), number(l.CappedMinor),
			}
		})
	}
	if r.Seamless {
		addColumns([]string{"casino_round", "casino_change", "casino_balance"}, func(l *operationReport) []string {
			change, balance := l.atCasino(number)
			return []string{l.CasinoRound, change, balance}
		})
	}
	if err := w.WriteAll(rows); err != nil {
		return fmt.Errorf("print the statement: %w", err)
	}
	return nil
}
