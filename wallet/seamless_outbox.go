package wallet

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// The casino keeps the balance of a seamless wallet, so the ledger's is always zero. A stake
// comes from the operator's cash account and a payout returns there. The wallet's outbox holds
// every transaction that the casino has not acknowledged (PROTOCOL 48).

// versionSeamless is the first ledger version with seamless wallets.
const versionSeamless = 7

// MaxOutboxItems is the size at which an outbox takes no new bet. Wins are never refused, so
// the open rounds can add theirs.
const MaxOutboxItems = 64

// Codes of refusals that concern seamless wallets.
const (
	// CodeSeamless refuses a payment, because the casino keeps the balance.
	CodeSeamless Code = "seamless_wallet"
	// CodeCasinoUnavailable refuses a new round while the casino's wallet cannot be used.
	CodeCasinoUnavailable Code = "casino_unavailable"
	// CodeUnknownItem means that the outbox has no such item.
	CodeUnknownItem Code = "unknown_item"
)

// ItemKind is the type of a transaction in an outbox. The values are stored in the log.
type ItemKind uint8

// Kinds of items.
const (
	ItemBet    ItemKind = 1
	ItemWin    ItemKind = 2
	ItemCancel ItemKind = 3
)

var itemKindNames = [...]string{ItemBet: "bet", ItemWin: "win", ItemCancel: "cancel"}

func (k ItemKind) known() bool { return k >= ItemBet && k <= ItemCancel }

// String returns "bet", "win" or "cancel".
func (k ItemKind) String() string {
	if !k.known() {
		return fmt.Sprintf("item(%d)", uint8(k))
	}
	return itemKindNames[k]
}

// ItemID identifies one transaction at the casino.
type ItemID struct {
	Bet  BetID
	Kind ItemKind
}

// String returns the transaction id that the casino sees, such as "5f0c…-win".
func (i ItemID) String() string { return i.Bet.String() + "-" + i.Kind.String() }

// ParseItemID reverses [ItemID.String].
func ParseItemID(text string) (id ItemID, err error) {
	const digits = 2 * len(id.Bet)
	if len(text) > digits+1 && text[digits] == '-' {
		_, err = hex.Decode(id.Bet[:], []byte(text[:digits]))
		if kind := slices.Index(itemKindNames[:], text[digits+1:]); err == nil && kind > 0 {
			id.Kind = ItemKind(kind)
			return id, nil
		}
	}
	return ItemID{}, fmt.Errorf("%.64q is not a transaction id: it has %d hexadecimal digits, followed by -bet, -win or -cancel", text, digits)
}

// ParseCasinoID reads the id of a transaction or a round, as the casino has them, also in the form
// of a UUID. The result for a round has no Kind.
func ParseCasinoID(text string) (id ItemID, ok bool) {
	const uuidDashes = 4
	if text = strings.ToLower(text); strings.Count(text, "-") >= uuidDashes {
		text = strings.Replace(text, "-", "", uuidDashes)
	}
	if id, err := ParseItemID(text); err == nil {
		return id, true
	}
	id, err := ParseItemID(text + "-bet")
	return ItemID{Bet: id.Bet}, err == nil
}

func (i *ItemID) encode(w *writer) { w.id(ID(i.Bet)); w.byte(byte(i.Kind)) }

func (i *ItemID) decode(r *reader) { i.Bet, i.Kind = BetID(r.id()), ItemKind(r.byte()) }

// OutboxItem is a transaction that the casino has not acknowledged.
type OutboxItem struct {
	ItemID
	Game        string
	GrantID     string
	AmountMinor int64
	// Round is the number of the round that a win ends.
	Round uint64
	// Epoch and TimeMS say when the item was made. A cancellation is made when it replaces its bet.
	Epoch  uint32
	TimeMS int64
	// Declined is true for a cancellation after [BetDeclined].
	Declined bool
	// Unmatched is true if the casino has not found the bet that the item cancels.
	Unmatched bool
	// Refusal is the casino's error code if it has refused a win or a cancellation.
	Refusal string
	// Approver and Settlement describe the first approval of a pending [SettleItem].
	Approver   string
	Settlement Settlement
	// Jackpot is the prize that a win includes.
	Jackpot JackpotResult

	// request is the truncated digest of the step that a bet pays for.
	request     string
	approvalSeq uint64
}

// outbox is the state of a seamless wallet.
type outbox struct {
	items []OutboxItem
	// open has the bet of each open round.
	open []roundBet
	// balanceMinor is the casino's last recorded balance, plus the payouts since. It is only shown.
	balanceMinor int64
	// tokens is sorted from the oldest to the newest.
	tokens []storedToken
	// settled has the newest items that staff have ended, oldest first.
	settled []SettledItem
}

type roundBet struct {
	round uint64
	bet   BetID
}

// storedToken is what a [CasinoToken] has stored.
type storedToken struct {
	game               string
	sealed, wrappedKey []byte
}

