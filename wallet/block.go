package wallet

import (
	"crypto/sha256"
	"fmt"
	"slices"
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
	// Blocked is the set of actions to block, or 0 to unblock. Without Change and Copy, it
	// replaces the block of the previous such operation and affects no other.
	Blocked Blocked
	// Number determines which of a player's Block operations is the newest, because
	// they can reach the player's wallets and directory shards out of order. An
	// operation is ignored if one with a higher Number has been applied. To obtain a
	// Number, the caller sends the operation with Number 0 to the first directory
	// shard. It passes the position of the result to OrderNumber, and uses the
	// returned value for all other shards.
	Number uint64
	// Change makes the operation place or lift an independent block, since version 6. The
	// first directory shard decides it. Other shards and the wallets get the resulting
	// records in Copy, and Change then only documents the request.
	Change *BlockChange
	Copy   *BlockRecords
	// Requests belongs to Copy. It requires version 12 and is never journaled.
	Requests BlockRequests
}

// BlockChange describes the block to place or lift.
type BlockChange struct {
	// If ID is empty, a block takes its ID from the idempotency key, and an unblock lifts
	// the block that needs no ID; see checkUnambiguous.
	ID            string
	UntilMS       int64
	SelfExclusion bool
	// Legacy is the origin of the player's block from version 5, which only the journal has.
	Legacy BlockOrigin
}

// isSpecific reports whether the request has a field that version 5 lacks.
func (c *BlockChange) isSpecific() bool {
	return c != nil && (c.ID != "" || c.UntilMS != 0 || c.SelfExclusion)
}

func (c *BlockChange) encodeRequest(w *writer) {
	w.string(c.ID)
	w.int(c.UntilMS)
	w.bool(c.SelfExclusion)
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
	if o.fieldsVersion() == 0 {
		return
	}
	if w.bool(o.Change != nil); o.Change != nil {
		o.Change.encodeRequest(w)
		o.Change.Legacy.encode(w)
	}
	if o.Copy != nil {
		o.Copy.encode(w)
		if len(o.Requests) != 0 {
			o.Requests.encode(w)
		}
	}
}

func (o *Block) decode(r *reader) {
	o.Meta.decode(r)
	o.Wallet, o.Lookup, o.Key, o.Person, o.Blocked = r.id(), r.hash(), r.string(), r.string(), Blocked(r.byte())
	o.Number = r.uint()
	if !r.more() {
		return
	}
	if r.bool() {
		o.Change = &BlockChange{r.string(), r.int(), r.bool(), r.blockOrigin()}
	}
	if o.Change == nil || r.more() {
		o.Copy = new(r.blockRecords())
	}
	if r.more() {
		o.Requests = r.blockRequests()
	}
}

func (o *Block) fieldsVersion() uint8 {
	switch {
	case o.Copy != nil && len(o.Requests) != 0:
		return versionReplay
	case o.Change != nil || o.Copy != nil:
		return versionProtection
	}
	return 0
}

func (o *Block) redacted() Op {
	c := *o
	c.Lookup, c.Requests = Hash{}, nil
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
	if a.block.isClosed() { // a copy of the blocks would link the wallet to its player again
		return s.unchanged(o, s.walletResult(a)), nil
	}
	b, repeat, err := s.nextBlock(a.block, o)
	if b == nil {
		return repeat, err
	}
	a.block = b
	a.seq++
	return s.walletResult(a), nil
}

// nextBlock returns the block state after o, and stores the idempotency key. It returns a
// result or a refusal instead if o changes nothing.
func (s *Shard) nextBlock(old *block, o *Block) (*block, *Result, error) {
	if s.version < o.fieldsVersion() {
		return nil, nil, refuseRetryable(CodeUnsupportedVersion, "independent blocks need ledger version %d, but version %d is active", o.fieldsVersion(), s.version)
	}
	repeat, err := s.decidedKey(o.key(), o.Key, o.digest())
	usedKey := repeat != nil || err != nil
	// A copy is identified by its number, because a retried request copies the newest records.
	if usedKey && o.Copy == nil {
		return nil, repeat, err
	}
	if err := o.check(); err != nil {
		return nil, nil, err
	}
	if old.late(o) || old.includes(o) {
		return nil, s.repeatResult(savedResult{seq: old.seq}), nil
	}
	b := &block{}
	if old != nil {
		*b = *old
	}
	if err := b.carryOut(o, s.ClockMS(), s.version); err != nil {
		return nil, nil, err
	}
	b.seq, b.number = s.seq+1, max(b.number, o.Number)
	if !usedKey {
		s.keepCash(o.key(), &cashRecord{request: s.cashDigest(o.digest()), kind: KindBlock})
	}
	return b, nil, nil
}

