package reconcile

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// Period is a range of time that includes its start but not its end. Transactions within Margin
// of either bound may be in a neighbouring file, because the two sides' clocks differ.
type Period struct {
	FromMS, ToMS int64
	Margin       time.Duration
}

func (p Period) has(ms int64) bool { return p.FromMS <= ms && ms < p.ToMS }

func (p Period) nearStart(ms int64) bool { return ms < p.FromMS+p.Margin.Milliseconds() }
func (p Period) nearEnd(ms int64) bool   { return ms >= p.ToMS-p.Margin.Milliseconds() }

// Comparison collects both sides' records of an operator's rounds. Add the outbox before the
// ledger, so that a bet that is played in between is in at least one of them.
type Comparison struct {
	operator string
	period   Period
	file     *File
	rounds   map[wallet.BetID]*round
	// currencies has the brand's own currencies, and used those of its rounds.
	currencies, used        map[string]wallet.Currency
	wrongOwners             map[owner]bool
	incomplete, notCompared []string
}

// round has everything that is known about one casino round.
type round struct {
	rows  []*Row
	items []*edgereelv1.OutboxItem
	// intent, bet and win are the ledger's.
	intent, bet, win *posting
	// deliveredMS is when the win left the outbox, and abandonedMS when an unplayed bet or its
	// cancellation did. notBooked is set if that was without a refund.
	deliveredMS, abandonedMS int64
	notBooked, erased        bool
	// wallet is empty if the ledger does not know the bet, and shard is 0 if only the outbox does.
	wallet, number string
	shard          uint32
	currency       wallet.Currency
}

type posting struct{ amountMinor, timeMS int64 }

// earlierMS is the time of a posting whose record precedes what has been read.
const earlierMS = -1

func (r *round) played() bool { return r.bet != nil || r.win != nil || r.deliveredMS != 0 }

// NewComparison returns a comparison with an empty ledger.
func NewComparison(file *File, brand *edgereelv1.Brand, period Period) *Comparison {
	c := &Comparison{
		operator: brand.GetOperator(), period: period, file: file, rounds: map[wallet.BetID]*round{},
		wrongOwners: map[owner]bool{}, currencies: map[string]wallet.Currency{}, used: map[string]wallet.Currency{},
	}
	for _, own := range brand.GetCurrencies() {
		c.currencies[own.GetCurrency()] = wallet.Currency{Code: own.GetCurrency(), Exponent: uint8(own.GetExponent())}
	}
	for i := range file.Rows {
		r := c.round(file.Rows[i].Bet)
		r.rows = append(r.rows, &file.Rows[i])
	}
	return c
}

func (c *Comparison) round(id wallet.BetID) *round {
	if c.rounds[id] == nil {
		c.rounds[id] = &round{}
	}
	return c.rounds[id]
}

// AddItem adds an item of the operator's outbox.
func (c *Comparison) AddItem(item *edgereelv1.OutboxItem) error {
	id, err := wallet.ParseItemID(item.GetTransactionId())
	if err == nil && (item.GetCreatedAtMs() < c.period.ToMS || c.rounds[id.Bet] != nil) {
		r := c.round(id.Bet)
		r.items, r.wallet, r.number = append(r.items, item), item.GetWallet(), item.GetRound()
		r.currency = wallet.Currency{Code: item.GetCurrency(), Exponent: uint8(item.GetExponent())}
		if id.Kind == wallet.ItemWin {
			r.win = &posting{item.GetAmountMinor(), item.GetCreatedAtMs()}
		} else {
			r.intent = &posting{item.GetAmountMinor(), earlierMS}
		}
	}
	return err
}

func (c *Comparison) noteIncomplete(format string, args ...any) {
	if reason := fmt.Sprintf(format, args...); !slices.Contains(c.incomplete, reason) {
		c.incomplete = append(c.incomplete, reason)
	}
}

// addRecord adds a record of a shard. Records may repeat.
func (c *Comparison) addRecord(shard uint32, record *edgereelv1.SeamlessRecord) error {
	id, err := wallet.ParseItemID(record.GetCasinoRound() + "-bet")
	if err != nil {
		return err
	}
	currency, p := wallet.Currency{Code: record.GetCurrency(), Exponent: uint8(record.GetExponent())}, &posting{record.GetAmountMinor(), record.GetTimeMs()}
	if c.used[currency.Code] = currency; c.rounds[id.Bet] == nil && !c.period.has(p.timeMS) {
		return nil
	}
	r := c.round(id.Bet)
	r.shard, r.wallet, r.number, r.currency, r.erased = shard, record.GetWallet(), cmp.Or(record.GetRound(), r.number), currency, record.GetErased()
	switch kind := record.GetKind(); kind {
	case edgereelv1.SeamlessRecord_KIND_INTENT:
		r.intent = p
	case edgereelv1.SeamlessRecord_KIND_BET:
		r.bet = p
	case edgereelv1.SeamlessRecord_KIND_WIN:
		r.win = p
	case edgereelv1.SeamlessRecord_KIND_WIN_DELIVERED:
		r.deliveredMS = p.timeMS
	case edgereelv1.SeamlessRecord_KIND_CANCELLED, edgereelv1.SeamlessRecord_KIND_NOT_BOOKED:
		r.abandonedMS, r.notBooked = p.timeMS, kind == edgereelv1.SeamlessRecord_KIND_NOT_BOOKED
	default:
		c.noteIncomplete("Shard %d has records of a kind that this command does not know. Use the cluster's version of edgereel.", shard)
	}
	return nil
}

// currencyOf returns a row's currency. Without a column, it is the round's, or the only one that
// the operator has used.
func (c *Comparison) currencyOf(row *Row, r *round) (wallet.Currency, error) {
	switch own, isOwn := c.currencies[row.Currency]; {
	case r.currency.Code != "" && (row.Currency == "" || row.Currency == r.currency.Code):
		return r.currency, nil
	case isOwn:
		return own, nil
	case row.Currency != "":
		if known, ok := wallet.LookUpCurrency(row.Currency); ok {
			return known, nil
		}
		return wallet.Currency{}, fmt.Errorf("line %d: %.20q is not one of the operator's currencies: write a code such as EUR, or pass --column currency=HEADING", row.Line, row.Currency)
	case len(c.used) == 1:
		for _, only := range c.used {
			return only, nil
		}
	}
	return wallet.Currency{}, fmt.Errorf("line %d: the ledger does not know this round, so the file must give its currency: add a column with the heading currency, or pass --column currency=HEADING", row.Line)
}
