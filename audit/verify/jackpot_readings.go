package verify

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// potReadings follows what one shard was told about a pot with cap rule 2 or 3. It is part of a
// checkpoint, so its field names must not change.
type potReadings struct {
	Latest wallet.PotReading
	// Ranges has one entry for each number of wins, in order.
	Ranges []readingRange
}

// readingRange covers a shard's readings between two wins. Seq is that of the first one.
type readingRange struct {
	Shard                             uint32
	Seq, Wins                         uint64
	LeastOthersMinor, MostOthersMinor int64
	LeastSpentMinor, MostSpentMinor   int64
}

func (s *jackpotState) learn(id wallet.PotID, r wallet.PotReading, seq uint64) {
	if s.Readings == nil {
		s.Readings = map[wallet.PotID]*potReadings{}
	}
	told := cmp.Or(s.Readings[id], &potReadings{})
	if s.Readings[id] = told; r.Supersedes(told.Latest) {
		told.Latest = r
	}
	i, found := slices.BinarySearchFunc(told.Ranges, r.Wins, func(x readingRange, wins uint64) int { return cmp.Compare(x.Wins, wins) })
	if !found {
		told.Ranges = slices.Insert(told.Ranges, i, readingRange{Seq: seq, Wins: r.Wins, LeastOthersMinor: r.OthersMinor, LeastSpentMinor: r.SpentMinor})
	}
	x := &told.Ranges[i]
	x.LeastOthersMinor, x.MostOthersMinor = min(x.LeastOthersMinor, r.OthersMinor), max(x.MostOthersMinor, r.OthersMinor)
	x.LeastSpentMinor, x.MostSpentMinor = min(x.LeastSpentMinor, r.SpentMinor), max(x.MostSpentMinor, r.SpentMinor)
}

func (s *jackpotState) known(id wallet.PotID) wallet.PotReading {
	if told := s.Readings[id]; told != nil {
		return told.Latest
	}
	return wallet.PotReading{}
}

// checkKnownPot computes the pot by which the shard had to decide a draw, from its journal alone.
func (a *auditor) checkKnownPot(f *check.Fact, id wallet.PotID, t wallet.JackpotTier, highestMinor, potMinor int64) {
	if a.Partial {
		a.jackpots.potsUnknown++
		return
	}
	s := &a.Jackpots
	fundMinor := s.pot(id).Contributed.Minor + s.known(id).OthersMinor - s.known(id).SpentMinor
	for _, c := range s.Claims {
		if c.Pot == id && c.Capped.PotMinor != 0 {
			fundMinor -= c.Capped.PotMinor - c.Tier.SeedMinor
		}
	}
	if want := min(t.SeedMinor+max(fundMinor, 0), highestMinor); potMinor != want {
		a.faultIn(f, jackpotCheck, fmt.Sprintf("jackpot %s was decided by a pot of %d, but the shard's records make it %d", id, potMinor, want))
	}
}

// checkCappedAward repeats the registry's decision from the reading that the payment records.
func (a *auditor) checkCappedAward(f *check.Fact, c *claim, o *wallet.PayJackpot, res *wallet.Result, paid *win) error {
	if c.ID.Epoch == f.Epoch && c.Pot.Operator != "" {
		a.Jackpots.learn(c.Pot, o.Reading, f.Seq)
		if o.Number != 0 {
			paid.Epoch, paid.SpentMinor = f.Epoch, o.Reading.SpentMinor+res.PotMinor-c.Tier.SeedMinor
			a.Jackpots.learn(c.Pot, wallet.PotReading{OthersMinor: o.Reading.OthersMinor, SpentMinor: paid.SpentMinor, Wins: o.Number}, f.Seq)
		}
	}
	want := min(c.Capped.PotMinor, c.Tier.SeedMinor+max(0, o.Reading.OthersMinor+c.Capped.ContributedMinor-o.Reading.SpentMinor))
	switch {
	case res.PotMinor != want && !a.Partial:
		return fmt.Errorf("the jackpot claim was decided by a pot of %d, but its reading makes it %d", res.PotMinor, want)
	case c.ID.Epoch == f.Epoch && o.Reading != c.Known && !o.Reading.Supersedes(c.Known):
		return fmt.Errorf("the jackpot claim was decided by the reading %+v, although the shard already had %+v", o.Reading, c.Known)
	}
	return fairness.CheckCappedAward(c.Tier, c.Capped, o, res.PotMinor)
}

