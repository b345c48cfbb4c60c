package reconcile

import (
	"context"
	"errors"
	"fmt"
	"iter"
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
// feed, so that a bet that is played in between is in at least one of them.
type Comparison struct {
	period Period
	file   *File
	rounds map[wallet.BetID]*round
	// currencies has the brand's own currencies, and used those of its rounds.
	currencies, used map[string]wallet.Currency
	incomplete       []string
}

// round has everything that is known about one casino round.
type round struct {
	rows  []*Row
	items []*edgereelv1.OutboxItem
	// bet and win are the ledger's. A round that is not in the file has only those in the period.
	bet, win       *posting
	wallet, number string
	currency       wallet.Currency
}

type posting struct{ amountMinor, timeMS int64 }

// NewComparison returns a comparison with an empty ledger.
func NewComparison(file *File, brand *edgereelv1.Brand, period Period) *Comparison {
	c := &Comparison{period: period, file: file, rounds: map[wallet.BetID]*round{}, currencies: map[string]wallet.Currency{}, used: map[string]wallet.Currency{}}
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
	}
	return err
}

// maxWatermarkAge is well above the interval at which an idle shard's watermark advances.
const maxWatermarkAge = 3 * time.Minute

// AddShard reads a shard's feed from its beginning to its present head. The whole history is
// needed, because a round can stay open for any time.
func (c *Comparison) AddShard(ctx context.Context, shard uint32, feed iter.Seq2[*edgereelv1.FollowResponse, error]) error {
	var head uint64
	for res, err := range feed {
		switch {
		case err != nil:
			return fmt.Errorf("read the feed of shard %d: %w", shard, err)
		case res.GetRewind() != nil:
			return errors.New("the cluster was restored while its feed was read: run the command again")
		case res.GetPruned() != nil:
			if beginsMS := res.GetPruned().GetBeginsMs(); c.period.FromMS < beginsMS {
				c.incomplete = append(c.incomplete, fmt.Sprintf("Shard %d has deleted its history before %s UTC after the retention term. Earlier rounds count as unknown to the ledger.",
					shard, time.UnixMilli(beginsMS).UTC().Format(time.DateTime)))
			}
		case res.GetGap() != nil:
			c.incomplete = append(c.incomplete, fmt.Sprintf("Shard %d has written off part of its history. The rounds in that part count as unknown to the ledger.", shard))
		}
		for _, e := range res.GetEvents() {
			if err := c.addEvent(e); err != nil {
				return err
			}
		}
		if head == 0 {
			head = res.GetHeadSeq()
		}
		if res.GetCursor().GetSeq() < head {
			continue
		}
		if at := res.GetWatermarkMs(); at != 0 && at < c.period.ToMS-maxWatermarkAge.Milliseconds() {
			c.incomplete = append(c.incomplete, fmt.Sprintf("The voter that served shard %d has no records after %s UTC. Run `edgereel doctor`, and then this command again.",
				shard, time.UnixMilli(at).UTC().Format(time.DateTime)))
		}
		return nil
	}
	return errors.Join(fmt.Errorf("the feed of shard %d ended early", shard), ctx.Err())
}

func (c *Comparison) addEvent(e *edgereelv1.FeedEvent) error {
	if e.GetCasinoRound() == "" || !e.GetOpensRound() && !e.GetClosesRound() {
		return nil
	}
	id, err := wallet.ParseItemID(e.GetCasinoRound() + "-bet")
	if err != nil {
		return err
	}
	currency := wallet.Currency{Code: e.GetCurrency(), Exponent: uint8(e.GetExponent())}
	if c.used[currency.Code] = currency; c.rounds[id.Bet] == nil && !c.period.has(e.GetTimeMs()) {
		return nil
	}
	r := c.round(id.Bet)
	r.wallet, r.number, r.currency = e.GetWallet(), e.GetRound(), currency
	if e.GetOpensRound() {
		r.bet = &posting{e.GetCostMinor(), e.GetTimeMs()}
	}
	if e.GetClosesRound() { // a refund is a negative cost, which reaches the casino as the win
		r.win = &posting{e.GetWinMinor() - min(e.GetCostMinor(), 0), e.GetTimeMs()}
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
		return wallet.Currency{}, fmt.Errorf("line %d: %.20q is not one of the operator's currencies: write a code such as EUR", row.Line, row.Currency)
	case len(c.used) == 1:
		for _, only := range c.used {
			return only, nil
		}
	}
	return wallet.Currency{}, fmt.Errorf("line %d: the ledger does not know this round, so the file must give its currency: add a column with the heading currency", row.Line)
}
