package wallet

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
)

// versionProtection is the first version with independent blocks, player limits and
// reality checks.
const versionProtection = 6

// versionNamedBlocks is the first version in which an unblock must name its block, unless
// there is no doubt about it.
const versionNamedBlocks = 12

// Self-exclusions have their own bound, so that other blocks cannot crowd them out.
const (
	maxOrdinaryBlocks = 16
	maxSelfExclusions = 4
	// maxCopiedBlocks leaves room for a restore that unites the blocks of several clusters.
	maxCopiedBlocks = 256
)

// LegacyBlockID identifies the block that a Block operation without a Change has placed.
const LegacyBlockID = "legacy"

// BlockOrigin says why, by whom and when a block was placed.
type BlockOrigin struct {
	Reason, Person string
	TimeMS         int64
}

// BlockRecord is one of a player's blocks.
type BlockRecord struct {
	BlockOrigin
	ID      string
	Blocked Blocked
	// UntilMS is the end of the term, or 0 if there is none.
	UntilMS       int64
	SelfExclusion bool
	// NeedsID is true if the block was placed with an ID or a term, so that only an unblock with
	// its ID lifts it.
	NeedsID bool
	// Expires is true if the block ends at UntilMS by itself. Lifting a self-exclusion only
	// sets this flag, so one that was lifted under a wrong clock returns with the right time.
	Expires bool
}

// Active reports whether the block is in force at a time of [Shard.ClockMS].
func (b BlockRecord) Active(nowMS int64) bool { return !b.Expires || nowMS < b.UntilMS }

func (b BlockRecord) endMS() int64 { return cmp.Or(b.UntilMS, math.MaxInt64) }

// BlockRecords holds a player's blocks, oldest first. It may include ended ones.
type BlockRecords []BlockRecord

// Blocked returns the actions that any block in force refuses.
func (list BlockRecords) Blocked(nowMS int64) (all Blocked) {
	for _, b := range list {
		if b.Active(nowMS) {
			all |= b.Blocked
		}
	}
	return all
}

func (list BlockRecords) strictest(nowMS int64) (found BlockRecord) {
	for _, b := range list {
		if b.Active(nowMS) && b.Blocked >= found.Blocked {
			found = b
		}
	}
	return found
}

// AddsTo reports whether the list has a block that old lacks. A lifted self-exclusion is not
// a new block.
func (list BlockRecords) AddsTo(old BlockRecords) bool {
	return slices.ContainsFunc(list, func(b BlockRecord) bool { return (!b.SelfExclusion || !b.Expires) && !slices.Contains(old, b) })
}

// place returns the list with a new block. It may modify the list.
func (list BlockRecords) place(o *Block, nowMS int64, version uint8) (BlockRecords, error) {
	c := o.Change
	b := BlockRecord{
		BlockOrigin: BlockOrigin{o.Reason, o.Person, nowMS}, ID: cmp.Or(c.ID, o.Key), Blocked: o.Blocked, UntilMS: c.UntilMS,
		SelfExclusion: c.SelfExclusion, NeedsID: c.isSpecific(), Expires: c.UntilMS != 0 && !c.SelfExclusion,
	}
	switch {
	case b.UntilMS != 0 && (b.UntilMS <= nowMS || b.UntilMS > maxTimeMS):
		return nil, refuse(CodeInvalid, "until_ms is %d; it must be a future time in milliseconds since 1970, or 0 for no end", b.UntilMS)
	case b.SelfExclusion && b.Blocked != BlockedPlay|BlockedDeposit:
		return nil, refuse(CodeInvalid, "a self-exclusion refuses deposits and allows withdrawals: freeze money with a separate block")
	}
	if version >= versionReplay && c.ID == "" && slices.ContainsFunc(list, b.sameTerms) {
		return list, nil // the ID is the key, so this repeats a request whose key a restore has lost
	}
	if i := slices.IndexFunc(list, func(old BlockRecord) bool { return old.ID == c.ID }); i >= 0 {
		switch old := list[i]; {
		case !old.Active(nowMS) && !old.SelfExclusion, old.SelfExclusion && b.SelfExclusion && b.endMS() > old.endMS():
			list = slices.Delete(list, i, i+1)
		case old.SelfExclusion && b.SelfExclusion, old.sameTerms(b):
			return list, nil
		default:
			return nil, refuse(CodeBlockExists, "the player already has a block %q with other terms", c.ID)
		}
	}
	if b.SelfExclusion {
		return list.withSelfExclusion(b), nil
	}
	return list.withOrdinary(b, nowMS, version)
}

