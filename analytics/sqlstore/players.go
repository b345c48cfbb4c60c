package sqlstore

import (
	"context"
	"encoding/binary"
	"maps"
	"math/bits"
	"slices"
)

// Distinct players cannot be summed over days or games, so each cell stores its set of
// wallets. Wallets are numbered consecutively, and a set is the list of differences between
// its sorted numbers, as varints. That takes one or two bytes for each player. Sets are
// split into chunks of numbers, which bounds what a batch rewrites and what a report holds.
const chunkWallets = 1 << 18

const unnumbered = -1

func encodeSet(members []uint32) []byte {
	encoded := make([]byte, 0, 2*len(members))
	var last uint32
	for _, member := range members {
		encoded, last = binary.AppendUvarint(encoded, uint64(member-last)), member
	}
	return encoded
}

// appendSet appends the members of an encoded set.
func appendSet(members []uint32, encoded []byte) []uint32 {
	var member, shift uint32
	for _, b := range encoded {
		member, shift = member+uint32(b&0x7f)<<shift, shift+7
		if b < 0x80 {
			members, shift = append(members, member%chunkWallets), 0
		}
	}
	return members
}

// union merges encoded sets of one chunk. It has a bit for each wallet, and is empty between calls.
type union [chunkWallets / 64]uint64

func (u *union) add(sets [][]byte) {
	for _, encoded := range sets {
		var member, shift uint32
		for _, b := range encoded {
			member, shift = member+uint32(b&0x7f)<<(shift%32), shift+7
			if b < 0x80 {
				u[member%chunkWallets/64] |= 1 << (member % 64)
				shift = 0
			}
		}
	}
}

func (u *union) members(sets [][]byte) (sorted []uint32) {
	defer clear(u[:])
	u.add(sets)
	for i, word := range u {
		for ; word != 0; word &= word - 1 {
			sorted = append(sorted, uint32(64*i+bits.TrailingZeros64(word)))
		}
	}
	return sorted
}

func (u *union) size(sets [][]byte) (n int64) {
	if len(sets) == 1 {
		for _, b := range sets[0] {
			n += int64(1 - b>>7) // each member ends with a byte below 0x80
		}
		return n
	}
	defer clear(u[:])
	u.add(sets)
	for _, word := range u {
		n += int64(bits.OnesCount64(word))
	}
	return n
}

// readWalletNumbers needs no lock but the cursor's, because a wallet belongs to one shard.
func readWalletNumbers(ctx context.Context, tx dbTx, rounds []round) (map[string]int64, error) {
	numbers := map[string]int64{}
	for i := range rounds {
		numbers[rounds[i].wallet] = unnumbered
	}
	var wallet string
	var number int64
	err := tx.query(ctx, "SELECT wallet, wallet_number FROM wallet_numbers WHERE wallet = ANY($1)",
		[]any{slices.Collect(maps.Keys(numbers))}, []any{&wallet, &number}, func() { numbers[wallet] = number })
	return numbers, err
}

func numberNewWallets(ctx context.Context, tx dbTx, numbers map[string]int64, next int64) error {
	var rows [][]any
	for wallet, number := range numbers {
		if number == unnumbered {
			numbers[wallet], rows = next, append(rows, []any{wallet, next})
			next++
		}
	}
	if len(rows) == 0 {
		return nil
	}
	if err := tx.insert(ctx, "wallet_numbers", "wallet, wallet_number", rows); err != nil {
		return err
	}
	return tx.exec(ctx, "UPDATE store_state SET wallets = $1", next)
}

func updatePlayers(ctx context.Context, tx dbTx, sign int64, rounds []round, numbers map[string]int64) error {
	type setKey struct {
		cell

		chunk int64
	}
	bySet := map[setKey][]uint32{}
	for i := range rounds {
		number := numbers[rounds[i].wallet]
		key := setKey{rounds[i].cell(), number / chunkWallets}
		bySet[key] = append(bySet[key], uint32(number%chunkWallets))
	}
	keys := slices.Collect(maps.Keys(bySet))
	args := make([][]any, len(keys))
	for i, k := range keys {
		args[i] = []any{k.chunk, k.day, k.operator, k.game, k.currency}
	}
	const keyColumns = "chunk, day, operator, game, currency"
	var encoded []byte
	stored := make([][]byte, len(keys))
	err := tx.queryEach(ctx, "SELECT members FROM daily_players WHERE ("+keyColumns+") = ($1, $2, $3, $4, $5)", args, []any{&encoded}, func(i int) { stored[i] = encoded })
	if err != nil {
		return err
	}
	var changed [][]any
	var members []uint32
	periods := map[string]bool{}
	for i, key := range keys {
		members = appendSet(members[:0], stored[i])
		size := len(members)
		for _, member := range bySet[key] {
			switch at, found := slices.BinarySearch(members, member); {
			case sign == add && !found:
				members = slices.Insert(members, at, member)
			case sign == subtract && found:
				members = slices.Delete(members, at, at+1)
			}
		}
		if len(members) != size {
			changed = append(changed, append(args[i], encodeSet(members)))
			periods[key.day], periods[monthOf(key.day)] = true, true
		}
	}
	var uncounted [][]any
	for period := range periods {
		uncounted = append(uncounted, []any{period, int64(0)})
	}
	if err := tx.upsert(ctx, "player_periods", "period", "counted", "counted = 0 WHERE t.counted = 1", uncounted); err != nil {
		return err
	}
	return tx.upsert(ctx, "daily_players", keyColumns, "members", "members = excluded.members", changed)
}
