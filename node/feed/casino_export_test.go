package feed

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"

	"github.com/edgereel/edgereel/internal/csvtext"
	"github.com/edgereel/edgereel/node/seamless/reconcile"
	"github.com/edgereel/edgereel/wallet"
)

// spelling is one way to write some columns of an export. Headings and cells are separated by |.
type spelling struct {
	headings string
	cells    func(bookRow) string
	// flag is what the command must ask for, unless explain has changed the format.
	flag    string
	explain func(*reconcile.Format)
}

func either[T any](first bool, a, b T) T {
	if first {
		return a
	}
	return b
}

func (r bookRow) major(mark string) string {
	return fmt.Sprintf("%d%s%02d", r.amountMinor/100, mark, r.amountMinor%100)
}

func (r bookRow) typeIn(bet, win, cancel string) string {
	return either(r.Kind == wallet.ItemBet, bet, either(r.Kind == wallet.ItemWin, win, cancel))
}

func (r bookRow) pamType() string {
	return either(r.free, "PROMO", "") + r.typeIn("WITHDRAW", "DEPOSIT", "CANCEL")
}

func spell(headings string, cells func(bookRow) string) spelling {
	return spelling{headings: headings, cells: cells}
}

func (s spelling) needs(flag string, explain func(*reconcile.Format)) spelling {
	s.flag, s.explain = flag, explain
	return s
}

func statuses(heading, booked, declined string) spelling {
	return spell(heading, func(r bookRow) string { return either(r.declined, declined, booked) })
}

func unknownStatuses(booked, declined string) spelling {
	return statuses("status", booked, declined).needs("--not-booked", func(f *reconcile.Format) { f.Booked, f.NotBooked = []string{booked}, []string{declined} })
}

func times(headings, layout string) spelling {
	return spell(headings, func(r bookRow) string { return time.UnixMilli(r.timeMS).UTC().Format(layout) })
}

// spellings has the alternatives for the id, the amount, the status, the time and the player.
var spellings = [][]spelling{
	{
		spell("transaction_id", bookRow.String),
		spell("ID|providerTransactionId|transactionType", func(r bookRow) string { return "17|" + strings.ToUpper(r.String()) + "|" + r.pamType() }),
		spell("providerRoundId|transactionType", func(r bookRow) string { return r.Bet.String() + "|" + r.pamType() }),
		spell("id|Round ID|Type", func(r bookRow) string { return "17|" + r.Bet.String() + "|" + r.typeIn("Bet", "Win", "Rollback") }),
		spell("Referenz", bookRow.String).needs("--column id", func(f *reconcile.Format) { f.Columns["id"] = "Referenz" }),
	},
	{
		spell("amount|currency", func(r bookRow) string { return r.major(".") + "|" + r.currency }),
		spell("Amount", func(r bookRow) string { return r.typeIn("-", "", "") + r.major(",") + "\u00a0" + r.currency }),
		spell("cashAmount|Currency", func(r bookRow) string { return "(" + r.major(".") + "0000)|" + strings.ToLower(r.currency) }),
		spell("amount_minor|currency", func(r bookRow) string { return fmt.Sprint(r.amountMinor, "|", r.currency) }),
		spell("Debit|Credit|Currency", func(r bookRow) string {
			return either(r.Kind == wallet.ItemBet, r.major(".")+"||", "0.00|"+r.major(".")+"|") + r.currency
		}),
	},
	{
		statuses("status", "success", "failed"),
		statuses("State", "TS_SUCCESS", "TS_DECLINED"),
		statuses("result", " OK ", "FAIL"),
		statuses("status|result", "completed|ok", "completed|error"),
		statuses("Ergebnis", "ok", "failed").needs("--column status", func(f *reconcile.Format) { f.Columns["status"] = "Ergebnis" }),
		unknownStatuses("ok", "pending"),
		unknownStatuses("ok", "cancelled"),
		unknownStatuses("ok", ""),
		unknownStatuses("1", "0"),
		unknownStatuses("0", "1"),
	},
	{
		times("time", time.RFC3339Nano),
		times("Created At", "02.01.2006 15:04"),
		times("Date|Time", "2-Jan-2006|15:04:05"),
		times("date", time.DateOnly),
		times("weekday", "Monday"),
		times("time", "02/01/2006 15:04").needs("--date-order", func(f *reconcile.Format) { f.DateOrder = "dmy" }),
		times("time", "1/2/06 3:04 PM").needs("--date-order", func(f *reconcile.Format) { f.DateOrder = "mdy" }),
		spell("timestamp", func(r bookRow) string { return fmt.Sprint(r.timeMS) }),
	},
	{
		spell("player", func(r bookRow) string { return r.player }),
		spell("Player ID", func(r bookRow) string { return csvtext.Escape(r.player) }),
		spell("user_id", func(r bookRow) string { return `="` + r.player + `"` }),
	},
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// export saves rows in a random order, with a random separator, line ending, title, total and encoding.
func (c *casino) export(rows []bookRow, columns []spelling) string {
	separator, end := oneOf(c.random, ",", ";", "\t"), oneOf(c.random, "\n", "\r\n", "\r", "\n\n")
	line := func(text func(spelling) string) string {
		var cells []string
		for _, s := range columns {
			for cell := range strings.SplitSeq(text(s), "|") {
				cells = append(cells, either(strings.ContainsAny(cell, separator+`"`), `"`+strings.ReplaceAll(cell, `"`, `""`)+`"`, cell))
			}
		}
		return strings.Join(cells, separator)
	}
	lines := []string{oneOf(c.random, "", "Transactions, March"+end) + line(func(s spelling) string { return s.headings })}
	for _, i := range c.random.Perm(len(rows)) {
		lines = append(lines, line(func(s spelling) string { return s.cells(rows[i]) }))
	}
	saved := oneOf[encoding.Encoding](c.random, unicode.UTF8, unicode.UTF8BOM, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM))
	text, err := saved.NewEncoder().String(strings.Join(lines, end) + oneOf(c.random, "", end, end+"Total"+separator+"12"))
	if err != nil {
		c.t.Fatal(err)
	}
	return text
}

// columnsWith returns random spellings around a given one.
func (c *casino) columnsWith(group int, s spelling) (columns []spelling) {
	for _, i := range c.random.Perm(len(spellings)) {
		columns = append(columns, either(i == group, s, oneOf(c.random, spellings[i]...)))
	}
	return columns
}

// formatFor explains the columns, except for those that need the omitted flags.
func formatFor(columns []spelling, omitted ...string) reconcile.Format {
	format := reconcile.Format{Columns: map[string]string{}}
	for _, s := range columns {
		if s.explain != nil && !slices.Contains(omitted, s.flag) {
			s.explain(&format)
		}
	}
	return format
}
