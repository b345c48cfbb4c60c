package wallet

// Settlement specifies how staff end an item of an outbox. The values are stored in the log.
type Settlement uint8

// Settlements.
const (
	// SettleRemove removes the item, because the casino has put the player's account right.
	SettleRemove Settlement = 1
	// SettleCancel replaces a bet that is in doubt with its cancellation.
	SettleCancel Settlement = 2
)

// overdueItemMS is how long an item must have been pending before staff may settle it.
const overdueItemMS = 60 * 60 * 1000

// maxSettledItems is how many settlements a wallet remembers.
const maxSettledItems = 256

// SettledItem is an item that staff have ended, with the journal sequences of their two approvals.
type SettledItem struct {
	ItemID
	FirstSeq, SecondSeq uint64
}

// SettleItem records one approval to end an item that cannot be delivered. It takes effect when
// a second approver approves the same settlement. It is not part of the wallet's statement, and
// requires version 7.
type SettleItem struct {
	Meta
	Wallet     ID
	Item       ItemID
	Approver   string
	Settlement Settlement
}

// Kind implements Op.
func (*SettleItem) Kind() Kind { return KindSettleItem }

func (o *SettleItem) encode(w *writer) {
	o.Meta.encode(w)
	w.id(o.Wallet)
	o.Item.encode(w)
	w.string(o.Approver)
	w.byte(byte(o.Settlement))
}

func (o *SettleItem) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet = r.id()
	o.Item.decode(r)
	o.Approver, o.Settlement = r.string(), Settlement(r.byte())
}

func (o *SettleItem) apply(s *Shard) (*Result, error) {
	a, box, item, err := s.outboxItem(o.Wallet, o.Item)
	if err != nil {
		return nil, err
	}
	first := item.Approver == "" || item.Approver == o.Approver || item.approvalSeq < s.byTokenSeq
	settled := SettledItem{o.Item, item.approvalSeq, s.seq + 1}
	switch restored := item.Epoch != s.epoch; {
	case !validName(o.Approver) || o.Reason == "":
		return nil, refuse(CodeInvalid, "a settlement needs an approver and a reason")
	case o.Settlement != SettleRemove && (o.Settlement != SettleCancel || item.Kind != ItemBet):
		return nil, refuse(CodeInvalid, "an item can be removed, and only a bet can be cancelled")
	case !restored && (item.Kind == ItemBet || item.Refusal == "" && s.age(item.TimeMS) < overdueItemMS):
		return nil, refuse(CodeInvalid, "%s is still being sent: it can be settled once the casino refuses it, or after an hour", o.Item)
	case s.RequiresTokens() && !o.RequestedBy(o.Approver):
		return nil, refuse(CodeSecondApprover, "each approver must use their own personal token")
	case first:
		item.Approver, item.Settlement, item.approvalSeq = o.Approver, o.Settlement, s.seq+1
	case item.Settlement != o.Settlement:
		return nil, refuse(CodeResolutionMismatch, "the first approver asked for another settlement")
	case o.Settlement == SettleCancel:
		s.cancel(item)
	default:
		box.remove(o.Item)
	}
	if !first && s.version >= versionTracedBets {
		box.settled = append(box.settled[max(len(box.settled)+1-maxSettledItems, 0):], settled)
	}
	a.packedOutbox = box.pack()
	res := s.walletResult(a)
	res.Casino.Bet, res.Resolved = o.Item.Bet, !first
	return res, nil
}

// DecidedSettlement returns the result of an item's first approval if o repeats it, and otherwise
// nil. Such an operation must not be proposed, because it would replace that approval.
func (s *Shard) DecidedSettlement(o *SettleItem) *Result {
	_, _, item, err := s.outboxItem(o.Wallet, o.Item)
	if err != nil {
		return nil
	}
	counts := item.Approver != "" && item.approvalSeq >= s.byTokenSeq
	if !counts || item.Approver != o.Approver || item.Settlement != o.Settlement {
		return nil
	}
	return s.repeatResult(savedResult{seq: item.approvalSeq})
}

// ApprovalSeq returns the journal sequence of the item's first approval, or 0 if it has none.
func (i *OutboxItem) ApprovalSeq() uint64 { return i.approvalSeq }

func (i *OutboxItem) voidApproval() { i.Approver, i.Settlement, i.approvalSeq = "", 0, 0 }
