package verify

import (
	"cmp"
	"context"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// prize is a range of a pot that a shard paid during the verification.
type prize struct {
	pot                wallet.PotID
	fromMinor, toMinor int64
}

// paidOfAwards returns what the shards have paid of the awards in v, given an older view and the
// prizes since then. It leaves out later awards, so it is exact even if a prize is always on its way.
func (v *potView) paidOfAwards(id wallet.PotID, older *potView, since []prize) potSums {
	paid := older.sums(id)
	for _, p := range since {
		if p.pot == id && p.toMinor <= v.accounts[id].GetPaidMinor() {
			paid.paidMinor += p.toMinor - p.fromMinor
		}
	}
	return paid
}

// prizesSince reads the prizes between an older view and v from the journals.
func (v *potView) prizesSince(ctx context.Context, older *potView, owners map[uint32]map[wallet.ID]string) (prizes []prize) {
	for shard, r := range older.newest {
		won := slices.DeleteFunc(sortedPots(v.counters), func(id wallet.PotID) bool {
			return v.counters[id][shard].paidMinor <= older.counters[id][shard].paidMinor
		})
		if len(won) == 0 {
			continue
		}
		visit := func(entry *edgereelv1.JournalEntry) error {
			op, err := wallet.DecodeOp(entry.GetInput())
			o, pays := op.(*wallet.PayJackpot)
			if err != nil || !pays {
				return err
			}
			res, err := wallet.DecodeResult(entry.GetResult())
			if err != nil {
				return err
			}
			// If the wallet's brand is unknown, the range tells pots of the same name apart.
			for _, id := range won {
				if id == (wallet.PotID{Operator: cmp.Or(owners[shard][o.Wallet], id.Operator), Pool: res.Jackpot.Pool, Currency: res.Currency, Tier: res.Jackpot.Tier}) &&
					older.counters[id][shard].paidToMinor <= o.FromMinor && o.ToMinor <= v.counters[id][shard].paidToMinor {
					prizes = append(prizes, prize{id, o.FromMinor, o.ToMinor})
				}
			}
			return nil
		}
		limited, cancel := context.WithTimeout(ctx, meetTime)
		// If a prize cannot be read, its pot's sums differ, and the caller tries again or reports that.
		_ = v.newest[shard].node.ReadJournal(limited, shard, r.heads[shard].GetShardSeq()+1, v.newest[shard].heads[shard].GetShardSeq(), visit)
		cancel()
	}
	return prizes
}
