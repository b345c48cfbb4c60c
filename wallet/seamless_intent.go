package wallet

import "slices"

// Intent puts a bet into a seamless wallet's outbox before the leader sends it, so that any
// later leader can cancel it. It makes every check of the round's first step, but runs no module
// and is not part of the wallet's statement. It requires version 7.
type Intent struct {
	Meta
	Bet BetID
	// The other fields are those of the step's PlayRequest.
	Wallet         ID
	Session, Step  uint64
	Mode           string
	StakeMinor     int64
	Action, Choice uint32
	GrantID        string
}

// NewIntent returns the intent to place a bet for a step.
func NewIntent(from Meta, bet BetID, step *PlayRequest) *Intent {
	return &Intent{from, bet, step.Wallet, step.Session, step.Step, step.Mode, step.StakeMinor, step.Action, step.Choice, step.GrantID}
}

func (o *Intent) step() PlayRequest {
	return PlayRequest{
		Wallet: o.Wallet, Session: o.Session, Step: o.Step, Mode: o.Mode, StakeMinor: o.StakeMinor, Action: o.Action, Choice: o.Choice, GrantID: o.GrantID,
	}
}

// Kind implements Op.
func (*Intent) Kind() Kind { return KindIntent }

func (o *Intent) encode(w *writer) {
	o.Meta.encode(w)
	w.id(ID(o.Bet))
	step := o.step()
	step.encode(w)
	w.string(o.GrantID)
}

func (o *Intent) decode(r *reader) {
	var step PlayRequest
	o.Meta.decode(r)
	bet := BetID(r.id())
	step.decode(r)
	step.GrantID = r.string()
	*o = *NewIntent(o.Meta, bet, &step)
}

func (o *Intent) apply(s *Shard) (*Result, error) {
	a, box, err := s.seamlessAccount(o.Wallet)
	if err != nil {
		return nil, err
	}
	step := o.step()
	ev, repeat, err := s.preparePlay(a, step)
	switch {
	case err != nil:
		return nil, err
	case repeat != nil || !ev.NeedsBet:
		return nil, refuseRetryable(CodeStaleEvaluation, "the step opens no new round")
	case o.Bet.IsZero() || box.has(o.Bet):
		return nil, refuse(CodeInvalid, "a bet needs a new id")
	case slices.ContainsFunc(box.items, func(i OutboxItem) bool { return i.Kind == ItemBet && i.Epoch == s.epoch }):
		return nil, refuseRetryable(CodeStaleEvaluation, "the wallet has another pending bet")
	}
	if err := box.checkRoom(); err != nil {
		return nil, err
	}
	box.items = append(box.items, OutboxItem{
		ItemID: ItemID{o.Bet, ItemBet}, Game: ev.Game, GrantID: o.GrantID, AmountMinor: ev.CostMinor, Epoch: s.epoch, TimeMS: s.nowMS,
		request: s.betRequest(&step),
	})
	a.packedOutbox = box.pack()
	res := s.walletResult(a)
	res.CostMinor, res.Casino.Bet = ev.CostMinor, o.Bet
	return res, nil
}

// checkRoom refuses a new bet if the outbox is full.
func (o *outbox) checkRoom() error {
	if len(o.items) >= MaxOutboxItems {
		return refuse(CodeCasinoUnavailable, "the casino has not acknowledged %d of this player's transactions", len(o.items))
	}
	return nil
}

// has reports whether an item or an open round belongs to a bet.
func (o *outbox) has(bet BetID) bool {
	return slices.ContainsFunc(o.items, func(i OutboxItem) bool { return i.Bet == bet }) ||
		slices.ContainsFunc(o.open, func(r roundBet) bool { return r.bet == bet })
}
