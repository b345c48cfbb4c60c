package jackpot

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

// ErrNotOpen means that a report is from another cluster than the one that [Book.Open] was given.
var ErrNotOpen = errors.New("the jackpots have not been compared with every shard of this cluster yet")

// maxAddedMinor keeps a pot's total within 64 bits, together with the shards' own limit.
const maxAddedMinor = 1 << 60

// Book is the state of all pots. It is immutable: its methods return a changed copy, or the same
// book with an error. The zero value is empty. Replicas of the registry apply these methods, so a
// change in their behaviour needs new registry rules.
type Book struct {
	Cluster string `json:"cluster,omitempty"`
	// Pots is sorted by id.
	Pots []Pot `json:"pots,omitempty"`
	// Last holds each shard's latest award, for retries. Earlier holds the awards before it that the
	// shard may not have paid yet, oldest first.
	Last    map[uint32]Award   `json:"last,omitempty"`
	Earlier map[uint32][]Award `json:"earlier,omitempty"`
	// Owed holds the earlier awards of the claims that a restore has brought back.
	Owed []Award `json:"owed,omitempty"`
	// Recent holds the latest wins, oldest first.
	Recent []Award `json:"recent,omitempty"`
	// Epochs holds the epoch of the reports that count, for each shard whose area has been restored.
	Epochs map[uint32]uint32 `json:"epochs,omitempty"`
}

// Pot holds the sums of one pot since it began, without seeds. Total and PaidMinor never fall.
type Pot struct {
	ID PotID `json:"id"`
	// Total is the sum of Readings, AddedMinor and Restored.
	Total      wallet.PotAmount            `json:"total"`
	Readings   map[uint32]wallet.PotAmount `json:"readings,omitempty"`
	AddedMinor int64                       `json:"added_minor,omitempty"`
	// Restored is the contributions that restores have undone.
	Restored wallet.PotAmount `json:"restored,omitzero"`
	// PaidMinor is the sum of the ranges that shards have paid or will pay, RemovedMinor and UnpaidMinor.
	PaidMinor    int64 `json:"paid_minor,omitempty"`
	RemovedMinor int64 `json:"removed_minor,omitempty"`
	// UnpaidMinor has left the pot, but is in no wallet after a restore.
	UnpaidMinor int64    `json:"unpaid_minor,omitempty"`
	Wins        uint64   `json:"wins,omitempty"`
	Changes     []Change `json:"changes,omitempty"`
	// ReconciledMinor is what UnpaidMinor was when the pool last took rounds.
	ReconciledMinor int64 `json:"reconciled_minor,omitempty"`
	// LeadMinor is how much more the wins since cap rule 2 have paid than the funds by which they
	// were decided. It counts towards the next win's chance, which keeps the mean odds.
	LeadMinor int64 `json:"lead_minor,omitempty"`
}

// Change is a change of a pot's sums that no shard has recorded.
type Change struct {
	TimeMS    int64            `json:"time_ms"`
	Kind      string           `json:"kind"`
	Total     wallet.PotAmount `json:"total,omitzero"`
	PaidMinor int64            `json:"paid_minor,omitempty"`
}

// Kinds of changes.
const (
	KindAdjust  = "adjust"
	KindRestore = "restore"
)

// FundMinor returns what the pot holds beyond its seed.
func (p Pot) FundMinor() int64 { return p.Total.Minor - p.PaidMinor }

// Reading returns what a shard needs to know about the pot since cap rule 2.
func (p Pot) Reading(shard uint32) wallet.PotReading {
	return wallet.PotReading{OthersMinor: p.Total.Minus(p.Readings[shard]).Minor, SpentMinor: p.PaidMinor - p.LeadMinor, Wins: p.Wins}
}

// AmountMinor returns the prize of a winner under the given terms.
func (p Pot) AmountMinor(t Tier) int64 {
	return min(t.SeedMinor+p.FundMinor(), cmp.Or(t.CapMinor, wallet.MaxPrizeMinor))
}

// Pot returns a pot, which is empty if nothing has gone into it. Callers must not modify it.
func (b Book) Pot(id PotID) Pot {
	if i, found := find(b.Pots, id); found {
		return b.Pots[i]
	}
	return Pot{ID: id}
}

func find(pots []Pot, id PotID) (int, bool) {
	return slices.BinarySearchFunc(pots, id, func(p Pot, id PotID) int { return p.ID.Compare(id) })
}

// put adds or replaces a pot in a slice that the caller owns.
func put(pots []Pot, p Pot) []Pot {
	i, found := find(pots, p.ID)
	if !found {
		return slices.Insert(pots, i, p)
	}
	pots[i] = p
	return pots
}

// with returns a copy of m with one entry set.
func with[V any](m map[uint32]V, shard uint32, value V) map[uint32]V {
	next := make(map[uint32]V, len(m)+1)
	maps.Copy(next, m)
	next[shard] = value
	return next
}

// Read adds the growth of the shards' counters. Reports may be repeated, late or out of order.
func (b Book) Read(reports ...wallet.JackpotReport) (next Book, changed bool, err error) {
	next = b
	next.Pots = slices.Clone(b.Pots)
	for _, r := range reports {
		if r.Cluster != b.Cluster || b.Cluster == "" {
			return b, false, ErrNotOpen
		}
		if r.Epoch != b.Epochs[r.Shard] {
			continue // it is from an old host, or must wait for Rebase
		}
		for _, c := range r.Counters {
			if p := next.Pot(c.Pot); p.Readings[r.Shard].Less(c.Contributed) {
				p.Total = p.Total.Plus(c.Contributed.Minus(p.Readings[r.Shard]))
				p.Readings = with(p.Readings, r.Shard, c.Contributed)
				next.Pots, changed = put(next.Pots, p), true
			}
		}
	}
	return next, changed, nil
}

// Adjust moves an amount between two pots. A zero id stands for the operator's own money.
func (b Book) Adjust(from, to PotID, amountMinor, nowMS int64) (Book, error) {
	takes, gives := from != PotID{}, to != PotID{}
	source, target := b.Pot(from), b.Pot(to)
	switch {
	case amountMinor < 1 || amountMinor > wallet.MaxPrizeMinor:
		return b, fmt.Errorf("the amount is %d minor units; it must be 1 to %d", amountMinor, int64(wallet.MaxPrizeMinor))
	case from == to:
		return b, errors.New("an adjustment needs one pot, or two different ones")
	case takes && gives && (from.Operator != to.Operator || from.Currency != to.Currency):
		return b, errors.New("both pots must have the same operator and currency")
	case takes && amountMinor > source.FundMinor():
		return b, fmt.Errorf("pot %s holds only %s beyond its seed", from, moneytext.OfCode(source.FundMinor(), from.Currency))
	case target.AddedMinor+amountMinor > maxAddedMinor:
		return b, fmt.Errorf("the total of pot %s could overflow 64 bits", to)
	}
	b.Pots = slices.Clone(b.Pots)
	if takes {
		source.PaidMinor += amountMinor
		source.RemovedMinor += amountMinor
		source.Changes = append(slices.Clip(source.Changes), Change{TimeMS: nowMS, Kind: KindAdjust, PaidMinor: amountMinor})
		b.Pots = put(b.Pots, source)
	}
	if gives {
		target.Total.Minor += amountMinor
		target.AddedMinor += amountMinor
		target.Changes = append(slices.Clip(target.Changes), Change{TimeMS: nowMS, Kind: KindAdjust, Total: wallet.PotAmount{Minor: amountMinor}})
		b.Pots = put(b.Pots, target)
	}
	return b, nil
}
