package jackpot

import (
	"maps"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// NeedsRebase reports whether a shard has been restored with its area since the book last read it.
func (b Book) NeedsRebase(reports []wallet.JackpotReport) bool {
	return slices.ContainsFunc(reports, func(r wallet.JackpotReport) bool { return r.Epoch > b.Epochs[r.Shard] })
}

// Rebase is like [Book.Open] for the shards of a restored area, given a report of every shard. The
// book has lost nothing, so no range that it has awarded returns to a pot. The other shards may
// have won and paid prizes since their reports. Repeating Rebase changes nothing.
func (b Book) Rebase(all []wallet.JackpotReport, nowMS int64) (Book, error) {
	next, restored := b, map[uint32]bool{}
	for _, r := range all {
		if r.Epoch < b.Epochs[r.Shard] {
			return b, ErrNotOpen
		}
		if r.Epoch > b.Epochs[r.Shard] {
			next.Epochs, restored[r.Shard] = with(next.Epochs, r.Shard, r.Epoch), true
		}
	}
	next, _, err := next.Read(all...)
	if err != nil || len(restored) == 0 {
		return b, err
	}
	counters := map[PotID]map[uint32]wallet.PotCounter{}
	claims := map[uint32][]wallet.JackpotClaim{}
	for _, r := range all {
		claims[r.Shard] = r.Claims
		for _, c := range r.Counters {
			counters[c.Pot] = with(counters[c.Pot], r.Shard, c)
		}
	}
	next.forget(restored)
	owedMinor := map[PotID]int64{}
	for _, a := range b.knownAwards() {
		isClaimed := slices.ContainsFunc(claims[a.Shard], func(c wallet.JackpotClaim) bool { return c.ID == a.Claim })
		followsReport := !a.Undone && a.Number > counters[a.Pot][a.Shard].LastNumber
		if restored[a.Shard] && isClaimed {
			next.Owed = append(next.Owed, a)
		}
		if restored[a.Shard] && isClaimed || !restored[a.Shard] && followsReport {
			owedMinor[a.Pot] += a.ToMinor - a.FromMinor
		}
	}
	for i, p := range next.Pots {
		next.Pots[i] = p.restored(p.keepReadings(counters[p.ID], restored), owedMinor[p.ID], nowMS)
	}
	next.Recent = slices.Clone(b.Recent)
	for i, a := range next.Recent {
		if restored[a.Shard] {
			lost := a.Undone || a.Number > counters[a.Pot][a.Shard].LastNumber
			next.Recent[i].Undone = lost && indexOf(next.Owed, a.Shard, a.Claim) < 0
		}
	}
	return next, nil
}

// forget drops the unpaid awards of some shards, without changing what b shares with other books.
func (b *Book) forget(shards map[uint32]bool) {
	b.Last, b.Earlier = without(b.Last, shards), without(b.Earlier, shards)
	b.Owed = slices.DeleteFunc(slices.Clone(b.Owed), func(a Award) bool { return shards[a.Shard] })
}

func without[V any](m map[uint32]V, shards map[uint32]bool) (rest map[uint32]V) {
	for shard, value := range m {
		if !shards[shard] {
			rest = with(rest, shard, value)
		}
	}
	return rest
}

// knownAwards returns each award that the book remembers once, in the same order on every replica.
func (b Book) knownAwards() (known []Award) {
	all := slices.Concat(b.Owed, b.Recent)
	for _, shard := range slices.Sorted(maps.Keys(b.Last)) {
		all = append(append(all, b.Earlier[shard]...), b.Last[shard])
	}
	for _, a := range all {
		if indexOf(known, a.Shard, a.Claim) < 0 {
			known = append(known, a)
		}
	}
	return known
}

// keepReadings returns counters in which the shards that were not restored have the pot's readings,
// which may be newer than their reports.
func (p Pot) keepReadings(counters map[uint32]wallet.PotCounter, restored map[uint32]bool) map[uint32]wallet.PotCounter {
	for shard, reading := range p.Readings {
		if c := counters[shard]; !restored[shard] {
			c.Contributed = reading
			counters = with(counters, shard, c)
		}
	}
	return counters
}
