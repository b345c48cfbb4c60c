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
	// Undone marks a recent win that a restore has removed from its shard.
	Undone bool `json:"undone,omitempty"`
}

// PrizeMinor returns what the round wins.
func (a Award) PrizeMinor() int64 { return a.SeedMinor + a.ToMinor - a.FromMinor }

// Op returns the operation that pays the award.
func (a Award) Op(meta wallet.Meta) *wallet.PayJackpot {
	return &wallet.PayJackpot{Meta: meta, Wallet: a.Wallet, Claim: a.Claim, SeedMinor: a.SeedMinor, FromMinor: a.FromMinor, ToMinor: a.ToMinor, Number: a.Number}
}

// Award reads a report and decides its oldest claim. A retry gets the same award. A shard pays
// its claims in order, so a report of a newer claim proves that the older ones are paid.
func (b Book) Award(r wallet.JackpotReport) (Book, Award, error) {
	next, _, err := b.Read(r)
	last := b.Last[r.Shard]
	switch {
	case err != nil:
		return b, Award{}, err
	case len(r.Claims) == 0 || r.Claims[0].ID.Seq < last.Claim.Seq:
		return b, Award{}, ErrStaleClaim
	case r.Claims[0].ID == last.Claim:
		return next, last, nil
	}
	c := r.Claims[0]
	a := Award{Shard: r.Shard, Claim: c.ID, Pot: c.Pot, Wallet: c.Wallet, Round: c.Round, TimeMS: c.TimeMS}
	if i := indexOf(b.Owed, r.Shard, c.ID); i >= 0 {
		a, next.Owed = b.Owed[i], slices.Concat(b.Owed[:i], b.Owed[i+1:])
	} else if p := next.Pot(c.Pot); drops(c.Tier, p.AmountMinor(c.Tier), c.Roll) {
		a.SeedMinor, a.FromMinor, a.ToMinor, a.Number = c.Tier.SeedMinor, p.PaidMinor, p.PaidMinor+p.AmountMinor(c.Tier)-c.Tier.SeedMinor, p.Wins+1
		p.PaidMinor, p.Wins = a.ToMinor, a.Number
		next.Pots = put(next.Pots, p)
		next.Recent = slices.Concat(b.Recent[max(0, len(b.Recent)+1-recentWins):], []Award{a})
	}
	next.Last = with(b.Last, r.Shard, a)
	return next, a, nil
}

// drops accepts a claim on a capped pot with the probability step / (cap - amount). The amount at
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