func (b BlockRecord) sameTerms(other BlockRecord) bool {
	other.BlockOrigin = b.BlockOrigin
	return b == other
}

// selfExclusions returns the self-exclusions, sorted by the end of their terms.
func (list BlockRecords) selfExclusions() BlockRecords {
	found := slices.DeleteFunc(slices.Clone(list), func(b BlockRecord) bool { return !b.SelfExclusion })
	slices.SortStableFunc(found, func(a, b BlockRecord) int { return cmp.Compare(a.endMS(), b.endMS()) })
	return found
}

// withSelfExclusion makes room by dropping the self-exclusion that ends first, whose term
// the others cover.
func (list BlockRecords) withSelfExclusion(b BlockRecord) BlockRecords {
	if found := list.selfExclusions(); len(found) >= maxSelfExclusions {
		i := slices.Index(list, found[0])
		list = slices.Delete(list, i, i+1)
	}
	return append(list, b)
}

func (list BlockRecords) withOrdinary(b BlockRecord, nowMS int64, version uint8) (BlockRecords, error) {
	room := maxOrdinaryBlocks + len(list.selfExclusions())
	if len(list) >= room {
		list = slices.DeleteFunc(list, func(old BlockRecord) bool { return !old.SelfExclusion && !old.Active(nowMS) })
	}
	if len(list) < room {
		return append(list, b), nil
	}
	if b.NeedsID || version >= versionNamedBlocks {
		return nil, refuse(CodeTooManyBlocks, "the player already has %d blocks", maxOrdinaryBlocks)
	}
	// Earlier versions lift all such blocks together, so one record can stand for several.
	for i, old := range slices.Backward(list) {
		if !old.NeedsID {
			list[i].Blocked |= b.Blocked
			return list, nil
		}
	}
	return append(list, b), nil
}

// lift returns the list after an unblock. It may modify the list.
func (list BlockRecords) lift(id string, nowMS int64, version uint8) (BlockRecords, error) {
	if id == "" {
		if err := list.checkUnambiguous(); err != nil && version >= versionNamedBlocks {
			return nil, err
		}
		return list.liftWithoutID(nowMS)
	}
	i := slices.IndexFunc(list, func(b BlockRecord) bool { return b.ID == id && b.Active(nowMS) })
	switch {
	case i < 0:
		return nil, refuse(CodeUnknownBlock, "the player has no block %q in force", id)
	case !list[i].SelfExclusion:
		return slices.Delete(list, i, i+1), nil
	case nowMS < list[i].endMS():
		return nil, list[i].selfExcludedError()
	}
	list[i].Expires = true
	return list, nil
}

// checkUnambiguous refuses an unblock without an ID that would lift a money freeze or more
// than one block, because somebody else may have placed them.
func (list BlockRecords) checkUnambiguous() error {
	var ids []string
	freezes := false
	for _, b := range list {
		if b.NeedsID {
			continue
		}
		id := strconv.Quote(b.ID)
		if b.Blocked&BlockedWithdraw != 0 {
			id, freezes = id+" (freezes money)", true
		}
		ids = append(ids, id)
	}
	if freezes || len(ids) > 1 {
		return refuse(CodeUnknownBlock, "name the block to lift by its id: %s", strings.Join(ids, ", "))
	}
	return nil
}

