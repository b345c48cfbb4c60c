package jackpot_test

import (
	"math"
	"testing"

	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// The lowest winning cost and the roll were computed with Python from PROTOCOL 56.
func TestDraw_MatchesTheSpecification(t *testing.T) {
	const costMinor, roll = 266318061, 0xc589e42ae87cb036
	pool, seed := &jackpot.Pool{ID: "gold", Tiers: []jackpot.Tier{{Name: "grand", RatePPM: 1, SeedMinor: 1, OddsMinor: 1e9}}}, [32]byte{7}
	miss, hit := wallet.JackpotDraw{Terms: pool.Terms()}, wallet.JackpotDraw{Terms: pool.Terms(), Tier: 1, Roll: roll}
	for cost, want := range map[int64]wallet.JackpotDraw{costMinor - 1: miss, costMinor: hit, math.MaxInt64: hit} {
		for _, recorded := range []wallet.JackpotDraw{miss, hit, {Terms: pool.Terms(), Tier: 1}, {Terms: "\x01a\x00"}} {
			if err := jackpot.Verify(recorded, seed, "lucky", 5, cost); (err == nil) != (recorded == want) {
				t.Errorf("%+v at a cost of %d: %v", recorded, cost, err)
			}
		}
	}
}

func TestShare_CountsRatesAndSeeds(t *testing.T) {
	pool := &jackpot.Pool{Tiers: []jackpot.Tier{{RatePPM: 5000, SeedMinor: 10, OddsMinor: 10_000}, {RatePPM: 10_000, SeedMinor: 1000, CapMinor: 11_000}}}
	if share, peak := jackpot.Share(pool).FloatString(4), jackpot.PeakShare(pool).FloatString(4); share != "0.0180" || peak != "1.1060" {
		t.Errorf("the share is %s, and %s with a full pot", share, peak)
	}
}
