package wallet

import (
	"crypto/sha256"
	"fmt"
)

// Blocked says what is kept from a player, bit by bit.
type Blocked uint8

// What an operator may keep from a player. Values are written into the log.
const (
	// BlockedPlay refuses new sessions and every step. Open rounds wait for two persons
	// or for the end of the block.
	BlockedPlay Blocked = 1
	// BlockedDeposit refuses deposits, BlockedWithdraw withdrawals. Reversals go on.
	BlockedDeposit  Blocked = 2
	BlockedWithdraw Blocked = 4

	blockedAll = BlockedPlay | BlockedDeposit | BlockedWithdraw
)

// Block keeps a player from a wallet, or lets him back. It needs version 5. With a Lookup
// in place of the wallet it keeps the person from new wallets of this shard's directory.
type Block struct {
	Meta
	Wallet ID
	// Lookup is a keyed digest of operator and player. It never reaches the journal.
	Lookup Hash
	// Key names the order: a late copy of it is answered and changes nothing.
	Key string
	// Person gave the order.
	Person string
	// Blocked is what is kept from the player from now on, 0 for nothing.
	Blocked Blocked
	// Number puts the orders about a player in order, for his wallets and directories that get
	// them at different times: OrderNumber of the place where the first directory has it. One
	// that comes after a later order changes nothing. 0 asks that directory for a place.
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

// apply carries an order out.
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
		return s.again(answer{seq: a.block.seq}), nil
	}
	if a.block == nil {
		a.block = &block{}
	}
	a.block.carryOut(o, s.seq+1)
	s.keepOrder(o)
	a.seq++
	return s.about(a), nil
}

// OrderNumber is the number of an order that a shard recorded. A recovered shard counts on
// from an earlier sequence, in a later epoch.
func OrderNumber(epoch uint32, seq uint64) uint64 { return uint64(epoch)<<40 | seq }

// block is what was ordered about the player of a wallet, nil where nothing ever was.
type block struct {
	now Blocked
	// tokens counts the orders that ended the player's tokens.
	tokens uint64
	// seq is the sequence of the last order, number that of the last one that had any.
	seq, number uint64
}

// late says whether a later order than this one was carried out already.
func (b *block) late(o *Block) bool { return b != nil && o.Number != 0 && o.Number < b.number }

// orderKey names an order about a wallet or a person. It stands among the transaction ids,
// none of which leads to the same bytes, and answers for as long as they do.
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

// decidedOrder finds the answer that an order was given.
func (s *Shard) decidedOrder(o *Block) (*Result, error) {
	switch rec, found, old := s.cashOf(s.orderKey(o)); {
	case old:
		return nil, &Refusal{
			Effect: Unknown, Code: CodeKeyExpired,
			Detail: fmt.Sprintf("order %q was carried out longer ago than keys are kept: look at the wallet", o.Key),
		}
	case !found:
		return nil, nil
	case rec.request != s.cashDigest(o.digest()):
		return nil, refuse(CodeKeyReused, "order %q was another one", o.Key)
	default:
		return s.again(rec.answer), nil
	}
}

func (s *Shard) keepOrder(o *Block) {
	s.keepCash(s.orderKey(o), &cashRecord{request: s.cashDigest(o.digest()), kind: KindBlock})
}

// blocked refuses what is kept from the player.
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

// check says why an order cannot be carried out.
func (o *Block) check() error {
	switch {
	case o.Key == "" || len(o.Key) > maxKeyBytes || !validName(o.Person):
		return refuse(CodeInvalid, "an order names its key and the person who gives it, in 1 to %d bytes each", maxKeyBytes)
	case o.Reason == "":
		return refuse(CodeInvalid, "an order needs a reason")
	case o.Blocked&^blockedAll != 0 || o.Blocked != 0 && o.Blocked&BlockedPlay == 0:
		return refuse(CodeInvalid, "who is blocked from anything is blocked from play")
	}
	return o.checkOrigin()
}

// blockPerson keeps a person from new wallets. The directory has the order where it has the
// wallets of persons: as one of no currency, with the block in place of a name.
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
		return s.again(answer{seq: b.seq}), nil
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

// personBlock gives what was ordered about a person, nil for nothing.
func (s *Shard) personBlock(lookup Hash) (*block, error) {
	if lookup.IsZero() {
		return nil, refuse(CodeInvalid, "an order names a wallet or a person")
	}
	held, err := s.claimed(lookup)
	if held == nil || err != nil {
		return nil, err
	}
	b, r := &block{}, &reader{b: held.Identity}
	if b.unpack(r); r.done() != nil || !held.Wallet.IsZero() {
		return nil, refuse(CodeInvalid, "the lookup is that of a wallet")
	}
	return b, nil
}

// mayClaim refuses a new wallet to a person who is blocked. Claims of before version 5
// do not name the person.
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
