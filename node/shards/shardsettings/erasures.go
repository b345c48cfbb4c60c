package shardsettings

import (
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// Erasures is what one shard lacks of the erasures that other states of the ledger have.
type Erasures struct {
	// Wallets must be closed, and Claims deleted.
	Wallets []wallet.ID
	Claims  []wallet.Erase
}

// FindErasures returns what each of a ledger's shards lacks. An erasure closes a wallet in one shard
// and deletes its claim in another, and either step in one of the newest states implies both
// (PROTOCOL 52). erased lists further wallets that are known to be erased.
func FindErasures(shards, newest []*wallet.Shard, erased ...wallet.ID) (map[*wallet.Shard]Erasures, error) {
	closed, claimed := closedWallets(newest), map[wallet.ID]bool{}
	for _, id := range erased {
		closed[id] = true
	}
	claims := map[*wallet.Shard][]wallet.Erase{}
	for _, sh := range shards {
		err := sh.ScanClaims(func(c wallet.Claim) error {
			if closed[c.Wallet] {
				claims[sh] = append(claims[sh], wallet.Erase{Wallet: c.Wallet, Lookup: c.Lookup})
			} else {
				claimed[c.Wallet] = true
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("find the claims of erased players: %w", err)
		}
	}
	lacking := map[*wallet.Shard]Erasures{}
	for _, sh := range shards {
		found := Erasures{Claims: claims[sh]}
		_ = sh.ScanWallets(func(id wallet.ID) error {
			if !claimed[id] && !sh.Closed(id) && (closed[id] || isUnlinked(newest, id)) {
				found.Wallets = append(found.Wallets, id)
			}
			return nil
		})
		lacking[sh] = found
	}
	return lacking, nil
}

// closedWallets returns the wallets that an erasure has closed, also if their shards have lost that.
func closedWallets(newest []*wallet.Shard) map[wallet.ID]bool {
	closed := map[wallet.ID]bool{}
	for _, sh := range newest {
		_ = sh.ScanWallets(func(id wallet.ID) error { // only the callback can fail
			isClosed := sh.Closed(id)
			if !isClosed && !isUnlinked(newest, id) {
				return nil
			}
			closed[id] = true
			lastStepMS := sh.ClosedMS(id)
			for _, directory := range newest {
				lastStepMS = max(lastStepMS, directory.UnlinkedMS(id))
			}
			_, siblings := sh.SharedLimits(id)
			for _, sibling := range siblings {
				// An erasure closes all of a player's wallets before it unlinks any.
				if !isClosed || endsBefore(newest, sibling.Wallet, lastStepMS) {
					closed[sibling.Wallet] = true
				}
			}
			return nil
		})
	}
	return closed
}

func isUnlinked(newest []*wallet.Shard, id wallet.ID) bool {
	return slices.ContainsFunc(newest, func(directory *wallet.Shard) bool { return directory.Unlinked(id) })
}

// endsBefore reports whether no state of a wallet is as late as a step of a sibling's erasure, whose
// time may be unknown. A wallet that was still open after that has received a deposit, and stays open.
func endsBefore(newest []*wallet.Shard, id wallet.ID, stepMS int64) bool {
	return stepMS != 0 && !slices.ContainsFunc(newest, func(home *wallet.Shard) bool {
		_, exists := home.WalletBlock(id)
		return exists && home.Head().TimeMS >= stepMS
	})
}

func missingErasures(sh *wallet.Shard, want Erasures, meta wallet.Meta) (ops []wallet.Op) {
	for _, id := range want.Wallets {
		if !sh.Closed(id) {
			ops = append(ops, &wallet.CloseWallet{Meta: wallet.Meta{Actor: meta.Actor, Reason: wallet.ErasedReason}, Wallet: id, Restored: true})
		}
	}
	for _, claim := range want.Claims {
		if id, _ := sh.Claimed(claim.Lookup); id == claim.Wallet {
			claim.Meta = meta
			ops = append(ops, &claim)
		}
	}
	return ops
}
