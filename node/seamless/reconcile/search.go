package reconcile

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/wallet"
)

const (
	firstStepMS = 10 * 60 * 1000
	// rowSlackMS is how far a row's time may be from the ledger's, as with a wrong time zone.
	rowSlackMS = 24 * 60 * 60 * 1000
)

// search reads outwards from the period in doubling steps, for as long as that could explain a round.
func (c *Comparison) search(ctx context.Context, shards []*shardReader) error {
	var unexplained []*round
	for _, r := range c.rounds {
		if r.needs(c.period) != nothing {
			unexplained = append(unexplained, r)
		}
	}
	// The first step explains the rounds at the period's edges, and is cheaper than a scan of all wallets.
	if _, err := c.step(ctx, shards, unexplained, firstStepMS); err != nil {
		return err
	}
	for _, s := range shards {
		if s.covered.fromMS > 0 && slices.ContainsFunc(unexplained, func(r *round) bool { return r.wallet == "" }) {
			if err := s.readOpenRounds(ctx); err != nil {
				return err
			}
		}
	}
	for stepMS := int64(2 * firstStepMS); ; stepMS *= 2 {
		if moved, err := c.step(ctx, shards, unexplained, stepMS); err != nil || !moved {
			return err
		}
	}
}

// step reads further in each shard that may explain one of the rounds.
func (c *Comparison) step(ctx context.Context, shards []*shardReader, rounds []*round, stepMS int64) (moved bool, _ error) {
	for _, s := range shards {
		before, wanted := s.covered, nothing
		for _, r := range rounds {
			if r.shard == 0 || r.shard == s.id {
				wanted = wanted.with(r.needs(c.period))
			}
		}
		if err := s.widen(ctx, wanted, stepMS); err != nil {
			return false, err
		}
		moved = moved || s.covered != before
	}
	return moved, nil
}

// widen reads one step towards each end of a span.
func (s *shardReader) widen(ctx context.Context, wanted span, stepMS int64) error {
	if end := s.covered.toMS; wanted.toMS > end {
		if err := s.read(ctx, span{end, min(wanted.toMS, end+stepMS)}); err != nil {
			return err
		}
	}
	start := s.covered.fromMS
	if wanted.fromMS >= start {
		return nil
	}
	err := s.read(ctx, span{max(wanted.fromMS, start-stepMS), start})
	if code := api.DetailOf(err).GetCode(); code == "archived" || code == "history_missing" {
		s.noteIncomplete("Shard %d could not be searched before %s (%s). Earlier rounds count as unknown to the ledger.", s.id, timeText(start), code)
		s.covered.fromMS, err = 0, nil
	}
	return err
}

// needs returns the history that may have what the comparison of a round lacks.
func (r *round) needs(period Period) span {
	wanted := nothing
	if r.wallet == "" {
		for _, row := range r.rows {
			if row.TimeMS == 0 {
				return span{0, forever}
			}
			wanted = wanted.with(span{max(row.TimeMS-rowSlackMS, 0), row.TimeMS + rowSlackMS})
		}
		return wanted
	}
	if r.lacksAmount(period) != 0 {
		wanted.fromMS = 0
	}
	unfinished := len(r.items) == 0 && r.win == nil && r.deliveredMS == 0 && r.abandonedMS == 0
	if unfinished && (r.hasRow(wallet.ItemWin) || r.bet == nil && len(r.rows) > 0) {
		wanted.toMS = forever
	}
	return wanted
}

// lacksAmount returns a transaction whose amount is in a record that has not been read, or 0.
func (r *round) lacksAmount(period Period) wallet.ItemKind {
	switch {
	case r.win == nil && r.deliveredMS != 0 && (r.hasRow(wallet.ItemWin) || period.has(r.deliveredMS)):
		return wallet.ItemWin
	case r.wallet == "" || r.bet != nil:
	case r.hasRow(wallet.ItemBet) && (r.intent == nil || r.played()):
		return wallet.ItemBet
	case r.hasRow(wallet.ItemCancel) && r.intent == nil && !r.played():
		return wallet.ItemCancel
	}
	return 0
}

func (r *round) hasRow(kind wallet.ItemKind) bool {
	return slices.ContainsFunc(r.rows, func(row *Row) bool { return row.Kind == kind })
}
