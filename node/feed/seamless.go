package feed

import (
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/amounts"
)

const (
	// maxUndelivered limits the wins that a stream remembers. It searches for any other.
	maxUndelivered = 1 << 16
	// maxWinDistance limits the wallet's operations between a win and its delivery. There are few,
	// because a player who is owed money cannot bet.
	maxWinDistance = 1024
)

// addSeamless adds what a journal record says about a bet, if the caller may see it.
func (r *reader) addSeamless(input []byte, res *wallet.Result) error {
	p, bet := r.period, res.Casino.Bet
	if bet.IsZero() {
		return nil
	}
	var operator string
	var currency wallet.Currency
	var exists bool
	r.replica.Group.View(func(s *wallet.Shard) {
		operator, currency, exists = s.Owner(res.Wallet)
		if _, known := p.erased[res.Wallet]; !known && r.selects(operator) {
			p.erased[res.Wallet] = s.Closed(res.Wallet)
		}
	})
	if !exists {
		return errCatchingUp() // a snapshot is being installed
	}
	if !r.selects(operator) {
		return nil
	}
	op, err := wallet.DecodeOp(input)
	if err != nil {
		return fmt.Errorf("decode record %d of shard %d: %w", res.Seq, r.shard, err)
	}
	for _, record := range seamlessRecordsOf(op, res) {
		record.CasinoRound, record.TimeMs, record.Wallet, record.Erased = bet.String(), res.TimeMS, res.Wallet.String(), p.erased[res.Wallet]
		record.Currency, record.Exponent = currency.Code, uint32(currency.Exponent)
		if res.Round != 0 {
			record.Round = wallet.Ref{Wallet: res.Wallet, Number: res.Round}.String()
		}
		p.next.Records = append(p.next.Records, record)
		if record.GetKind() == edgereelv1.SeamlessRecord_KIND_WIN && len(p.undelivered) < maxUndelivered {
			p.undelivered[bet] = true
		} else if record.GetKind() == edgereelv1.SeamlessRecord_KIND_WIN_DELIVERED {
			return r.addEarlierWin(res)
		}
	}
	return nil
}

// seamlessRecordsOf returns records that have only a kind and an amount.
func seamlessRecordsOf(op wallet.Op, res *wallet.Result) (records []*edgereelv1.SeamlessRecord) {
	add := func(applies bool, kind edgereelv1.SeamlessRecord_Kind, amountMinor int64) {
		if applies {
			records = append(records, &edgereelv1.SeamlessRecord{Kind: kind, AmountMinor: amountMinor})
		}
	}
	addEnd := func(applies bool, item wallet.ItemID) {
		add(applies && item.Kind == wallet.ItemWin, edgereelv1.SeamlessRecord_KIND_WIN_DELIVERED, 0)
		add(applies && item.Kind != wallet.ItemWin, edgereelv1.SeamlessRecord_KIND_CANCELLED, 0)
	}
	switch o := op.(type) {
	case *wallet.Intent:
		add(true, edgereelv1.SeamlessRecord_KIND_INTENT, res.CostMinor)
	case *wallet.Delivery:
		addEnd(o.Outcome == wallet.Acknowledged, o.Item)
		add(o.Outcome == wallet.BetNotBooked || o.Outcome == wallet.BetNeverCame, edgereelv1.SeamlessRecord_KIND_NOT_BOOKED, 0)
	case *wallet.SettleItem:
		addEnd(res.Resolved && o.Settlement == wallet.SettleRemove, o.Item)
	default:
		a := amounts.Of(op, res)
		add(a.OpensRound, edgereelv1.SeamlessRecord_KIND_BET, a.StakeMinor)
		// A refund is a negative stake, which reaches the casino as the win.
		add(a.EndsRound, edgereelv1.SeamlessRecord_KIND_WIN, a.PaidMinor-min(a.StakeMinor, 0))
	}
	return records
}

// addEarlierWin follows the wallet's links to the win that a record delivers, unless the stream has
// sent it. A win that cannot be read is left out, which the caller notices.
func (r *reader) addEarlierWin(delivery *wallet.Result) error {
	p, bet := r.period, delivery.Casino.Bet
	defer delete(p.undelivered, bet)
	if p.undelivered[bet] {
		return nil
	}
	p.searches++
	seq := r.replica.lastOfWallet(delivery.Wallet, delivery.Seq)
	for distance := 0; seq != 0 && distance < maxWinDistance; distance++ {
		input, res := r.replica.read(seq)
		if res != nil && res.Casino.Bet == bet {
			return r.addSeamless(input, res)
		}
		if res == nil || res.Back == 0 {
			break
		}
		seq -= res.Back
	}
	return nil
}

// lastOfWallet returns the sequence of a wallet's last linked record before beforeSeq, or 0 if the
// links do not lead there. It reads only later records.
func (r *Replica) lastOfWallet(id wallet.ID, beforeSeq uint64) uint64 {
	var view wallet.View
	r.Group.View(func(s *wallet.Shard) { view, _ = s.View(id) })
	read := func(seq uint64) (*wallet.Result, error) {
		if seq < beforeSeq {
			return &wallet.Result{Seq: seq}, nil
		}
		if _, res := r.read(seq); res != nil {
			return res, nil
		}
		return nil, journal.ErrNotFound
	}
	at, err := read(view.LastSeq)
	if err == nil {
		at, err = wallet.FindBack(at, read, func(res *wallet.Result) bool { return res.Seq >= beforeSeq })
	}
	if err != nil || at == nil {
		return 0
	}
	return at.Seq
}
