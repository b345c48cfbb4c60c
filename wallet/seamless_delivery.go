package wallet

// DeliveryOutcome is what became of an attempt to send an item. The values are stored in the log.
type DeliveryOutcome uint8

// Outcomes for a bet. A confirmed bet has none, because [Play] consumes it.
const (
	// BetNotBooked removes a bet that the casino cannot have booked.
	BetNotBooked DeliveryOutcome = 1
	// BetUncertain cancels a bet that the casino has booked, or may book at any time.
	BetUncertain DeliveryOutcome = 2
	// BetDeclined cancels a bet that the casino has refused. It may have booked the bet and refused
	// a duplicate, for example at a limit. The cancellation is not repeated if it finds no bet.
	BetDeclined DeliveryOutcome = 3
)

// Outcomes for a win or a cancellation.
const (
	// Acknowledged removes the item.
	Acknowledged DeliveryOutcome = 4
	// RefusedByCasino keeps the item, with the casino's error code.
	RefusedByCasino DeliveryOutcome = 5
	// BetNotFound keeps a cancellation, because its bet may still arrive, or because the casino
	// has not said whether it booked a bet that it declined.
	BetNotFound DeliveryOutcome = 6
	// BetNeverCame removes a cancellation that has been repeated for long enough, or whose bet was declined.
	BetNeverCame DeliveryOutcome = 7
)

// Delivery records the outcome of sending an item of a seamless wallet's outbox. It moves no
// money and is not part of the wallet's statement. It requires version 7.
type Delivery struct {
	Meta
	Wallet  ID
	Item    ItemID
	Outcome DeliveryOutcome
	// Code is the casino's error code, if it sent one.
	Code string
}

// Kind implements Op.
func (*Delivery) Kind() Kind { return KindDelivery }

func (o *Delivery) encode(w *writer) {
	o.Meta.encode(w)
	w.id(o.Wallet)
	o.Item.encode(w)
	w.byte(byte(o.Outcome))
	w.string(o.Code)
}

func (o *Delivery) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet = r.id()
	o.Item.decode(r)
	o.Outcome, o.Code = DeliveryOutcome(r.byte()), r.string()
}

func (o *Delivery) apply(s *Shard) (*Result, error) {
	a, box, item, err := s.outboxItem(o.Wallet, o.Item)
	if err != nil {
		return nil, err
	}
	if !o.fits(item, s.epoch) || len(o.Code) > maxNameBytes {
		return nil, refuse(CodeInvalid, "outcome %d does not apply to %s", o.Outcome, o.Item)
	}
	switch o.Outcome {
	case BetUncertain, BetDeclined:
		s.cancel(item)
		item.Declined = o.Outcome == BetDeclined
	case RefusedByCasino:
		item.Refusal = o.Code
	case BetNotFound:
		item.Unmatched, item.Refusal = true, ""
		item.voidApproval()
	case BetNotBooked, Acknowledged, BetNeverCame:
		box.remove(o.Item)
	}
	a.packedOutbox = box.pack()
	res := s.walletResult(a)
	res.Casino.Bet = o.Item.Bet
	return res, nil
}

// fits reports whether the outcome is possible for the item. None is for a bet from before a
// restore, which may have been played in the lost history.
func (o *Delivery) fits(item *OutboxItem, epoch uint32) bool {
	switch o.Outcome {
	case BetNotBooked, BetUncertain, BetDeclined:
		return item.Kind == ItemBet && item.Epoch == epoch
	case Acknowledged:
		return item.Kind != ItemBet
	case RefusedByCasino:
		return item.Kind != ItemBet && o.Code != ""
	case BetNotFound:
		return item.Kind == ItemCancel
	case BetNeverCame:
		return item.Unmatched || item.Declined
	}
	return false
}

// outboxItem returns a seamless wallet, its outbox, and an item that points into the outbox.
func (s *Shard) outboxItem(wallet ID, id ItemID) (*account, outbox, *OutboxItem, error) {
	a, box, err := s.seamlessAccount(wallet)
	if err != nil {
		return nil, box, nil, err
	}
	item := box.find(id)
	if item == nil {
		return nil, box, nil, refuse(CodeUnknownItem, "the outbox has no %s: it may have been delivered or settled", id)
	}
	return a, box, item, nil
}