// liftWithoutID refuses an unblock that lifts nothing and leaves the player blocked.
func (list BlockRecords) liftWithoutID(nowMS int64) (BlockRecords, error) {
	left := slices.DeleteFunc(list, func(b BlockRecord) bool { return !b.NeedsID })
	if len(left) < len(list) || left.Blocked(nowMS) == 0 {
		return left, nil
	}
	for _, b := range slices.Backward(left.selfExclusions()) {
		if b.Active(nowMS) {
			return nil, b.selfExcludedError()
		}
	}
	return nil, refuse(CodeUnknownBlock, "the player's blocks can be lifted only by their ids")
}

func (b BlockRecord) selfExcludedError() error {
	if b.UntilMS == 0 {
		return refuse(CodeSelfExcluded, "self-exclusion %q is permanent", b.ID)
	}
	return refuse(CodeSelfExcluded, "self-exclusion %q can be lifted by its id from %s", b.ID, formatTime(b.UntilMS))
}

// ReplacedBy returns a newer list, plus this list's longest self-exclusion if the newer
// one does not cover its term. That happens if the shard that numbers the player's blocks
// lost it in a disaster. That shard cannot lift it either, so it ends with its term.
func (list BlockRecords) ReplacedBy(newer BlockRecords) BlockRecords {
	newer = slices.Clone(newer)
	own := list.selfExclusions()
	if len(own) == 0 {
		return newer
	}
	longest := own[len(own)-1]
	if slices.ContainsFunc(newer, func(b BlockRecord) bool { return b.SelfExclusion && b.endMS() >= longest.endMS() }) {
		return newer
	}
	longest.Expires = longest.UntilMS != 0
	return newer.withSelfExclusion(longest)
}

// resumeAtMS returns when the blocks of an action will have expired, or 0 if one has to be
// lifted.
func (list BlockRecords) resumeAtMS(what Blocked) (ms int64) {
	for _, b := range list {
		if b.Blocked&what == 0 {
			continue
		}
		if !b.Expires {
			return 0
		}
		ms = max(ms, b.UntilMS)
	}
	return ms
}

// Term returns what a blocked player may know: whether a self-exclusion is in force, and the end
// of the longest one's term. Otherwise it returns when play resumes. The time is 0 if there is none.
func (list BlockRecords) Term(nowMS int64) (selfExclusion bool, untilMS int64) {
	for _, b := range slices.Backward(list.selfExclusions()) {
		if b.Active(nowMS) {
			return true, b.UntilMS
		}
	}
	return false, list.resumeAtMS(BlockedPlay)
}

func (list BlockRecords) valid() bool {
	return len(list) <= maxCopiedBlocks && !slices.ContainsFunc(list, func(b BlockRecord) bool {
		return !validName(b.ID) || !b.valid() || b.Blocked&^blockedAll != 0 || b.Blocked&BlockedPlay == 0 ||
			b.Expires && b.UntilMS == 0 || b.SelfExclusion && (!b.NeedsID || b.Blocked != BlockedPlay|BlockedDeposit)
	})
}

func (o BlockOrigin) valid() bool {
	return len(o.Reason) <= maxOriginBytes && len(o.Person) <= maxNameBytes
}

func (o BlockOrigin) encode(w *writer) { w.string(o.Reason); w.string(o.Person); w.int(o.TimeMS) }

func (r *reader) blockOrigin() BlockOrigin { return BlockOrigin{r.string(), r.string(), r.int()} }

func (list BlockRecords) encode(w *writer) {
	w.uint(uint64(len(list)))
	for _, b := range list {
		b.encode(w)
		w.string(b.ID)
		w.byte(byte(b.Blocked))
		w.int(b.UntilMS)
		w.bool(b.SelfExclusion)
		w.bool(b.NeedsID)
		w.bool(b.Expires)
	}
}

func (r *reader) blockRecords() (list BlockRecords) {
	for range r.items() {
		list = append(list, BlockRecord{r.blockOrigin(), r.string(), Blocked(r.byte()), r.int(), r.bool(), r.bool(), r.bool()})
	}
	return list
}
