package leader

import (
	"bytes"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// This file looks up a bet that was not played and has left the outbox, if its id does not lead to its
// records. No link does either, so the search scans the shard's journal, as far as one call may.

const (
	unplayedWindow = 4096
	noRound        = "This wallet has no round with that id. "
)

// withoutRound describes an id that none of the wallet's rounds has. The wallet was opened at openedSeq.
func (c *casinoSearch) withoutRound(openedSeq, headSeq uint64) (edgereelv1.TransactionState, string, error) {
	const neverSeen = noRound + "If the casino has booked it for this player, a restore may have undone it: `edgereel operator reconcile` tells."
	if c.item.Kind == wallet.ItemWin { // only a round has one
		return stateNeverSeen, neverSeen, nil
	}
	latest, complete, err := c.latestOfBet(openedSeq, headSeq)
	switch {
	case err != nil:
		return 0, "", err
	case latest != nil:
		state, meaning := c.afterOutbox(latest)
		return state, meaning, nil
	case complete:
		return stateNeverSeen, neverSeen, nil
	}
	return stateUnknown, noRound + "It may be a cancelled bet that is too old for this search, which `edgereel operator reconcile` finds.", nil
}

// afterOutbox describes an unplayed bet by the operation that took it or its cancellation from the outbox.
func (c *casinoSearch) afterOutbox(op wallet.Op) (edgereelv1.TransactionState, string) {
	const notBooked = "The bet was not played. The casino did not book it, so no cancellation was sent."
	delivery, _ := op.(*wallet.Delivery)
	switch {
	case itemOf(op).Kind == wallet.ItemCancel, delivery != nil && delivery.Outcome != wallet.BetNotBooked:
		return c.cancelled()
	case delivery == nil:
		return stateUnknown, noRound + "The bet was sent, and staff may have settled it after a restore: `edgereel operator reconcile` tells."
	case c.item.Kind == wallet.ItemCancel:
		return stateNeverSeen, notBooked
	}
	return stateCancelled, notBooked
}

// latestOfBet returns the newest operation on the bet's outbox items, or nil. complete reports
// whether the search has gone back to afterSeq.
func (c *casinoSearch) latestOfBet(afterSeq, headSeq uint64) (latest wallet.Op, complete bool, err error) {
	if _, err := c.record(headSeq); err != nil { // waits for the journal
		return nil, false, err
	}
	deadline := c.s.cfg.Now().Add(searchPerCall)
	for to := headSeq; to > afterSeq; to -= min(unplayedWindow, to) {
		if to < headSeq && (headSeq-to >= mostRead || c.s.cfg.Now().After(deadline)) {
			return nil, false, nil
		}
		err := c.s.cfg.Journal.Scan(max(afterSeq, to-min(unplayedWindow, to))+1, to, func(rec journal.Record) error {
			if !bytes.Contains(rec.Input, c.item.Bet[:]) || !bytes.Contains(rec.Input, c.id[:]) {
				return c.ctx.Err()
			}
			op, err := wallet.DecodeOp(rec.Input)
			if err != nil {
				return fmt.Errorf("read record %d: %w", rec.Seq, err)
			}
			if item := itemOf(op); item.Kind != 0 && item.Bet == c.item.Bet {
				latest = op
			}
			return nil
		})
		switch {
		case c.ctx.Err() != nil:
			return nil, false, late()
		case isGap(err):
			return nil, false, nil
		case err != nil || latest != nil:
			return latest, false, err
		}
	}
	return nil, true, nil
}

// itemOf returns the outbox item that an operation adds or changes, or the zero value.
func itemOf(op wallet.Op) wallet.ItemID {
	switch o := op.(type) {
	case *wallet.Intent:
		return wallet.ItemID{Bet: o.Bet, Kind: wallet.ItemBet}
	case *wallet.Delivery:
		return o.Item
	case *wallet.SettleItem:
		return o.Item
	}
	return wallet.ItemID{}
}
