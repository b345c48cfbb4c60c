package drill_test

import (
	"cmp"
	"maps"
	"slices"
)

// This file is the disaster model's own account of what the ledger must hold. It uses no product code.

type player struct{ brand, name string }

// account names a wallet as its casino does.
type account struct {
	player

	currency string
}

type callKind string

const (
	callOpen       callKind = "open"
	callDeposit    callKind = "deposit"
	callWithdraw   callKind = "withdraw"
	callChargeback callKind = "chargeback"
	callCorrect    callKind = "correct"
	callReverse    callKind = "reverse"
	callLimit      callKind = "limit"
	callGrant      callKind = "grant"
	callUngrant    callKind = "cancel-grant"
	callBlock      callKind = "block"
	callUnblock    callKind = "unblock"
	callErase      callKind = "erase"
)

// call is a request, which a replay repeats verbatim.
type call struct {
	account

	kind callKind
	// key is the transaction ID, grant ID or idempotency key.
	key string
	// names is the original transaction, the grant to cancel, the block's ID, or a new wallet's home.
	names string
	// amountMinor is negative for a debit.
	amountMinor int64
	terms       blockTerms
}

type blockTerms struct{ freezes, excludes, needsID bool }

// blockList is one version of a player's blocks. It is never modified.
type blockList struct {
	version int
	inForce map[string]blockTerms
	keys    []string
}

func (l blockList) blocked() bool { return len(l.inForce) > 0 }

func (l blockList) frozen() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(l.inForce)), func(b blockTerms) bool { return b.freezes })
}

// after returns the list after a block or an unblock, or false if that must be refused.
func (l blockList) after(c call, version int) (blockList, bool) {
	if slices.Contains(l.keys, c.key) {
		return l, true
	}
	next := blockList{version, map[string]blockTerms{}, append(slices.Clone(l.keys), c.key)}
	maps.Copy(next.inForce, l.inForce)
	old, exists := l.inForce[c.names]
	switch {
	case c.kind == callBlock:
		next.inForce[cmp.Or(c.names, c.key)] = c.terms
		return next, !exists || old == c.terms
	case c.names != "":
		delete(next.inForce, c.names)
		return next, exists && !old.excludes
	}
	maps.DeleteFunc(next.inForce, func(_ string, b blockTerms) bool { return !b.needsID && !b.freezes })
	unnamedLeft := slices.ContainsFunc(slices.Collect(maps.Values(next.inForce)), func(b blockTerms) bool { return !b.needsID })
	return next, !l.blocked() || len(next.inForce) == len(l.inForce)-1 && !unnamedLeft
}

// walletBook is what a wallet's shard holds.
type walletBook struct {
	account

	shard uint32
	// netMinor is the balance less the debt.
	netMinor int64
	// booked and undone are in the order of booking. Their amounts are those that moved.
	booked, undone []call
	// capMinor is the stake cap, and pendingMinor an increase that has not cooled off.
	capMinor, pendingMinor        int64
	limitKeys, granted, ungranted []string
	blocks                        blockList
	closed                        bool
}

func (w *walletBook) clone() *walletBook {
	c := *w
	c.booked, c.undone = slices.Clone(w.booked), slices.Clone(w.undone)
	c.limitKeys, c.granted, c.ungranted = slices.Clone(w.limitKeys), slices.Clone(w.granted), slices.Clone(w.ungranted)
	return &c
}

func withKey(key string) func(call) bool { return func(c call) bool { return c.key == key } }

func reversalOf(key string) func(call) bool {
	return func(c call) bool { return c.kind == callReverse && c.names == key }
}

func (w *walletBook) reservedMinor() (sum int64) {
	for _, c := range w.undone {
		sum -= min(c.amountMinor, 0)
	}
	return sum
}

func (w *walletBook) availableMinor() int64 { return max(w.netMinor-w.reservedMinor(), 0) }

func (w *walletBook) activeGrants() []string {
	return slices.DeleteFunc(slices.Clone(w.granted), func(id string) bool { return slices.Contains(w.ungranted, id) })
}

func (w *walletBook) settled() bool {
	return w.netMinor == 0 && len(w.undone) == 0 && len(w.activeGrants()) == 0
}

// pay books a payment, and returns false if it must be refused.
func (w *walletBook) pay(c call, blocks blockList) bool {
	if slices.ContainsFunc(w.booked, withKey(c.key)) {
		return true
	}
	repeats := slices.ContainsFunc(w.undone, withKey(c.key))
	switch {
	case slices.ContainsFunc(w.booked, reversalOf(c.key)):
		return false
	case c.kind == callReverse:
		if slices.ContainsFunc(w.booked, reversalOf(c.names)) {
			return false
		}
		c.amountMinor = 0
		if i := slices.IndexFunc(w.booked, withKey(c.names)); i >= 0 {
			c.amountMinor = -w.booked[i].amountMinor
		}
		w.undone = slices.DeleteFunc(w.undone, withKey(c.names))
	case repeats:
	case c.kind == callDeposit && (blocks.blocked() || w.closed):
		return false
	case c.kind == callWithdraw && (blocks.frozen() || -c.amountMinor > w.availableMinor()):
		return false
	}
	w.booked, w.undone = append(w.booked, c), slices.DeleteFunc(w.undone, withKey(c.key))
	w.netMinor += c.amountMinor
	return true
}

