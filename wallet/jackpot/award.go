package jackpot

import (
	"errors"
	"math/bits"
	"slices"

	"github.com/edgereel/edgereel/wallet"
)

// ErrStaleClaim means that a report has no claim that is still unpaid.
var ErrStaleClaim = errors.New("the jackpot claim has already been paid")

const recentWins = 256

// Award is the decision on a claim. Its seed, range and number are those of [wallet.PayJackpot].
type Award struct {
	Shard     uint32         `json:"shard"`
	Claim     wallet.ClaimID `json:"claim"`
	Pot       PotID          `json:"pot"`
	Wallet    wallet.ID      `json:"wallet"`
	Round     uint64         `json:"round"`
	TimeMS    int64          `json:"time_ms"`
	SeedMinor int64          `json:"seed_minor,omitempty"`
	FromMinor int64          `json:"from_minor,omitempty"`
	ToMinor   int64          `json:"to_minor,omitempty"`
	Number    uint64         `json:"number,omitempty"`
	// Reading is set since cap rule 2.
	Reading wallet.PotReading `json:"reading,omitzero"`
	// Undone marks a recent win that a restore has removed from its shard.
	Undone bool `json:"undone,omitempty"`
}

// PrizeMinor returns what the round wins.
func (a Award) PrizeMinor() int64 { return a.SeedMinor + a.ToMinor - a.FromMinor }

// Op returns the operation that pays the award.
func (a Award) Op(meta wallet.Meta) *wallet.PayJackpot {
	return &wallet.PayJackpot{Meta: meta, Wallet: a.Wallet, Claim: a.Claim, SeedMinor: a.SeedMinor, FromMinor: a.FromMinor, ToMinor: a.ToMinor, Number: a.Number, Reading: a.Reading}
}

// Award is like [Book.AwardAll], for the report's oldest claim.
func (b Book) Award(r wallet.JackpotReport) (Book, Award, error) {
	r.Claims = r.Claims[:min(len(r.Claims), 1)]
	next, awards, err := b.AwardAll(r)
	if err != nil {
		return b, Award{}, err
	}
	return next, awards[0], nil
}

// AwardAll reads a report and decides its claims in order. They must begin with the oldest one that
// the shard has not paid, which proves that the book can forget older awards. A retry gets the same
// awards, except for those that the book knows to be paid. The result is never empty.
func (b Book) AwardAll(r wallet.JackpotReport) (_ Book, awards []Award, _ error) {
	if r.Epoch != b.Epochs[r.Shard] {
		return b, nil, ErrNotOpen
	}
	next, _, err := b.Read(r)
	if err != nil {
		return b, nil, err
	}
	unpaid := slices.Clone(b.Earlier[r.Shard])
	if last, found := b.Last[r.Shard]; found {
		unpaid = append(unpaid, last)
	}
	for _, c := range r.Claims {
		if i := indexOf(unpaid, r.Shard, c.ID); i >= 0 {
			awards = append(awards, unpaid[i])
		} else if c.ID.Seq >= b.Last[r.Shard].Claim.Seq {
			a := next.decide(r.Shard, &c)
			awards, unpaid = append(awards, a), append(unpaid, a)
		}
	}
	if len(awards) == 0 {
		return b, nil, ErrStaleClaim
	}
	unpaid = unpaid[indexOf(unpaid, r.Shard, awards[0].Claim):]
	earlier, last := unpaid[:len(unpaid)-1], unpaid[len(unpaid)-1]
	if next.Last, next.Earlier = with(b.Last, r.Shard, last), with(b.Earlier, r.Shard, earlier); len(earlier) == 0 {
		delete(next.Earlier, r.Shard)
	}
	if len(next.Earlier) == 0 {
		next.Earlier = nil
	}
	return next, awards, nil
}

// decide awards a new claim. The caller must own b.Pots.
func (b *Book) decide(shard uint32, c *wallet.JackpotClaim) Award {
	if i := indexOf(b.Owed, shard, c.ID); i >= 0 {
		a := b.Owed[i]
		b.Owed = slices.Concat(b.Owed[:i], b.Owed[i+1:])
		return a
	}
	a, p := Award{Shard: shard, Claim: c.ID, Pot: c.Pot, Wallet: c.Wallet, Round: c.Round, TimeMS: c.TimeMS}, b.Pot(c.Pot)
	prizeMinor := p.AmountMinor(c.Tier)
	if c.Capped != (wallet.CappedClaim{}) {
		a.Reading = p.Reading(shard)
		potMinor := c.PotAt(a.Reading)
		if potMinor < c.Capped.DropsAtMinor {
			return a
		}
		p.LeadMinor += prizeMinor - potMinor
	} else if !drops(c.Tier, prizeMinor, c.Roll) {
		return a
	}
	a.SeedMinor, a.FromMinor, a.ToMinor, a.Number = c.Tier.SeedMinor, p.PaidMinor, p.PaidMinor+prizeMinor-c.Tier.SeedMinor, p.Wins+1
	p.PaidMinor, p.Wins = a.ToMinor, a.Number
	b.Pots, b.Recent = put(b.Pots, p), slices.Concat(b.Recent[max(0, len(b.Recent)+1-recentWins):], []Award{a})
	return a
}

// drops accepts a claim under cap rule 1 with the probability step / (cap - amount). The amount at
// which the pot drops is then uniform between the seed and the cap, and nobody knows it in advance.
func drops(t Tier, amountMinor int64, roll uint64) bool {
	if t.CapMinor == 0 {
		return true
	}
	point, _ := bits.Mul64(roll, uint64(t.CapMinor-amountMinor))
	return point < uint64(t.CapStepMinor())
}

func indexOf(awards []Award, shard uint32, claim wallet.ClaimID) int {
	return slices.IndexFunc(awards, func(a Award) bool { return a.Shard == shard && a.Claim == claim })
}
