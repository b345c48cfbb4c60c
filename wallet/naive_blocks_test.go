package wallet_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

type naiveBlock struct {
	what    wallet.Blocked
	untilMS int64
	self    bool
	unnamed bool
}

// naiveBlocks holds the blocks in force by id. One that was placed without an id has its key.
type naiveBlocks map[string]naiveBlock

// at drops the expired blocks, and returns what the others refuse.
func (n naiveBlocks) at(ms int64) (all wallet.Blocked) {
	for id, b := range n {
		if !b.self && b.untilMS != 0 && ms >= b.untilMS {
			delete(n, id)
		}
		all |= n[id].what
	}
	return all
}

// place and lift report whether the request is accepted.
func (n naiveBlocks) place(id string, b naiveBlock) bool {
	old, found := n[id]
	if found && !b.self {
		return old == b
	}
	n[id] = naiveBlock{old.what | b.what, max(old.untilMS, b.untilMS), b.self, b.unnamed}
	return true
}

func (n naiveBlocks) unnamed() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(n)), func(id string) bool { return !n[id].unnamed })
}

func (n naiveBlocks) lift(id string, ms int64) bool {
	if ids := n.unnamed(); id == "" && len(ids) == 1 && n[ids[0]].what != noAccess {
		id = ids[0]
	}
	if b, found := n[id]; !found || b.self && ms < b.untilMS {
		return id == "" && len(n) == 0
	}
	delete(n, id)
	return true
}

func drawBlock(r *rand.Rand, id string, ms int64) naiveBlock {
	b := naiveBlock{what: []wallet.Blocked{wallet.BlockedPlay, noPlay, noAccess}[r.IntN(3)], unnamed: id == ""}
	if b.self = id == "request" || id == "register"; b.self {
		b.what = noPlay
	}
	if b.self || id != "" && r.IntN(2) == 0 {
		b.untilMS = ms + hourMS*(1+r.Int64N(20))
	}
	return b
}

func TestShard_NaiveBlocks(t *testing.T) {
	w, id := fundedWallet(t)
	r, n, met := rand.New(rand.NewPCG(5, 6)), naiveBlocks{}, map[wallet.Code]int{}
	var applied []wallet.Op
	for i := range 1500 {
		w.pass(hourMS)
		blocked := n.at(w.nowMS)
		paid := w.apply(deposit(id, fmt.Sprint("in", i), 9), withdraw(id, fmt.Sprint("out", i), 1))
		if (paid[0].Code == wallet.CodeOK) != (blocked&wallet.BlockedDeposit == 0) || (paid[1].Code == wallet.CodeOK) != (blocked&wallet.BlockedWithdraw == 0) {
			t.Fatalf("operation %d: payments returned %q and %q with %+v", i, paid[0].Code, paid[1].Code, n)
		}
		name := []string{"", "aml", "court", "request", "register"}[r.IntN(5)]
		var b naiveBlock
		var want bool
		if r.IntN(4) == 0 {
			b = drawBlock(r, name, w.nowMS)
			want = n.place(cmp.Or(name, w.blockChange(0, wallet.BlockChange{}).Key), b)
		} else {
			if ids := n.unnamed(); name == "" && len(ids) > 0 && r.IntN(2) == 0 {
				name = ids[r.IntN(len(ids))]
			}
			want = n.lift(name, w.nowMS)
		}
		op := w.blockChange(b.what, wallet.BlockChange{ID: name, UntilMS: b.untilMS, SelfExclusion: b.self})
		code := w.apply(op)[0].Code
		if met[code]++; (code == wallet.CodeOK) != want {
			t.Fatalf("operation %d: %q %+v returned %q with %+v", i, name, b, code, n)
		}
		if want {
			applied = append(applied, op)
			w.must(applied[r.IntN(len(applied))]) // a late retry
		}
		if i%100 == 0 {
			w.must(&wallet.NewEpoch{Cluster: fmt.Sprint(i), Epoch: w.s.Head().Epoch + 1})
			w.s = restored(t, w.s)
		}
		if got := w.view(id).Blocked; got != n.at(w.nowMS) {
			t.Fatalf("operation %d: blocked from %d with %+v", i, got, n)
		}
	}
	if min(met[wallet.CodeBlockExists], met[wallet.CodeSelfExcluded], met[wallet.CodeUnknownBlock]) == 0 {
		t.Errorf("a refusal never occurred: %v", met)
	}
}

// The player directory marks exactly the requests that change a player's blocks.
func TestDirectory_NaiveBlockDecisions(t *testing.T) {
	for _, version := range []uint8{12, 13} {
		w := newWorld(t)
		w.must(&wallet.Activate{Version: version})
		r := rand.New(rand.NewPCG(7, 8))
		n := naiveBlocks{}
		met := map[bool]int{}
		for i := range 600 {
			w.pass(hourMS)
			n.at(w.nowMS)
			before := maps.Clone(n)
			name := []string{"", "aml", "request"}[r.IntN(3)]
			var b naiveBlock
			if name != "" && r.IntN(2) == 0 {
				b = drawBlock(r, name, w.nowMS)
				n.place(name, b)
			} else {
				n.lift(name, w.nowMS)
			}
			op := w.blockChange(b.what, wallet.BlockChange{ID: name, UntilMS: b.untilMS, SelfExclusion: b.self})
			op.Wallet, op.Lookup = wallet.ID{}, wallet.Hash{1}
			op.Actor = wallet.TokenActor(operator, "ann")
			res := w.apply(op)[0]
			changed := !maps.Equal(before, n)
			if got := res.ChangesPlayerBlocks(); got != (changed && version >= 13) {
				t.Fatalf("version %d, operation %d: %q %+v is marked %t, from %+v to %+v", version, i, name, b, got, before, n)
			}
			if res.Code == wallet.CodeOK {
				met[changed]++
			}
		}
		if min(met[true], met[false]) < 10 {
			t.Errorf("an outcome was too rare: %v", met)
		}
	}
}
