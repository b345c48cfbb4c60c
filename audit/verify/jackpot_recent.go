package verify

import (
	"cmp"
	"context"
	"maps"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// prize is a range of a pot that a shard paid during the verification.
type prize struct{ fromMinor, toMinor int64 }

// awardsWerePaid reports whether the shards have paid exactly the awards in v, given an older view and
// the prizes since then. It leaves out later awards, so it works even if a prize is always on its way.
func (v *potView) awardsWerePaid(id wallet.PotID, older *potView, since map[wallet.PotID][]prize) bool {
	paid := older.sums(id)
	prizes, known := since[id]
	for _, p := range prizes {
		if p.toMinor <= v.accounts[id].GetPaidMinor() {
			paid.paidMinor += p.toMinor - p.fromMinor
		}
	}
	return known && v.awarded(id, paid)
}

// prizesSince reads the prizes between an older view and v from the journals. It leaves out a pot
// whose prizes could not be read, or could not be told from those of another brand's pot.
func (v *potView) prizesSince(ctx context.Context, older *potView, owners map[uint32]map[wallet.ID]string) map[wallet.PotID][]prize {
	prizes, unknown := map[wallet.PotID][]prize{}, map[wallet.PotID]bool{}
	for id := range v.accounts {
		prizes[id] = nil
	}
	for shard, r := range older.newest {
		unexplainedMinor := map[wallet.PotID]int64{}
		for id, counters := range v.counters {
			if paidMinor := counters[shard].paidMinor - older.counters[id][shard].paidMinor; paidMinor > 0 {
				unexplainedMinor[id] = paidMinor
			}
		}
		if len(unexplainedMinor) == 0 {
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
			// If the wallet's brand is unknown, the prize counts for every pot whose name and range fit.
			for id := range unexplainedMinor {
				if id == (wallet.PotID{Operator: cmp.Or(owners[shard][o.Wallet], id.Operator), Pool: res.Jackpot.Pool, Currency: res.Currency, Tier: res.Jackpot.Tier}) &&
					older.counters[id][shard].paidToMinor <= o.FromMinor && o.ToMinor <= v.counters[id][shard].paidToMinor {
					prizes[id] = append(prizes[id], prize{o.FromMinor, o.ToMinor})
					unexplainedMinor[id] -= o.ToMinor - o.FromMinor
				}
			}
			return nil
		}
		limited, cancel := context.WithTimeout(ctx, meetTime)
		err := v.newest[shard].node.ReadJournal(limited, shard, r.heads[shard].GetShardSeq()+1, v.newest[shard].heads[shard].GetShardSeq(), visit)
		cancel()
		for id, leftMinor := range unexplainedMinor {
			unknown[id] = unknown[id] || err != nil || leftMinor != 0
		}
	}
	maps.DeleteFunc(prizes, func(id wallet.PotID, _ []prize) bool { return unknown[id] })
	return prizes
}
