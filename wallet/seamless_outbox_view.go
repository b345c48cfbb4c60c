package wallet

import (
	"iter"
	"maps"
	"slices"
)

// ItemStatus says what an item of an outbox is waiting for.
type ItemStatus string

// Statuses of items.
const (
	// ItemPending is being sent.
	ItemPending ItemStatus = "pending"
	// ItemUnmatched is a cancellation that is repeated in case its bet arrives late.
	ItemUnmatched ItemStatus = "unmatched"
	// ItemRefused is a win or a cancellation that the casino has refused.
	ItemRefused ItemStatus = "refused"
	// ItemInDoubt is a bet from before a restore or a recovery. The lost history may have played it.
	ItemInDoubt ItemStatus = "in_doubt"
	// ItemHeld waits until an administrator lets this cluster call the casino.
	ItemHeld ItemStatus = "held"
)

// Statuses of items that have left their outbox.
const (
	// ItemAcknowledged has reached the casino, or cancels a bet that the casino does not have.
	ItemAcknowledged ItemStatus = "acknowledged"
	// ItemSettled was ended by staff.
	ItemSettled ItemStatus = "settled"
	// ItemEnded was acknowledged or settled. The wallet does not remember which.
	ItemEnded ItemStatus = "ended"
)

// Outbox is a copy of a seamless wallet's outbox.
type Outbox struct {
	Wallet   ID
	Operator string
	Currency Currency
	Items    []OutboxItem
	Settled  []SettledItem
	// Held is true if this cluster must not call the casino.
	Held bool
	// TimeMS is shard time.
	TimeMS int64
	// BalanceMinor is the casino's last recorded balance, plus the payouts since. It is
	// valid if HasPlayed is true.
	BalanceMinor int64
	HasPlayed    bool

	epoch      uint32
	shardSeq   uint64
	byTokenSeq uint64
	tokens     []storedToken
	walletSeq  uint64
	// followsBalance is true if a round is open, and the ledger's version has [CasinoBalance].
	followsBalance bool
}

// Outbox returns a wallet's outbox, and reports whether the wallet exists and is seamless.
func (s *Shard) Outbox(id ID) (Outbox, bool) {
	a := s.account(id)
	if a == nil || !a.seamless() {
		return Outbox{}, false
	}
	box, _ := unpackOutbox(slices.Clone(a.packedOutbox)) // the tokens alias it
	return Outbox{
		Wallet: id, Operator: a.operator, Currency: a.currency, Items: box.items, Held: s.HoldsOutbox(a.operator), TimeMS: s.nowMS,
		BalanceMinor: box.balanceMinor, HasPlayed: a.lastRound != 0, epoch: s.epoch, byTokenSeq: s.byTokenSeq, tokens: box.tokens,
		Settled: box.settled, shardSeq: s.seq, walletSeq: a.seq, followsBalance: len(box.open) != 0 && s.version >= versionCasinoBalance,
	}, true
}

// Status returns the status of one of o.Items.
func (o *Outbox) Status(item *OutboxItem) ItemStatus {
	switch {
	case item.Kind == ItemBet && item.Epoch != o.epoch:
		return ItemInDoubt
	case item.Refusal != "":
		return ItemRefused
	case o.Held:
		return ItemHeld
	case item.Unmatched:
		return ItemUnmatched
	}
	return ItemPending
}

// Find returns an item that is waiting, or nil.
func (o *Outbox) Find(id ItemID) *OutboxItem { return (&outbox{items: o.Items}).find(id) }

// Delivery returns what has become of a win or a cancellation that the ledger has made.
func (o *Outbox) Delivery(id ItemID) ItemStatus {
	traced := id.Bet.Slot() == o.Wallet.Slot() && id.Bet.AfterSeq() < o.shardSeq
	switch item := o.Find(id); {
	case item != nil:
		return o.Status(item)
	case slices.ContainsFunc(o.Settled, func(s SettledItem) bool { return s.ItemID == id }):
		return ItemSettled
	case traced && (len(o.Settled) < maxSettledItems || id.Bet.AfterSeq() >= o.Settled[0].SecondSeq):
		return ItemAcknowledged
	}
	return ItemEnded
}

// DeliveryAfter is like Delivery, for the item that one of the wallet's operations has made by
// ending a round. It returns "" for any other operation.
func (o *Outbox) DeliveryAfter(r *Result) ItemStatus {
	switch {
	case r.Casino.Bet.IsZero() || r.RoundOpen:
		return ""
	case r.Kind == KindIncident: // the game failed in the first step
		return o.Delivery(ItemID{r.Casino.Bet, ItemCancel})
	}
	return o.Delivery(ItemID{r.Casino.Bet, ItemWin})
}

// FirstApprover returns the approver whose approval counts towards settling an item, or "". One
// from before [RequireTokens] does not count. It still keeps the item from being sent, because the
// casino may have paid by hand since.
func (o *Outbox) FirstApprover(id ItemID) string {
	if item := o.Find(id); item != nil && item.approvalSeq >= o.byTokenSeq {
		return item.Approver
	}
	return ""
}

// Token returns the newest [CasinoToken] that is valid for a game, or else the newest of all.
// Both results are nil if there is none.
func (o *Outbox) Token(game string) (sealed, wrappedKey []byte) {
	for _, t := range slices.Backward(o.tokens) {
		if t.game == game || t.game == "" {
			return t.sealed, t.wrappedKey
		}
	}
	if len(o.tokens) == 0 {
		return nil, nil
	}
	newest := o.tokens[len(o.tokens)-1]
	return newest.sealed, newest.wrappedKey
}

// Tokens yields Sealed and WrappedKey of every stored [CasinoToken], newest first.
func (o *Outbox) Tokens() iter.Seq2[[]byte, []byte] {
	return func(yield func(sealed, wrappedKey []byte) bool) {
		for _, t := range slices.Backward(o.tokens) {
			if !yield(t.sealed, t.wrappedKey) {
				return
			}
		}
	}
}

// Outboxes returns up to limit outboxes that have items, in order of their wallets and starting
// at from. next is where to continue, or zero after the last. It reads no other wallet.
func (s *Shard) Outboxes(from ID, limit int) (found []Outbox, next ID) {
	if s.inOutbox.root == nil {
		return nil, ID{}
	}
	_ = s.inOutbox.root.ascendFrom(&from, 0, func(id ID, _ []byte) error {
		if len(found) == limit {
			next = id
			return errPageFull
		}
		box, _ := s.Outbox(id)
		found = append(found, box)
		return nil
	})
	return found, next
}

// HoldsOutbox reports whether this cluster must not call a seamless operator's wallet. A
// restore or a recovery changes the cluster id, so it holds every outbox until an administrator
// puts the new id into the operator's profile. The restore of an area does the same with its
// epoch. A test copy holds them in any case.
func (s *Shard) HoldsOutbox(operator string) bool {
	set := s.operators[operator].settings()
	return set.SeamlessCluster != s.cluster || set.SeamlessEpoch < s.AreaEpoch() || s.IsCopy()
}

// SeamlessOperators returns the sorted names of the operators that keep their players' balances.
func (s *Shard) SeamlessOperators() []string {
	names := slices.DeleteFunc(slices.Collect(maps.Keys(s.operators)), func(name string) bool { return !s.operators[name].Seamless() })
	slices.Sort(names)
	return names
}