// OrderNumber derives a Block.Number from the ledger position at which a Block
// operation was recorded. The epoch is in the high bits, so that numbers keep
// increasing even if a recovered shard reuses sequence numbers in a later epoch.
func OrderNumber(epoch uint32, seq uint64) uint64 { return uint64(epoch)<<40 | seq }

// block is a player's current block state. It is nil if the player has never had a
// Block operation.
type block struct {
	// legacy is the block of an operation without Change and Copy. The next operation with
	// one of them turns it into a record.
	legacy  Blocked
	records BlockRecords
	// requests is empty before version 12.
	requests BlockRequests
	// tokens counts the Block operations that revoked the player's tokens.
	tokens uint64
	// seq is the journal sequence of the last Block operation. number is the highest
	// Block.Number applied.
	seq, number uint64
	// closed is true after CloseWallet, which replaces the player's blocks.
	closed bool
	// closedMS is when an erasure closed the wallet. It is 0 before version 12, and if a restore did.
	closedMS int64
}

// late reports whether the state is newer than o, or already equals its copy.
func (b *block) late(o *Block) bool {
	if b == nil || o.Number == 0 {
		return false
	}
	return o.Number < b.number || o.Number == b.number && o.Copy != nil && b.legacy == 0 && slices.Equal(b.records, b.records.ReplacedBy(*o.Copy))
}

// all returns a copy of the records, with the legacy block as the last one.
func (b *block) all(legacy BlockOrigin) BlockRecords {
	if b == nil {
		return nil
	}
	list := slices.Clone(b.records)
	if b.legacy != 0 {
		list = append(list, BlockRecord{BlockOrigin: legacy, ID: LegacyBlockID, Blocked: b.legacy})
	}
	return list
}

// at returns the actions that are blocked at a shard time.
func (b *block) at(nowMS int64) Blocked {
	switch {
	case b == nil:
		return 0
	case b.closed:
		return BlockedPlay | BlockedDeposit
	}
	return b.legacy | b.records.Blocked(nowMS)
}

func (o *Block) key() cashKey {
	if o.Wallet.IsZero() {
		return scopedKey(o.Lookup[:], o.Key, "order")
	}
	return scopedKey(o.Wallet[:], o.Key, "order")
}

// scopedKey returns the stored form of an idempotency key of a wallet or player. It is in
// the same table as transaction ids and expires like them. The suffix prevents a collision
// with a transaction id.
func scopedKey(owner []byte, key, suffix string) cashKey {
	b := appendString(appendString(make([]byte, 0, 160), string(owner)), key)
	sum := sha256.Sum256(append(b, suffix...))
	return cashKey{packed: ID(sum[:16])}
}

// digest is the same for a request and for its retry after the upgrade to version 6.
func (o *Block) digest() Hash {
	w := &writer{b: []byte{domainRequest, byte(KindBlock), byte(o.Blocked)}}
	if o.Change.isSpecific() {
		o.Change.encodeRequest(w)
	}
	return sha256.Sum256(w.b)
}

// decidedKey looks up a scopedKey. It returns nil, nil if the key is new.
func (s *Shard) decidedKey(key cashKey, text string, request Hash) (*Result, error) {
	switch rec, found, old := s.cashOf(key); {
	case old:
		return nil, &Refusal{
			Effect: Unknown, Code: CodeKeyExpired,
			Detail: fmt.Sprintf("idempotency key %q was used before and has expired: read the wallet to see its blocks and limits", text),
		}
	case !found:
		return nil, nil
	case rec.request != s.cashDigest(request):
		return nil, refuse(CodeKeyReused, "idempotency key %q was used for a different request", text)
	default:
		return s.repeatResult(rec.saved), nil
	}
}

// blocked returns a refusal if the action is blocked for the wallet's player.
func (a *account) blocked(what Blocked, nowMS int64) error {
	if a.block.at(nowMS)&what == 0 {
		return nil
	}
	if a.block.closed {
		return closedError()
	}
	refusal := refuse(CodePlayerBlocked, "the operator has blocked the player of this wallet")
	if ms := a.block.all(BlockOrigin{}).resumeAtMS(what); ms != 0 {
		refusal.Detail += " until " + formatTime(ms)
		refusal.Resume = &Resume{AtMS: ms}
	}
	return refusal
}

