// Package pools defines jackpot pools whose outcome a test can rely on. Each is in EUR and has one
// tier, which takes 1% of every round's cost.
package pools

import edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"

// The name and the seed of every pool's tier.
const (
	Tier      = "grand"
	SeedMinor = 1
)

// Certain returns a pool that every round with the given cost wins. The cost must be at least 100.
func Certain(id string, costMinor int64, games ...string) *edgereelv1.JackpotPool {
	return &edgereelv1.JackpotPool{
		Id: id, Currency: "EUR", Games: games,
		Tiers: []*edgereelv1.JackpotTier{{Name: Tier, RatePpm: 10_000, SeedMinor: SeedMinor, OddsMinor: costMinor}},
	}
}

// Rare returns a pool that only grows. A round of one euro wins it once in a trillion.
func Rare(id string, games ...string) *edgereelv1.JackpotPool { return Certain(id, 1e14, games...) }

// Set returns the request that replaces the pools of the caller's operator.
func Set(pools ...*edgereelv1.JackpotPool) *edgereelv1.SetBrandRequest {
	return &edgereelv1.SetBrandRequest{Jackpots: &edgereelv1.JackpotPools{Pools: pools}, Reason: "test"}
}
