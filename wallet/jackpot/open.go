package jackpot

import (
	"maps"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// Open binds the book to a new or restored cluster, given a report of each of its shards. Any of
// them may be older or newer than the book. No shard can pay a prize until the book is open, so
// the reports show every range that is in a wallet. Repeating Open changes nothing.
func (b Book) Open(cluster string, all []wallet.JackpotReport, nowMS int64) (Book, error) {
	if b.Cluster == cluster {
		return b, nil
	}
	next := Book{Cluster: cluster, Pots: b.Pots, Recent: slices.Clone(b.Recent)}
	for _, r := range all {
		if r.Epoch != 0 {
			next.Epochs = with(next.Epochs, r.Shard, r.Epoch)
		}
	}
	next, _, err := next.Read(all...)
	if err != nil {
		return b, err
	}
	known := slices.AppendSeq(slices.Concat(b.Owed, b.Recent), maps.Values(b.Last))
	for _, earlier := range b.Earlier {
		known = append(known, earlier...)
	}
	counters := map[PotID]map[uint32]wallet.PotCounter{}
	owedMinor := map[PotID]int64{}
	for _, r := range all {
		for _, c := range r.Counters {
			counters[c.Pot] = with(counters[c.Pot], r.Shard, c)
		}
		for _, c := range r.Claims {
			if i := indexOf(known, r.Shard, c.ID); i >= 0 && indexOf(next.Owed, r.Shard, c.ID) < 0 {
				next.Owed = append(next.Owed, known[i])
				owedMinor[c.Pot] += known[i].ToMinor - known[i].FromMinor
			}
		}
	}
	for i, p := range next.Pots {
		next.Pots[i] = p.restored(counters[p.ID], owedMinor[p.ID], nowMS)
	}
	for i, a := range next.Recent {
		lost := a.Undone || a.Number > counters[a.Pot][a.Shard].LastNumber
		next.Recent[i].Undone = lost && indexOf(next.Owed, a.Shard, a.Claim) < 0
	}
	return next, nil
}

// Reconciled notes that staff have dealt with the unpaid amounts of the operators whose pools take
// rounds in the book's cluster.
func (b Book) Reconciled(profileOf func(operator string) *wallet.Operator) Book {
	b.Pots = slices.Clone(b.Pots)
	for i, p := range b.Pots {
		if !profileOf(p.ID.Operator).JackpotsHeld(b.Cluster) {
			b.Pots[i].ReconciledMinor = p.UnpaidMinor
		}
	}
	return b
}

// restored resets the readings to the counters, whose growth Total already includes, and accounts
// for the differences.
func (p Pot) restored(counters map[uint32]wallet.PotCounter, owedMinor, nowMS int64) Pot {
	explained, explainedPaidMinor := wallet.PotAmount{Minor: p.AddedMinor}, p.RemovedMinor+owedMinor
	p.Readings = nil
	for shard, c := range counters {
		p.Readings = with(p.Readings, shard, c.Contributed)
		explained, explainedPaidMinor = explained.Plus(c.Contributed), explainedPaidMinor+c.PaidMinor
		p.PaidMinor, p.Wins = max(p.PaidMinor, c.PaidToMinor), max(p.Wins, c.LastNumber)
	}
	if p.FundMinor() < 0 {
		p.Total = wallet.PotAmount{Minor: p.PaidMinor}
	}
	restored, unpaidMinor := p.Total.Minus(explained), p.PaidMinor-explainedPaidMinor
	if restored != p.Restored || unpaidMinor != p.UnpaidMinor {
		p.Changes = append(slices.Clip(p.Changes), Change{nowMS, KindRestore, restored.Minus(p.Restored), unpaidMinor - p.UnpaidMinor})
	}
	p.Restored, p.UnpaidMinor = restored, unpaidMinor
	return p
}
