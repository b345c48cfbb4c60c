package reconcile

import (
	"cmp"
	"fmt"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

// Report is the --json output of operator reconcile.
type Report struct {
	Schema   int    `json:"schema"`
	OK       bool   `json:"ok"` // true if differences and incomplete are empty
	Operator string `json:"operator"`
	FromMS   int64  `json:"from_ms"`
	ToMS     int64  `json:"to_ms"`
	Rows     int    `json:"rows"` // the rows that were compared
	// MatchedRounds counts the rounds that have no entry in the lists below.
	MatchedRounds int     `json:"matched_rounds"`
	Skipped       Skipped `json:"skipped"`
	Differences   []Entry `json:"differences"`
	// Undecided has the transactions that are still being sent, may be in a neighbouring file, or could not be compared.
	Undecided  []Entry  `json:"undecided"`
	Incomplete []string `json:"incomplete"` // why the ledger's side may lack rounds or amounts
	// NotCompared says what the verdict does not cover, such as players if the file has none.
	NotCompared []string `json:"not_compared"`
	Columns     []Column `json:"columns"`
}

// Entry is one transaction that the two sides do not both have in the same form.
type Entry struct {
	// Kind is described in [Wallets and payments](reference/wallets.md#kinds-of-differences).
	Kind        Kind   `json:"kind"`
	Transaction string `json:"transaction"`
	Line        int    `json:"line"`   // in the file; 0 if it has no such row
	Wallet      string `json:"wallet"` // empty if the ledger does not know the round
	Round       string `json:"round"`
	Currency    string `json:"currency"`
	Exponent    uint8  `json:"exponent"`
	CasinoMinor *int64 `json:"casino_minor"` // null if the file has no such row
	LedgerMinor *int64 `json:"ledger_minor"` // null if neither the ledger nor the outbox has it
	Says        string `json:"says"`
	Do          string `json:"do"`
}

// booking is a row with its amount.
type booking struct {
	*Row
	currency    wallet.Currency
	amountMinor int64
}

func (b *booking) String() string { return moneytext.Of(b.amountMinor, b.currency) }

// roundCheck compares one round.
type roundCheck struct {
	*round
	id     wallet.BetID
	period Period
	// hasLosses is true if the file has any win of 0.
	hasLosses bool
	// booked has the file's first row of each kind.
	booked map[wallet.ItemKind]*booking
	found  []Entry
}

// Report compares the two sides. It fails if a row's amount does not fit its currency.
func (c *Comparison) Report() (*Report, error) {
	report := &Report{
		Schema: 1, Operator: c.operator, FromMS: c.period.FromMS, ToMS: c.period.ToMS, Rows: len(c.file.Rows), Skipped: c.file.Skipped,
		Differences: []Entry{}, Undecided: []Entry{}, NotCompared: append([]string{}, slices.Concat(c.file.unread, c.notCompared)...), Columns: c.file.Columns,
	}
	if !c.file.hasColumn(roleStatus) {
		report.NotCompared = append(report.NotCompared, "Every row counts as booked. If the file has statuses, pass --column status=HEADING.")
	}
	hasLosses := slices.ContainsFunc(c.file.Rows, isLoss)
	for id, r := range c.rounds {
		check := &roundCheck{round: r, id: id, period: c.period, hasLosses: hasLosses, booked: map[wallet.ItemKind]*booking{}}
		for _, row := range r.rows {
			currency, err := c.currencyOf(row, r)
			if err != nil {
				return nil, err
			}
			minor, err := row.minor(currency)
			if err != nil {
				return nil, err
			}
			switch {
			case !row.scientific || minor == 0:
			case row.decimals < 0:
				c.noteIncomplete("Amounts such as 1.23E+07 lack whole units, so they cannot be shown to match. Use the casino's original file, or export plain numbers.")
			case row.decimals < int(currency.Exponent) && !row.inMinor && !slices.Contains(report.NotCompared, mayBeRounded):
				report.NotCompared = append(report.NotCompared, mayBeRounded) // programs write exact small amounts in this way too
			}
			check.book(&booking{row, currency, minor})
		}
		if check.compare(c.wrongOwners); len(check.found) == 0 && check.inPeriod() {
			report.MatchedRounds++
		}
		for _, e := range check.found {
			if e.Kind == NotCompared {
				c.noteIncomplete("Some transactions could not be compared. They are listed as %s.", NotCompared)
			}
			if e.Kind == InOutbox || e.Kind == NearEdge || e.Kind == NotCompared {
				report.Undecided = append(report.Undecided, e)
			} else {
				report.Differences = append(report.Differences, e)
			}
		}
	}
	for _, list := range [][]Entry{report.Differences, report.Undecided} {
		slices.SortFunc(list, func(a, b Entry) int {
			return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Do, b.Do), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Transaction, b.Transaction))
		})
	}
	report.Incomplete = append([]string{}, c.incomplete...)
	report.OK = len(report.Differences)+len(report.Incomplete) == 0
	return report, nil
}

