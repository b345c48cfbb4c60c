package wallet

// versionErasure is the first ledger version in which a player can be erased (PROTOCOL 52).
const versionErasure = 7

// CodeWalletInUse refuses to close a wallet in which the player owns or owes something.
const CodeWalletInUse Code = "wallet_in_use"

// ErasedReason is the reason of an erasure's operations. A caller's own text could name the player.
const ErasedReason = "the player is erased"

// CloseWallet is the first step of erasing a player. It blocks play and deposits permanently, revokes
// the player's tokens, and deletes what the wallet stores about them: the copies of their blocks and
// directory entry, and the player id and tokens of a seamless wallet. Other payments stay possible,
// because a chargeback can still arrive. It needs two approvers and version 7. Repeating it changes nothing.
type CloseWallet struct {
	Meta
	Wallet ID
	// Approver is the second approver. ApproverVerified is true if a personal token names them.
	Approver         string
	ApproverVerified bool
	// Restored closes the wallet without approvers, whatever it holds. Only a restore or a recovery
	// sets it, for a wallet that was closed in the history that it has lost.
	Restored bool
}

// Kind implements Op.
func (*CloseWallet) Kind() Kind { return KindCloseWallet }

func (o *CloseWallet) encode(w *writer) {
	o.Meta.encode(w)
	w.id(o.Wallet)
	w.string(o.Approver)
	w.bool(o.ApproverVerified)
	w.bool(o.Restored)
}

func (o *CloseWallet) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.Approver, o.ApproverVerified, o.Restored = r.id(), r.string(), r.bool(), r.bool()
}

func (o *CloseWallet) apply(s *Shard) (*Result, error) {
	if err := s.CheckClose(o); err != nil {
		return nil, err
	}
	a := s.account(o.Wallet)
	if a.block.isClosed() {
		return s.unchanged(o, s.walletResult(a)), nil
	}
	a.block = &block{closed: true, tokens: a.block.state().Tokens + 1, seq: s.seq + 1}
	if s.version >= versionReplay && !o.Restored {
		a.block.closedMS = s.nowMS
	}
	s.dropClaimCopy(a.id)
	if a.seamless() {
		box := outboxOf(a)
		box.tokens = nil
		a.packedOutbox = box.pack()
	}
	a.seq++
	return s.walletResult(a), nil
}

// CheckClose returns the refusal that o would get, or nil.
func (s *Shard) CheckClose(o *CloseWallet) error {
	a := s.account(o.Wallet)
	switch {
	case a == nil:
		return refuse(CodeUnknownWallet, "no wallet %s", o.Wallet)
	case o.Restored:
		return nil
	}
	if err := s.checkErasers(o.Meta, o.Approver, o.ApproverVerified); err != nil || a.block.isClosed() {
		return err
	}
	return s.checkSettled(a)
}

func (s *Shard) checkErasers(from Meta, approver string, verified bool) error {
	if len(approver) > maxOriginBytes {
		return refuse(CodeInvalid, "an approver's name may have at most %d bytes", maxOriginBytes)
	}
	return s.checkTwoPeople("an erasure", from, approver, verified)
}

// checkSettled refuses a wallet that still needs its player. It ignores the carry, which is less
// than can be paid out.
func (s *Shard) checkSettled(a *account) error {
	inUse := func(format string, args ...any) error {
		return refuse(CodeWalletInUse, "the %s wallet %s "+format, append([]any{a.currency.Code, a.id}, args...)...)
	}
	for _, ses := range a.sessions {
		if ses.round != nil {
			return inUse("has the open round %s: let the player finish it, or block them and resolve it", Ref{a.id, ses.round.number})
		}
	}
	for _, g := range s.grantsOf(a) {
		if left := g.roundsLeft(s.nowMS); left != 0 {
			return inUse("has %d free rounds left in grant %q: let the player use them, or cancel the grant", left, g.GrantID)
		}
	}
	for _, undone := range s.UndonePayments() {
		if undone.Payment.Wallet == a.id {
			return inUse("lacks transaction %q, which a restore has undone: repeat or cancel it", undone.Payment.TransactionID)
		}
	}
	switch {
	case a.balance != 0:
		return inUse("has a balance of %s: withdraw it", a.currency.Text(a.balance))
	case a.debt != 0:
		return inUse("has a debt of %s: collect it, or write it off with a correction", a.currency.Text(a.debt))
	case a.seamless() && len(outboxOf(a).items) != 0:
		return inUse("has %s in its outbox: wait until the casino acknowledges it, or settle it", outboxOf(a).items[0].ItemID)
	}
	return nil
}

// Closed reports whether a wallet exists and [CloseWallet] has closed it.
func (s *Shard) Closed(id ID) bool {
	a := s.account(id)
	return a != nil && a.block.isClosed()
}

// ClosedMS returns the shard time at which an erasure closed a wallet, or 0 if that is unknown.
func (s *Shard) ClosedMS(id ID) int64 {
	if a := s.account(id); a != nil && a.block != nil {
		return a.block.closedMS
	}
	return 0
}

func (b *block) isClosed() bool { return b != nil && b.closed }

func closedError() error {
	return refuse(CodePlayerBlocked, "the wallet is closed for good, because its player is erased")
}
