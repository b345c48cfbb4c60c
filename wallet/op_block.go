package wallet

import (
	"crypto/sha256"
	"fmt"
)

// Blocked is a bit set of the actions that a player may not take.
type Blocked uint8

// The actions that an operator can block. The values are stored in the log.
const (
	// BlockedPlay refuses new sessions and all of the player's steps. Open rounds stay
	// open until staff resolve them or the block is lifted.
	BlockedPlay Blocked = 1
	// BlockedDeposit refuses deposits, and BlockedWithdraw refuses withdrawals.
	// Reversals are never blocked.
	BlockedDeposit  Blocked = 2
	BlockedWithdraw Blocked = 4

	blockedAll = BlockedPlay | BlockedDeposit | BlockedWithdraw
)

// Block is an operator's order to block or unblock the player of a wallet. If Lookup
// is set instead of Wallet, it controls whether the player can claim new wallets in
// this shard's player directory. It requires version 5.
type Block struct {
	Meta
	Wallet ID
	// Lookup is a keyed digest of operator and player. It never reaches the journal.
	Lookup Hash
	// Key is the idempotency key. A retry returns the first result and changes
	// nothing.
	Key string
	// Person is the staff member who gave the order.
	Person string
	// Blocked replaces the set of blocked actions. 0 unblocks the player.
	Blocked Blocked
	// Number determines which of a player's Block operations is the newest, because
	// they can reach the player's wallets and directory shards out of order. An
	// operation is ignored if one with a higher Number has been applied. To obtain a
	// Number, the caller sends the operation with Number 0 to the first directory
	// shard. It passes the position of the result to OrderNumber, and uses the
	// returned value for all other shards.
	Number uint64
}

// Kind implements Op.
func (*Block) Kind() Kind { return KindBlock }

func (o *Block) encode(w *writer) {
	o.Meta.encode(w)
	w.id(o.Wallet)
	w.hash(o.Lookup)
	w.string(o.Key)
	w.string(o.Person)
	w.byte(byte(o.Blocked))
	w.uint(o.Number)
}

func (o *Block) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.Lookup, o.Key, o.Person, o.Blocked = r.id(), r.hash(), r.string(), r.string(), Blocked(r.byte())
	o.Number = r.uint()
}

func (o *Block) redacted() Op {
	c := *o
	c.Lookup = Hash{}
	return &c
}

// apply updates the block of a wallet, or of a player in the directory.
func (o *Block) apply(s *Shard) (*Result, error) {
	if o.Wallet.IsZero() {
		return s.blockPerson(o)
	}
	a := s.account(o.Wallet)
	if a == nil {
		return nil, refuse(CodeUnknownWallet, "no wallet %s", o.Wallet)
	}
	if res, err := s.decidedOrder(o); res != nil || err != nil {
		return res, err
	}
	if err := o.check(); err != nil {
		return nil, err
	}
	if a.block.late(o) {
		return s.repeatResult(savedResult{seq: a.block.seq}), nil
	}
	if a.block == nil {
		a.block = &block{}
	}
	a.block.carryOut(o, s.seq+1)
	s.keepOrder(o)
	a.seq++
	return s.walletResult(a), nil
}

// OrderNumber derives a Block.Number from the ledger position at which a Block
// operation was recorded. The epoch is in the high bits, so that numbers keep
// increasing even if a recovered shard reuses sequence numbers in a later epoch.
func OrderNumber(epoch uint32, seq uint64) uint64 { return uint64(epoch)<<40 | seq }

// block is a player's current block state. It is nil if the player has never had a
// Block operation.
type block struct {
	now Blocked
	// tokens counts the Block operations that revoked the player's tokens.
	tokens uint64
	// seq is the journal sequence of the last Block operation. number is the highest
	// Block.Number applied.
	seq, number uint64
}

// late reports whether a Block operation newer than o has already been applied.
func (b *block) late(o *Block) bool { return b != nil && o.Number != 0 && o.Number < b.number }

// orderKey returns the idempotency key of a Block operation, scoped to its wallet or
// player. The key is stored in the same table as transaction ids and expires like
// them. The "order" suffix in the hashed input prevents a collision with a transaction
// id.
func (s *Shard) orderKey(o *Block) (key cashKey) {
	about := string(o.Wallet[:])
	if o.Wallet.IsZero() {
		about = string(o.Lookup[:])
	}
	b := appendString(appendString(make([]byte, 0, 160), about), o.Key)
	sum := sha256.Sum256(append(b, "order"...))
	key.packed = ID(sum[:16])
	return key
}