// inPeriod reports whether either side has a transaction of the round in the period.
func (r *roundCheck) inPeriod() bool {
	return len(r.rows) > 0 || r.bet != nil && r.period.has(r.bet.timeMS) || r.win != nil && r.period.has(r.win.timeMS)
}

func (r *roundCheck) book(b *booking) {
	first := r.booked[b.Kind]
	if first == nil {
		r.booked[b.Kind] = b
		return
	}
	e := r.add(Duplicate, b.Kind, "the %s of %s repeats line %d", b.Kind, b, first.Line)
	e.Line, e.CasinoMinor = b.Line, &b.amountMinor
}

func (r *roundCheck) item(kind wallet.ItemKind) *edgereelv1.OutboxItem {
	if i := slices.IndexFunc(r.items, func(item *edgereelv1.OutboxItem) bool { return item.GetKind() == kind.String() }); i >= 0 {
		return r.items[i]
	}
	return nil
}

func (r *roundCheck) posted(kind wallet.ItemKind) *posting {
	switch kind {
	case wallet.ItemBet:
		return r.bet
	case wallet.ItemWin:
		return r.win
	default:
		return nil
	}
}

// add records an entry about one of the round's transactions. The result is valid until the next call.
func (r *roundCheck) add(kind Kind, of wallet.ItemKind, format string, args ...any) *Entry {
	e := Entry{Kind: kind, Transaction: wallet.ItemID{Bet: r.id, Kind: of}.String(), Wallet: r.wallet, Round: r.number, Says: fmt.Sprintf(format, args...), Do: advice[kind]}
	currency := r.currency
	if b := r.booked[of]; b != nil {
		e.Line, e.CasinoMinor, currency = b.Line, &b.amountMinor, cmp.Or(currency, b.currency)
		if (kind == UnknownBet || kind == InDoubt) && !r.hasLosses {
			e.Do = askForLosses + e.Do
		}
	}
	if p := r.posted(of); p != nil {
		e.LedgerMinor = &p.amountMinor
	} else if r.intent != nil && of != wallet.ItemWin && !r.played() {
		e.LedgerMinor = &r.intent.amountMinor
	}
	e.Currency, e.Exponent = currency.Code, currency.Exponent
	r.found = append(r.found, e)
	return &r.found[len(r.found)-1]
}

func (r *roundCheck) compare(wrongOwners map[owner]bool) {
	if kind := r.lacksAmount(r.period); kind != 0 {
		r.add(NotCompared, kind, "the ledger has this transaction, but its amount is in history that could not be read")
	}
	if r.played() {
		r.comparePlayed()
	} else if r.item(wallet.ItemBet) == nil {
		r.compareUnplayed()
	}
	for _, kind := range []wallet.ItemKind{wallet.ItemBet, wallet.ItemWin, wallet.ItemCancel} {
		if b := r.booked[kind]; b != nil && wrongOwners[r.ownerIn(b.Row)] {
			r.add(PlayerDiffers, kind, "the casino has booked the %s of %s for %q, who is not the player of wallet %s", kind, b, b.Player, r.wallet)
		}
		if item := r.item(kind); item != nil && (kind != wallet.ItemBet || r.bet == nil) {
			r.describeItem(kind, item)
		}
	}
}