// collectReadings takes those of a shard that has been read up to its present epoch.
func (p *potAudit) collectReadings(a *auditor) {
	for id, told := range a.Jackpots.Readings {
		for _, x := range told.Ranges {
			x.Shard = a.shard
			p.readings[id] = append(p.readings[id], x)
		}
	}
}

// checkReadings compares a pot's readings with its wins, which must be in order. A reading must have
// the contributions that other shards reported with those wins, and may spend only what they spent and
// what was removed before the next win. It returns the least that the registry's paid sum can be.
func (p *potAudit) checkReadings(id wallet.PotID) (leastPaidMinor int64) {
	slices.SortFunc(p.readings[id], func(a, b readingRange) int { return cmp.Or(cmp.Compare(a.Wins, b.Wins), cmp.Compare(a.Shard, b.Shard)) })
	wins, counted := p.wins[id], map[uint32]int64{}
	var last win
	var allMinor int64
	for _, x := range p.readings[id] {
		for ; len(wins) > 0 && wins[0].Number <= x.Wins; wins = wins[1:] {
			last = wins[0]
			grownMinor := max(0, last.ContributedMinor-counted[last.Shard])
			counted[last.Shard] += grownMinor
			allMinor += grownMinor
		}
		var spentMinor, leadMinor int64
		if last.Number == x.Wins && last.current {
			spentMinor, leadMinor = last.SpentMinor, last.ToMinor-last.SpentMinor
		}
		switch othersMinor := allMinor - counted[x.Shard]; {
		case x.LeastOthersMinor < othersMinor:
			p.fault(id, x.Shard, x.Seq, "the shard was told of contributions of %d elsewhere, after other shards had reported %d", x.LeastOthersMinor, othersMinor)
		case leadMinor < 0 || x.LeastSpentMinor < spentMinor:
			p.fault(id, x.Shard, x.Seq, "the shard was told that %d had left the pot, but win %d spent up to %d and paid up to %d", x.LeastSpentMinor, last.Number, spentMinor, last.ToMinor)
		case len(wins) == 0:
			leastPaidMinor = max(leastPaidMinor, x.MostSpentMinor+leadMinor)
		case wins[0].Empties && x.MostOthersMinor > wins[0].ToMinor:
			p.fault(id, x.Shard, x.Seq, "the shard was told of contributions of %d elsewhere, but the total at win %d was only %d", x.MostOthersMinor, wins[0].Number, wins[0].ToMinor)
		case x.MostSpentMinor+leadMinor > wins[0].FromMinor:
			p.fault(id, x.Shard, x.Seq, "the pot was withheld: the shard was told that %d had left it, but only %d had before win %d", x.MostSpentMinor, wins[0].FromMinor-leadMinor, wins[0].Number)
		}
	}
	return leastPaidMinor
}

// compareKnown requires each shard and the registry to reach each other's first values, and the registry to have
// paid what the readings after the last win have spent.
func (p *potAudit) compareKnown(first, now *potView, id wallet.PotID, offline bool) (found []check.Problem) {
	if paidMinor := now.accounts[id].GetPaidMinor(); paidMinor < p.leastPaidMinor[id] {
		found = append(found, potProblem(jackpotCheck, id, 0, 0, "the pot is withheld: the shards' readings imply that %d has left it, but only %d has", p.leastPaidMinor[id], paidMinor))
	}
	if offline {
		return found
	}
	for _, shard := range slices.Sorted(maps.Keys(now.others[id])) {
		const text = "shard %d knows of contributions of %d elsewhere, but the registry has %d"
		if known, has := now.others[id][shard], first.elsewhereMinor(id, shard); known < has {
			found = append(found, potProblem(check.Untold, id, shard, 0, text+"; run edgereel doctor", shard, known, has))
		}
		if known, has := first.others[id][shard], now.elsewhereMinor(id, shard); known > has {
			found = append(found, potProblem(jackpotCheck, id, shard, 0, text, shard, known, has))
		}
	}
	return found
}

func (v *potView) elsewhereMinor(id wallet.PotID, shard uint32) int64 {
	return jackpot.AmountFrom(v.accounts[id].GetTotal()).Minus(v.reading(id, shard)).Minor
}