func (a *account) seamless() bool { return len(a.packedOutbox) != 0 }

func outboxOf(a *account) outbox {
	box, _ := unpackOutbox(a.packedOutbox) // validated by Restore, or packed by this process
	return box
}

// seamlessAccount returns a seamless wallet and its outbox.
func (s *Shard) seamlessAccount(id ID) (*account, outbox, error) {
	switch a := s.account(id); {
	case a == nil:
		return nil, outbox{}, refuse(CodeUnknownWallet, "no wallet %s", id)
	case !a.seamless():
		return nil, outbox{}, refuse(CodeInvalid, "wallet %s is not seamless", id)
	default:
		return a, outboxOf(a), nil
	}
}

// find returns an item, or nil.
func (o *outbox) find(id ItemID) *OutboxItem {
	if i := slices.IndexFunc(o.items, func(item OutboxItem) bool { return item.ItemID == id }); i >= 0 {
		return &o.items[i]
	}
	return nil
}

func (o *outbox) remove(id ItemID) {
	o.items = slices.DeleteFunc(o.items, func(item OutboxItem) bool { return item.ItemID == id })
}

// indexOutbox records whether a seamless wallet has items. Their count is packed first.
func (s *Shard) indexOutbox(a *account) {
	switch {
	case !a.seamless():
	case a.packedOutbox[0] != 0:
		s.inOutbox.put(a.id, []byte{1})
	default:
		s.inOutbox.drop(a.id)
	}
}

// checkOutbox validates a wallet from a snapshot.
func (s *Shard) checkOutbox(a *account) error {
	if !a.seamless() {
		return nil
	}
	if s.version < versionSeamless || a.balance != 0 {
		return errors.New("the wallet cannot be seamless")
	}
	_, err := unpackOutbox(a.packedOutbox)
	return err
}

func (o *outbox) pack() []byte {
	w := &writer{b: make([]byte, 0, 384)}
	encodeEach(w, o.items, func(w *writer, item OutboxItem) { item.pack(w) })
	encodeEach(w, o.open, func(w *writer, r roundBet) { w.uint(r.round); w.id(ID(r.bet)) })
	w.int(o.balanceMinor)
	encodeEach(w, o.tokens, func(w *writer, t storedToken) { w.string(t.game); w.bytes(t.sealed); w.bytes(t.wrappedKey) })
	if o.hasPrize() {
		w.byte(tagJackpot)
		for i := range o.items {
			o.items[i].Jackpot.encode(w)
		}
	}
	if len(o.settled) > 0 {
		w.byte(tagSettled)
		encodeEach(w, o.settled, func(w *writer, s SettledItem) { s.encode(w); w.uint(s.FirstSeq); w.uint(s.SecondSeq) })
	}
	return w.b
}

func (o *outbox) hasPrize() bool {
	return slices.ContainsFunc(o.items, func(i OutboxItem) bool { return i.Jackpot.isSet() })
}

func unpackOutbox(packed []byte) (o outbox, err error) {
	r := &reader{b: packed}
	o.items = decodeEach(r, unpackItem)
	o.open = decodeEach(r, func(r *reader) roundBet { return roundBet{r.uint(), BetID(r.id())} })
	o.balanceMinor = r.int()
	o.tokens = decodeEach(r, func(r *reader) storedToken { return storedToken{r.string(), r.limited(), r.limited()} })
	if r.tagged(tagJackpot) {
		for i := range o.items {
			o.items[i].Jackpot.decode(r)
		}
		r.set(o.hasPrize())
	}
	if r.tagged(tagSettled) {
		o.settled = decodeEach(r, func(r *reader) (s SettledItem) { s.decode(r); s.FirstSeq, s.SecondSeq = r.uint(), r.uint(); return s })
		r.set(len(o.settled) > 0)
	}
	return o, r.done()
}

func (i *OutboxItem) pack(w *writer) {
	i.encode(w)
	w.string(i.Game)
	w.string(i.GrantID)
	w.int(i.AmountMinor)
	w.uint(i.Round)
	w.uint(uint64(i.Epoch))
	w.int(i.TimeMS)
	w.bool(i.Unmatched)
	w.bool(i.Declined)
	w.string(i.Refusal)
	w.string(i.request)
	w.string(i.Approver)
	w.byte(byte(i.Settlement))
	w.uint(i.approvalSeq)
}

func unpackItem(r *reader) (i OutboxItem) {
	i.decode(r)
	i.Game, i.GrantID, i.AmountMinor, i.Round, i.Epoch, i.TimeMS = r.string(), r.string(), r.int(), r.uint(), r.uint32(), r.int()
	i.Unmatched, i.Declined, i.Refusal, i.request = r.bool(), r.bool(), r.string(), r.string()
	i.Approver, i.Settlement, i.approvalSeq = r.string(), Settlement(r.byte()), r.uint()
	r.set(i.Kind.known())
	return i
}