// carryOut updates the blocks, and revokes the player's tokens if there is a new one.
func (b *block) carryOut(o *Block, nowMS int64, version uint8) (err error) {
	var next BlockRecords
	switch {
	case o.Copy != nil:
		next = b.records.ReplacedBy(*o.Copy)
	case o.Change == nil:
		if b.legacy = o.Blocked; o.Blocked != 0 {
			b.tokens++
		}
		return nil
	case o.Blocked == 0:
		next, err = b.all(o.Change.Legacy).lift(o.Change.ID, nowMS, version)
	default:
		next, err = b.all(o.Change.Legacy).place(o, nowMS, version)
	}
	if err != nil {
		return err
	}
	if o.Copy != nil {
		b.requests = o.Requests
	} else if version >= versionReplay {
		b.requests = b.requests.With(o.Request())
	}
	if next.AddsTo(b.records) {
		b.tokens++
	}
	b.legacy, b.records = 0, next
	return nil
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
	case o.Change != nil && (len(o.Change.ID) > maxNameBytes || !o.Change.Legacy.valid()):
		return refuse(CodeInvalid, "a block's id may have at most %d bytes", maxNameBytes)
	case o.Copy != nil && (o.Number == 0 || !o.Copy.valid()):
		return refuse(CodeInvalid, "a copy of a player's blocks needs a number and valid records")
	}
	return o.checkOrigin()
}

// blockPerson records a Block operation in the player directory, where it controls
// whether the player can claim new wallets. The directory holds only Claim values, so
// the block state is encoded into the Identity field of a Claim that has no wallet or
// currency.
func (s *Shard) blockPerson(o *Block) (*Result, error) {
	old, err := s.personBlock(o.Lookup)
	if err != nil {
		return nil, err
	}
	b, repeat, err := s.nextBlock(old, o)
	if b == nil {
		return repeat, err
	}
	switch number := OrderNumber(s.epoch, b.seq); {
	case o.Number != 0:
	case o.Change != nil:
		b.number = max(number, b.number+1)
	default:
		b.number = number
	}
	s.keepPersonBlock(o.Lookup, b)
	return s.directoryBlockResult(o, old, b), nil
}

func (s *Shard) keepPersonBlock(lookup Hash, b *block) {
	w := &writer{}
	b.pack(w)
	s.keepClaim(&Claim{Lookup: lookup, Identity: w.b})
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
	if b.at(s.ClockMS()) != 0 {
		err = refuse(CodePlayerBlocked, "the operator has blocked this player")
	}
	return err
}

// Flags in a packed block's first byte.
const (
	blockHasRecords  = 0x80
	blockClosed      = 0x40
	blockHasRequests = 0x20
	blockHasClosedMS = 0x10
)

func (b *block) pack(w *writer) {
	first := byte(b.legacy)
	if len(b.records) != 0 {
		first |= blockHasRecords
	}
	if b.closed {
		first |= blockClosed
	}
	if len(b.requests) != 0 {
		first |= blockHasRequests
	}
	if b.closedMS != 0 {
		first |= blockHasClosedMS
	}
	w.byte(first)
	w.uint(b.tokens)
	w.uint(b.seq)
	w.uint(b.number)
	if len(b.records) != 0 {
		b.records.encode(w)
	}
	if len(b.requests) != 0 {
		b.requests.encode(w)
	}
	if b.closedMS != 0 {
		w.int(b.closedMS)
	}
}

func (b *block) unpack(r *reader) {
	first := r.byte()
	b.legacy, b.tokens, b.seq, b.number = Blocked(first&^(blockHasRecords|blockClosed|blockHasRequests|blockHasClosedMS)), r.uint(), r.uint(), r.uint()
	b.closed = first&blockClosed != 0
	r.set(b.seq != 0)
	if first&blockHasRecords != 0 {
		b.records = r.blockRecords()
		r.set(len(b.records) != 0)
	}
	if first&blockHasRequests != 0 {
		b.requests = r.blockRequests()
	}
	if first&blockHasClosedMS != 0 {
		b.closedMS = r.int()
		r.set(b.closedMS != 0)
	}
}
