package sqlstore

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// changes holds the rows that a batch adds or a rewind removes.
type changes struct {
	rounds       []round
	steps        []step
	transactions []transaction
	prizes       []prize
	casinoRounds [][]any
	// openBefore and openAfter have the steps' rounds that are open before the first step and after the last.
	openBefore, openAfter []round
}

// allSteps includes the steps that have no row of their own.
func (c *changes) allSteps() iter.Seq[*step] {
	return func(yield func(*step) bool) {
		for i := range c.steps {
			if !yield(&c.steps[i]) {
				return
			}
		}
		for i := range c.rounds {
			if s, only := c.rounds[i].onlyStep(); only && !yield(&s) {
				return
			}
		}
	}
}

// ingest stores a shard's events. currentZones is nil unless it has returned errNeedsZones.
func (s *Store) ingest(ctx context.Context, tx dbTx, shard int64, events []*edgereelv1.FeedEvent, currentZones map[string]Zone) (err error) {
	zones := zoneFollower{tx: tx, log: s.cfg.Logger, shard: shard, current: currentZones}
	if zones.calendars, err = readShardCalendars(ctx, tx, shard); err != nil {
		return err
	}
	open, err := takeOpenRounds(ctx, tx, events)
	if err != nil {
		return err
	}
	c := changes{rounds: make([]round, 0, len(events)), openBefore: slices.Collect(maps.Values(open))}
	for _, e := range events {
		day, err := zones.dayOf(ctx, e)
		if err != nil {
			return err
		}
		switch op := operationOf(e, day); {
		case e.GetRound() != "":
			c.addStep(open, e, op)
		case e.GetTransactionId() != "", e.GetChangeMinor() != 0:
			c.transactions = append(c.transactions, transactionOf(e, op))
		}
	}
	if err := zones.store(ctx); err != nil {
		return err
	}
	c.openAfter = slices.Collect(maps.Values(open))
	if err := insertRows(ctx, tx, "open_rounds", roundColumns, c.openAfter); err != nil {
		return err
	}
	if err := insertRows(ctx, tx, "rounds", roundColumns, c.rounds); err != nil {
		return err
	}
	if err := insertRows(ctx, tx, "steps", stepColumns, c.steps); err != nil {
		return err
	}
	if err := insertRows(ctx, tx, "transactions", transactionColumns, c.transactions); err != nil {
		return err
	}
	if err := insertRows(ctx, tx, "jackpot_prizes", prizeColumns, c.prizes); err != nil {
		return err
	}
	if err := insertCasinoRounds(ctx, tx, c.casinoRounds); err != nil {
		return err
	}
	if err := noteSeamless(ctx, tx, events); err != nil {
		return err
	}
	if err := c.updateTotals(ctx, tx, add, c.rounds); err != nil {
		return err
	}
	return raiseWinBounds(ctx, tx, c.rounds)
}

func operationOf(e *edgereelv1.FeedEvent, day string) operation {
	return operation{
		shard: int64(e.GetShard()), epoch: int64(e.GetEpoch()), seq: int64(e.GetSeq()), timeMS: e.GetTimeMs(),
		day: day, kind: e.GetKind(), operator: storable(e.GetOperator()), wallet: e.GetWallet(),
		currency: storable(e.GetCurrency()), exponent: int64(e.GetExponent()), changeMinor: e.GetChangeMinor(), balanceMinor: e.GetBalanceMinor(),
	}
}

func transactionOf(e *edgereelv1.FeedEvent, op operation) transaction {
	return transaction{operation: op, amountMinor: e.GetAmountMinor(), id: e.GetTransactionId(), originalID: e.GetOriginalTransactionId(), actor: e.GetActor()}
}

// takeOpenRounds deletes and returns the open rounds that the events continue.
func takeOpenRounds(ctx context.Context, tx dbTx, events []*edgereelv1.FeedEvent) (map[string]round, error) {
	var ids []string
	for _, e := range events {
		if e.GetRound() != "" && !(e.GetOpensRound() && e.GetClosesRound()) {
			ids = append(ids, e.GetRound())
		}
	}
	open := map[string]round{}
	if len(ids) == 0 {
		return open, nil
	}
	var r round
	err := tx.query(ctx, "DELETE FROM open_rounds WHERE round = ANY($1) RETURNING "+roundColumns, []any{ids}, r.fields(), func() { open[r.id] = r })
	return open, err
}

func (c *changes) addStep(open map[string]round, e *edgereelv1.FeedEvent, op operation) {
	r, known := open[e.GetRound()]
	played := e.GetKind() == "play"
	if !known {
		if !played && !e.GetClosesRound() {
			return // such as an incident on the first step, which opens no round
		}
		if r = newRound(e); e.GetCasinoRound() != "" {
			c.casinoRounds = append(c.casinoRounds, []any{storable(e.GetCasinoRound()), op.shard, op.seq, op.timeMS, op.day, r.id})
		}
	}
	r.operation, r.resolution = op, ""
	if played {
		r.winMinor = e.GetRoundWinMinor()
	}
	if won := e.GetJackpot(); won != nil {
		r.jackpot.pool, r.jackpot.winMinor = won.GetPool(), won.GetPrizeMinor()
		c.prizes = append(c.prizes, prize{op, r.id, won.GetPool(), won.GetTier(), won.GetPrizeMinor(), e.GetJackpotSeedMinor()})
	}
	s := step{op, r.id, e.GetCostMinor(), e.GetWinMinor(), r.winMinor}
	if e.GetClosesRound() {
		r.status, r.winMinor, r.jackpot.winMinor, r.resolution = statusClosed, e.GetWinMinor(), e.GetJackpotWinMinor(), e.GetResolution()
		if r.resolution == "refund" {
			r.status, r.costMinor = statusRefunded, cmp.Or(r.costMinor, -e.GetCostMinor())
		}
		delete(open, r.id)
		c.rounds = append(c.rounds, r)
	} else {
		open[r.id] = r
	}
	if _, only := r.onlyStep(); !only {
		c.steps = append(c.steps, s)
	}
}

// newRound starts a round from its first event. After a gap, that need not be its opening.
func newRound(e *edgereelv1.FeedEvent) round {
	_, number := splitRoundID(e.GetRound())
	return round{
		id: e.GetRound(), number: number, openedSeq: int64(e.GetSeq()), openedMS: e.GetTimeMs(), status: statusOpen,
		betMinor: e.GetBetMinor(), costMinor: max(0, e.GetCostMinor()), freeStakeMinor: max(0, e.GetPromotionMinor()),
		session: e.GetSession(), game: storable(e.GetGame()), moduleDigest: e.GetModuleDigest(), mode: storable(e.GetMode()),
		jurisdiction: e.GetJurisdiction(), grant: e.GetGrant(), jackpot: jackpotOf(e),
	}
}

func splitRoundID(id string) (wallet string, number int64) {
	wallet, digits, _ := strings.Cut(id, "-")
	number, _ = strconv.ParseInt(digits, 10, 64) // a malformed id matches no round
	return wallet, number
}
