package shardsettings

import (
	"maps"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// LostClaims returns the directory entries that only their wallets' shards still have, by the shard
// that lacks them (PROTOCOL 63). newest holds the newest state of every shard. founders has the
// founding shard of each slot, which holds the entries of the operators without an area.
func LostClaims(newest map[uint32]*wallet.Shard, founders []uint32) map[uint32][]wallet.Claim {
	states := slices.Collect(maps.Values(newest))
	closed := closedWallets(states)
	isErased := func(id wallet.ID) bool { return closed[id] || isUnlinked(states, id) }
	lost := map[uint32][]wallet.Claim{}
	for _, id := range slices.Sorted(maps.Keys(newest)) {
		for _, c := range newest[id].ClaimCopies() {
			directory := founders[c.Lookup[0]]
			if profile, _ := newest[id].OperatorProfile(c.Operator); profile.Area() != nil {
				directory = profile.Area().DirectoryShard(int(c.Lookup[0]))
			}
			if newest[directory] == nil {
				continue
			}
			// An erased player may have registered again, and the directory may have lost both calls.
			held, isClaimed := newest[directory].Claimed(c.Lookup)
			if isLost := !isClaimed || held != c.Wallet && isErased(held); isLost && !isErased(c.Wallet) {
				lost[directory] = append(lost[directory], c)
			}
		}
	}
	return lost
}

func missingClaims(sh *wallet.Shard, want []wallet.Claim, meta wallet.Meta) (ops []wallet.Op) {
	for _, c := range want {
		if held, _ := sh.Claimed(c.Lookup); held != c.Wallet {
			c.Meta = meta // c.Person is zero, so a block does not refuse the claim
			ops = append(ops, &c)
		}
	}
	return ops
}
