package jackpot_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// winnings is what the rounds of one stake have won from one tier.
type winnings struct{ turnover, wins, prizes, squares float64 }

// playPool plays rounds on three shards, and returns the winnings by tier and stake. Nine in ten
// rounds have the first stake, and one in a hundred has the last.
func playPool(t *testing.T, pool *jackpot.Pool, stakes [3]int64, rounds int) [][3]winnings {
	t.Helper()
	book, random, won := jackpot.Book{Cluster: "c"}, rand.New(rand.NewPCG(71, 1)), make([][3]winnings, len(pool.Tiers))
	shards := make([]wallet.JackpotReport, 3)
	for i := range shards {
		shards[i] = wallet.JackpotReport{Cluster: "c", Shard: uint32(i + 1)}
		for _, terms := range pool.Tiers {
			shards[i].Counters = append(shards[i].Counters, wallet.PotCounter{Pot: jackpot.PotID{Pool: pool.ID, Tier: terms.Name}})
		}
	}
	var err error
	for n := 1; n <= rounds && err == nil; n++ {
		percentile, shard := random.IntN(100), &shards[random.IntN(len(shards))]
		class := percentile/90 + percentile/99
		for i, terms := range pool.Tiers {
			won[i][class].turnover += float64(stakes[class])
			shard.Counters[i].Contributed = shard.Counters[i].Contributed.Plus(terms.Contribution(pool.CountedMinor(stakes[class])))
		}
		if draw := jackpot.Draw(pool, [32]byte{71}, "luck", uint64(n), stakes[class]); draw.Tier != 0 {
			terms, w := pool.Tiers[draw.Tier-1], &won[draw.Tier-1][class]
			shard.Claims = []wallet.JackpotClaim{{ID: wallet.ClaimID{Seq: uint64(n)}, Pot: shard.Counters[draw.Tier-1].Pot, Tier: terms, Roll: draw.Roll}}
			var award jackpot.Award
			book, award, err = book.Award(*shard)
			if prize := float64(award.PrizeMinor()); prize > 0 {
				w.wins, w.prizes, w.squares = w.wins+1, w.prizes+prize, w.squares+prize*prize
			}
			if terms.CapMinor != 0 && award.PrizeMinor() > terms.CapMinor {
				t.Fatalf("round %d wins %d, above the cap", n, award.PrizeMinor())
			}
		} else if n%100 == 0 {
			book, _, err = book.Read(shards...)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return won
}

// Only the long tier plays all ten million.
func TestTenMillionRounds(t *testing.T) {
	tier.CI(t)
	pool := &jackpot.Pool{ID: "gold", Tiers: []jackpot.Tier{
		{Name: "open", RatePPM: 10_000, SeedMinor: 200, OddsMinor: 40_000},
		{Name: "capped", RatePPM: 10_000, SeedMinor: 300, CapMinor: 1500},
	}}
	stakes := [3]int64{5, 50, 1000}
	for i, byStake := range playPool(t, pool, stakes, tier.Size(1_000_000, 10_000_000)) {
		odds := float64(pool.Tiers[i].MeanOddsMinor())
		share, _ := jackpot.Share(&jackpot.Pool{Tiers: pool.Tiers[i : i+1]}).Float64()
		compare := func(who string, w winnings) {
			const standardErrors = 3.5
			wins, rtp, rtpError := w.turnover/odds, w.prizes/w.turnover, math.Sqrt(w.squares)/w.turnover
			t.Logf("%s, %s: %.0f wins, stated %.0f; RTP %.3f%% ± %.3f, stated %.3f%%", pool.Tiers[i].Name, who, w.wins, wins, 100*rtp, 100*rtpError, 100*share)
			if math.Abs(w.wins-wins) > standardErrors*math.Sqrt(wins) || math.Abs(rtp-share) > standardErrors*rtpError {
				t.Errorf("that is more than %v standard errors from what is stated", standardErrors)
			}
		}
		var all winnings
		for class, w := range byStake {
			compare(fmt.Sprint("stake ", stakes[class]), w)
			all = winnings{all.turnover + w.turnover, all.wins + w.wins, all.prizes + w.prizes, all.squares + w.squares}
		}
		compare("all stakes", all)
	}
}