// comparePlayed compares a round that the ledger has.
func (r *roundCheck) comparePlayed() {
	r.comparePosting(wallet.ItemBet, MissingBet, BetDiffers)
	r.comparePosting(wallet.ItemWin, MissingWin, WinDiffers)
	if win := r.booked[wallet.ItemWin]; win != nil && r.win == nil && r.deliveredMS == 0 {
		r.add(SettledOpenRound, wallet.ItemWin, "the casino has paid %s, but round %s is still open", win, r.number)
	}
	if refund := r.booked[wallet.ItemCancel]; refund != nil {
		r.add(CancelledRound, wallet.ItemCancel, "the casino has refunded %s, but round %s was played", refund, r.number)
	}
}

func (r *roundCheck) comparePosting(kind wallet.ItemKind, missing, differs Kind) {
	switch p, b := r.posted(kind), r.booked[kind]; {
	case p == nil:
	case b != nil:
		if b.amountMinor != p.amountMinor || b.currency.Code != r.currency.Code {
			r.add(differs, kind, "the casino has a %s of %s, and the ledger one of %s", kind, b, moneytext.Of(p.amountMinor, r.currency))
		}
	case !r.period.has(p.timeMS) && !r.period.has(r.dueMS(kind)), kind == wallet.ItemWin && r.item(kind) != nil:
	case p.amountMinor == 0:
		// Many casinos export only the transactions that moved money.
	case r.period.nearStart(r.dueMS(kind)), r.period.nearEnd(r.dueMS(kind)):
		r.add(NearEdge, kind, "the file lacks a %s of %s", kind, moneytext.Of(p.amountMinor, r.currency))
	case p.timeMS < r.period.FromMS:
		r.add(missing, kind, "the file lacks the late %s of %s in round %s, which ended at %s", kind, moneytext.Of(p.amountMinor, r.currency), r.number, timeText(p.timeMS))
	default:
		r.add(missing, kind, "the file lacks the %s of %s in round %s", kind, moneytext.Of(p.amountMinor, r.currency), r.number)
	}
}

// dueMS returns the time by which the casino has booked a posting. A late win thus belongs to the
// file of its delivery.
func (r *roundCheck) dueMS(kind wallet.ItemKind) int64 {
	if kind == wallet.ItemBet {
		return r.posted(kind).timeMS
	}
	return cmp.Or(r.deliveredMS, forever)
}

func (r *roundCheck) describeItem(kind wallet.ItemKind, item *edgereelv1.OutboxItem) {
	amount, atCasino := moneytext.Of(item.GetAmountMinor(), r.currency), "the file lacks it"
	if r.booked[kind] != nil {
		atCasino = "the casino has booked it"
	}
	switch wallet.ItemStatus(item.GetStatus()) {
	case wallet.ItemRefused:
		e := r.add(Refused, kind, "the %s of %s is in the outbox, refused with %.64q, and %s", kind, amount, item.GetRefusal(), atCasino)
		if r.booked[kind] != nil {
			e.Do = removeItem
		}
	case wallet.ItemInDoubt:
		if end := cmp.Or(r.booked[wallet.ItemWin], r.booked[wallet.ItemCancel]); end != nil {
			r.add(InDoubt, kind, "the bet of %s is from before a restore, and the casino has ended its round with a %s of %s", amount, end.Kind, end).Do = removeItem
		} else if r.booked[kind] == nil && r.period.nearStart(item.GetCreatedAtMs()) {
			r.add(InDoubt, kind, "the bet of %s is from before a restore, and may be older than the file", amount).Do = widenForInDoubt
		} else {
			r.add(InDoubt, kind, "the bet of %s is from before a restore, %s, and its round has no win or refund", amount, atCasino)
		}
	default:
		if slices.ContainsFunc(r.found, func(e Entry) bool { return e.Kind == RefundWithoutBet || e.Kind == MissingRefund }) {
			return // the advice to do nothing would contradict that entry
		}
		r.add(InOutbox, kind, "the %s of %s is in the outbox with the status %s, and %s", kind, amount, item.GetStatus(), atCasino)
	}
}