func (w *walletBook) limit(c call) {
	if slices.Contains(w.limitKeys, c.key) {
		return
	}
	w.limitKeys, w.pendingMinor = append(w.limitKeys, c.key), c.amountMinor
	if w.capMinor == 0 || c.amountMinor <= w.capMinor {
		w.capMinor, w.pendingMinor = c.amountMinor, 0
	}
}

// goBackTo undoes the payments, rounds and grants since an earlier state, and keeps the protections.
func (w *walletBook) goBackTo(then *walletBook) {
	then = cmp.Or(then, &walletBook{}).clone()
	for _, c := range w.booked[len(then.booked):] {
		if !slices.ContainsFunc(then.undone, withKey(c.key)) {
			then.undone = append(then.undone, c)
		}
	}
	w.netMinor, w.booked, w.undone, w.granted = then.netMinor, then.booked, then.undone, then.granted
}

// books is the whole ledger at one moment.
type books struct {
	wallets map[string]*walletBook
	// claims, blocks and erased are the brands' directories.
	claims map[account]string
	blocks map[player]blockList
	erased map[player]bool
}

func newBooks() *books {
	return &books{map[string]*walletBook{}, map[account]string{}, map[player]blockList{}, map[player]bool{}}
}

func (b *books) clone() *books {
	c := &books{map[string]*walletBook{}, maps.Clone(b.claims), maps.Clone(b.blocks), maps.Clone(b.erased)}
	for id, w := range b.wallets {
		c.wallets[id] = w.clone()
	}
	return c
}

func (b *books) walletsOf(p player) map[string]*walletBook {
	own := maps.Clone(b.wallets)
	maps.DeleteFunc(own, func(_ string, w *walletBook) bool { return w.player != p })
	return own
}

func (b *books) setBlocks(p player, list blockList) {
	b.blocks[p] = list
	for _, w := range b.walletsOf(p) {
		if !w.closed {
			w.blocks = list
		}
	}
}

func (b *books) erase(p player) {
	b.erased[p] = true
	maps.DeleteFunc(b.claims, func(a account, _ string) bool { return a.player == p })
	for _, w := range b.walletsOf(p) {
		w.closed, w.blocks = true, blockList{}
	}
}

// remains is what a disaster leaves: each shard as it was when its backup or its survivor ended.
type remains struct {
	ends map[uint32]*books
	// mark is the state at the time of a restore to a time, and otherwise nil.
	mark *books
}

// doubts are the entries that only some shards of a directory had reached. The model does not know
// which shard stores an entry, so they may or may not have survived.
type doubts struct {
	claims   map[account]string
	erasures map[player]bool
	// blocks are newer lists that an erasure has sent to other shards, if those already had a copy.
	blocks map[player]blockList
}

// survive returns what the ledger must hold after the disaster.
func (r remains) survive(before *books, players []player) (*books, doubts) {
	b, open := newBooks(), doubts{map[account]string{}, map[player]bool{}, map[player]blockList{}}
	for id, w := range before.wallets {
		if w = r.ends[w.shard].wallets[id]; w != nil {
			if b.wallets[id] = w.clone(); r.mark != nil {
				b.wallets[id].goBackTo(r.mark.wallets[id])
			}
		}
	}
	for _, p := range players {
		directory, newest, erased := shardsOf(brandAreas[p.brand]), blockList{}, 0
		claimed, lists := map[string]int{}, []blockList{}
		for _, shard := range directory {
			end := r.ends[shard]
			if lists = append(lists, end.blocks[p]); end.erased[p] {
				erased++
			}
			for a, id := range end.claims {
				if claimed[id]++; a.player == p && claimed[id] == len(directory) {
					b.claims[a] = id
				} else if a.player == p {
					open.claims[a] = id
				}
			}
		}
		for id, w := range b.walletsOf(p) {
			if b.claims[w.account], lists = id, append(lists, w.blocks); w.closed {
				erased = len(directory)
			}
		}
		newest = slices.MaxFunc(append(lists, newest), func(a, b blockList) int { return a.version - b.version })
		b.setBlocks(p, newest)
		for _, end := range r.ends {
			if end.erased[p] && end.blocks[p].version > max(newest.version, open.blocks[p].version) {
				open.blocks[p] = end.blocks[p]
			}
		}
		if open.erasures[p] = erased > 0; erased == len(directory) {
			b.erase(p)
		}
	}
	return b, open
}