func (o *Block) digest() Hash {
	return sha256.Sum256([]byte{domainRequest, byte(KindBlock), byte(o.Blocked)})
}

// decidedOrder looks up the idempotency key of a Block operation. It returns nil, nil
// if the key is new.
func (s *Shard) decidedOrder(o *Block) (*Result, error) {
	switch rec, found, old := s.cashOf(s.orderKey(o)); {
	case old:
		return nil, &Refusal{
			Effect: Unknown, Code: CodeKeyExpired,
			Detail: fmt.Sprintf("idempotency key %q was used before and has expired: read the wallet to see whether it is blocked", o.Key),
		}
	case !found:
		return nil, nil
	case rec.request != s.cashDigest(o.digest()):
		return nil, refuse(CodeKeyReused, "idempotency key %q was used for a different block or unblock", o.Key)
	default:
		return s.repeatResult(rec.saved), nil
	}
}

func (s *Shard) keepOrder(o *Block) {
	s.keepCash(s.orderKey(o), &cashRecord{request: s.cashDigest(o.digest()), kind: KindBlock})
}

// blocked returns a refusal if the action is blocked for the wallet's player.
func (a *account) blocked(what Blocked) error {
	if a.block == nil || a.block.now&what == 0 {
		return nil
	}
	return refuse(CodePlayerBlocked, "the operator has blocked the player of this wallet")
}

func (b *block) carryOut(o *Block, seq uint64) {
	b.now, b.seq, b.number = o.Blocked, seq, max(b.number, o.Number)
	if o.Blocked&BlockedPlay != 0 {
		b.tokens++
	}
}

// check validates the operation's fields.
func (o *Block) check() error {
	switch {
	case o.Key == "" || len(o.Key) > maxKeyBytes || !validName(o.Person):
		return refuse(CodeInvalid, "a block or unblock needs a key and a person, of 1 to %d bytes each", maxKeyBytes)
	case o.Reason == "":
		return refuse(CodeInvalid, "a block or unblock needs a reason")
	case o.Blocked&^blockedAll != 0 || o.Blocked != 0 && o.Blocked&BlockedPlay == 0:
		return refuse(CodeInvalid, "a block must include play, and may add only deposits and withdrawals")
	}
	return o.checkOrigin()
}

// blockPerson records a Block operation in the player directory, where it controls
// whether the player can claim new wallets. The directory holds only Claim values, so
// the block state is encoded into the Identity field of a Claim that has no wallet or
// currency.
func (s *Shard) blockPerson(o *Block) (*Result, error) {
	b, err := s.personBlock(o.Lookup)
	if err != nil {
		return nil, err
	}
	if res, err := s.decidedOrder(o); res != nil || err != nil {
		return res, err
	}
	if err := o.check(); err != nil {
		return nil, err
	}
	if b.late(o) {
		return s.repeatResult(savedResult{seq: b.seq}), nil
	}
	if b == nil {
		b = &block{}
	}
	b.carryOut(o, s.seq+1)
	if o.Number == 0 {
		b.number = OrderNumber(s.epoch, b.seq)
	}
	w := &writer{}
	b.pack(w)
	s.keepClaim(&Claim{Lookup: o.Lookup, Identity: w.b})
	s.keepOrder(o)
	return &Result{}, nil
}

// personBlock returns a player's block state from the directory, or nil if there is
// none.
func (s *Shard) personBlock(lookup Hash) (*block, error) {
	if lookup.IsZero() {
		return nil, refuse(CodeInvalid, "a block or unblock needs a wallet or a player")
	}
	held, err := s.claimed(lookup)
	if held == nil || err != nil {
		return nil, err
	}
	b, r := &block{}, &reader{b: held.Identity}
	if b.unpack(r); r.done() != nil || !held.Wallet.IsZero() {
		return nil, refuse(CodeInvalid, "the lookup digest identifies a wallet, not a player")
	}
	return b, nil
}

// mayClaim refuses a new wallet if the player is blocked. Claims from before version 5
// have no Person digest and always pass.
func (s *Shard) mayClaim(o *Claim) error {
	if o.Person.IsZero() {
		return nil
	}
	b, err := s.personBlock(o.Person)
	if b != nil && b.now != 0 {
		err = refuse(CodePlayerBlocked, "the operator has blocked this player")
	}
	return err
}

func (b *block) pack(w *writer) {
	w.byte(byte(b.now))
	w.uint(b.tokens)
	w.uint(b.seq)
	w.uint(b.number)
}

func (b *block) unpack(r *reader) {
	b.now, b.tokens, b.seq, b.number = Blocked(r.byte()), r.uint(), r.uint(), r.uint()
	r.set(b.seq != 0)
}
