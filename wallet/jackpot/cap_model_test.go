package jackpot_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// The model's clock is the number of rounds, of which the cluster plays 1,000 a second.
const (
	second      = 1000
	modelShards = 12
)

// capShard is what a shard's ledger knows about the model's pots.
type capShard struct {
	contributed [4]wallet.PotAmount
	readings    [4]wallet.PotReading
	claims      []wallet.JackpotClaim
}

// capTally is what one tier has paid.
type capTally struct {
	prizes, squares    float64
	claims, wins, full int
	// fifths counts the wins by the part of the way to the cap at which they came.
	fifths [5]int
}

// capModel plays a pool under cap rule 2 or 3. The registry counts every five seconds, a shard's
// reading takes two more, and a claim waits for up to half a second.
type capModel struct {
	*testing.T

	pool   *jackpot.Pool
	book   jackpot.Book
	shards [modelShards]capShard
	random *rand.Rand

	turnover float64
	tallies  [4]capTally
}

func newCapModel(t *testing.T, rule uint8, tiers ...jackpot.Tier) *capModel {
	return &capModel{T: t, pool: &jackpot.Pool{CapRule: rule, Tiers: tiers}, book: jackpot.Book{Cluster: "c"}, random: rand.New(rand.NewPCG(84, 1))}
}

func modelPot(t jackpot.Tier) jackpot.PotID { return jackpot.PotID{Pool: "gold", Tier: t.Name} }

func (m *capModel) report(i int) wallet.JackpotReport {
	r := wallet.JackpotReport{Cluster: "c", Shard: uint32(i), Claims: m.shards[i].claims}
	for k, t := range m.pool.Tiers {
		r.Counters = append(r.Counters, wallet.PotCounter{Pot: modelPot(t), Contributed: m.shards[i].contributed[k]})
	}
	return r
}

func (m *capModel) round(n int, costMinor int64) {
	// The first shard has a quarter of the rounds, and the last one hardly any.
	s := &m.shards[int(math.Pow(m.random.Float64(), 1.8)*(modelShards-0.9))]
	draw := m.pool.DrawAt(m.random.Uint64(), costMinor)
	if k := int(max(draw.Tier, draw.Capped.Tier)) - 1; k >= 0 {
		t := m.pool.Tiers[k]
		claim := wallet.JackpotClaim{ID: wallet.ClaimID{Seq: uint64(n)}, Pot: modelPot(t), Tier: t}
		if t.CapMinor != 0 {
			fundMinor := s.readings[k].OthersMinor + s.contributed[k].Minor - s.readings[k].SpentMinor
			for _, c := range s.claims {
				if c.Pot == claim.Pot {
					fundMinor -= c.Capped.PotMinor - t.SeedMinor
				}
			}
			potMinor := min(t.SeedMinor+max(0, fundMinor), m.pool.HighestPotMinor(t, costMinor))
			claim.Capped = wallet.CappedClaim{DropsAtMinor: draw.Capped.DropsAtMinor, PotMinor: potMinor, ContributedMinor: s.contributed[k].Minor}
		}
		if draw.Hit(claim.Capped.PotMinor) != 0 {
			s.claims = append(s.claims, claim)
			m.tallies[k].claims++
		}
	}
	countedMinor := m.pool.CountedMinor(costMinor)
	for k, t := range m.pool.Tiers {
		s.contributed[k] = s.contributed[k].Plus(t.Contribution(countedMinor))
	}
	m.turnover += float64(countedMinor)
}

func (m *capModel) pay(i int) {
	book, awards, err := m.book.AwardAll(m.report(i))
	if err != nil {
		m.Fatal(err)
	}
	for k, t := range m.pool.Tiers {
		tally, shownMinor := &m.tallies[k], m.book.Pot(modelPot(t)).AmountMinor(t)
		for _, a := range awards {
			if a.Number == 0 || a.Pot != modelPot(t) {
				continue
			}
			prizeMinor := a.PrizeMinor()
			if t.CapMinor != 0 && prizeMinor > t.CapMinor || prizeMinor < shownMinor {
				m.Fatalf("%+v follows a pot of %d", a, shownMinor)
			}
			tally.wins, tally.prizes, tally.squares, shownMinor = tally.wins+1, tally.prizes+float64(prizeMinor), tally.squares+float64(prizeMinor*prizeMinor), 0
			if t.CapMinor == 0 {
				continue
			}
			if tally.fifths[(prizeMinor-t.SeedMinor)*5/(t.CapMinor-t.SeedMinor+1)]++; prizeMinor == t.CapMinor {
				tally.full++
			}
		}
		m.shards[i].readings[k] = book.Pot(modelPot(t)).Reading(uint32(i))
	}
	m.book, m.shards[i].claims = book, nil
}

func (m *capModel) play(rounds int, stakes [3]int64) {
	var delayed [2]jackpot.Book
	for n := 1; n <= rounds; n++ {
		percentile := m.random.IntN(100)
		m.round(n, stakes[percentile/90+percentile/99])
		if i := n / 40 % modelShards; n%40 == 0 && len(m.shards[i].claims) > 0 {
			m.pay(i)
		}
		if n%second != 0 {
			continue
		}
		for i := range m.shards {
			for k, t := range m.pool.Tiers {
				if r := delayed[0].Pot(modelPot(t)).Reading(uint32(i)); r.Supersedes(m.shards[i].readings[k]) {
					m.shards[i].readings[k] = r
				}
			}
			if n%(5*second) == 0 {
				m.book, _, _ = m.book.Read(m.report(i))
			}
		}
		delayed = [2]jackpot.Book{delayed[1], m.book}
	}
}

// check compares each tier with its terms. The tiers from the index wide on take so much longer than
// a reading that its delay hardly shows.
func (m *capModel) check(wide int) {
	for k, terms := range m.pool.Tiers {
		got := m.tallies[k]
		share, _ := jackpot.Share(&jackpot.Pool{Tiers: []jackpot.Tier{terms}}).Float64()
		wins, rtp := m.turnover/float64(terms.MeanOddsMinor()), got.prizes/m.turnover
		m.Logf("%s: %d wins, stated %.0f; RTP %.3f%%, stated %.3f%%; %d claims; %d wins at the cap; by fifths %v", terms.Name, got.wins, wins, 100*rtp, 100*share, got.claims, got.full, got.fifths)
		const standardErrors = 3.5
		variance := wins
		if terms.CapMinor != 0 {
			variance /= 3 // the drops of an up-to-date pot are that much more regular than independent wins
		}
		if math.Abs(float64(got.wins)-wins) > standardErrors*math.Sqrt(variance)+1 || math.Abs(rtp-share) > standardErrors*math.Sqrt(got.squares)/m.turnover {
			m.Errorf("that is more than %v standard errors from what is stated", standardErrors)
		}
		if slices.Max(got.fifths[:]) > got.wins*3/5+2 {
			m.Error("the drops are predictable")
		}
		if got.claims > 4*got.wins || k >= wide && got.full > got.wins/10+1 {
			m.Error("want few declined claims, and a slow pot to drop before its cap")
		}
	}
}

func tierUpTo(name string, capMinor int64) jackpot.Tier {
	return jackpot.Tier{Name: name, RatePPM: 5000, SeedMinor: 2500, CapMinor: capMinor}
}

// Only the long tier plays all ten million.
func TestTenMillionRounds_CapRule2(t *testing.T) { playCapModels(t, wallet.CapRuleShard) }

func TestTenMillionRounds_CapRule3(t *testing.T) { playCapModels(t, wallet.CapRuleEqualShares) }

func playCapModels(t *testing.T, rule uint8) {
	usual, uncapped := [3]int64{50, 200, 3700}, jackpot.Tier{Name: "open", RatePPM: 5000, SeedMinor: 100, OddsMinor: 50_000}
	for _, c := range []struct {
		name   string
		tiers  []jackpot.Tier
		stakes [3]int64
		wide   int
	}{
		{"a drop every second", []jackpot.Tier{tierUpTo("grand", 3500)}, usual, 1},
		{"a drop every 5 seconds", []jackpot.Tier{tierUpTo("grand", 7500)}, usual, 1},
		{"feature buys near the mean odds", []jackpot.Tier{tierUpTo("grand", 3500)}, [3]int64{50, 200, 80_000}, 1},
		{"a drop every 100 seconds", []jackpot.Tier{tierUpTo("grand", 102_500)}, usual, 0},
		{"three capped tiers", []jackpot.Tier{tierUpTo("mini", 3500), tierUpTo("major", 7500), tierUpTo("grand", 102_500)}, usual, 2},
		{"buys above the limit in a mixed pool", []jackpot.Tier{uncapped, tierUpTo("mini", 3500), tierUpTo("major", 7500)}, [3]int64{50, 200, 80_000}, 3},
	} {
		if rule == wallet.CapRuleShard && len(c.tiers) > 1 {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			m := newCapModel(t, rule, c.tiers...)
			m.play(tier.Size(300_000, 10_000_000), c.stakes)
			m.check(c.wide)
		})
	}
}

// chances returns each tier's chance in a round, from evenly spaced values, while all capped pots are full.
func chances(pool *jackpot.Pool, costMinor int64) (byTier [5]float64) {
	const values = 256
	for i := range uint64(values) {
		draw := pool.DrawAt(i<<56+1<<55, costMinor)
		var potMinor int64
		if draw.Capped.Tier != 0 {
			potMinor = pool.HighestPotMinor(pool.Tiers[draw.Capped.Tier-1], costMinor)
		}
		byTier[draw.Hit(potMinor)] += 1.0 / values
	}
	return byTier
}

func TestCapRule3_AFullPotDropsWithinAFewRounds(t *testing.T) {
	random := rand.New(rand.NewPCG(91, 5))
	upTo := func(most float64) int64 { return int64(math.Pow(most, random.Float64())) }
	for range tier.Size(300, 30_000) {
		pool, capped := &jackpot.Pool{ID: "gold", Currency: "EUR", Games: []string{"lines"}, CapRule: wallet.CapRuleEqualShares}, 0.0
		for k := range 1 + random.IntN(4) {
			terms := jackpot.Tier{Name: string(rune('a' + k)), RatePPM: upTo(50_000), SeedMinor: upTo(1e6), OddsMinor: 1000 + upTo(1e10)}
			if k == 0 || random.IntN(2) == 0 {
				terms.OddsMinor, terms.CapMinor, capped = 0, terms.SeedMinor+100+upTo(1e9), capped+1
			}
			pool.Tiers = slices.Insert(pool.Tiers, random.IntN(k+1), terms)
		}
		if err := pool.Check(); err != nil {
			t.Fatal(err)
		}
		for _, costMinor := range []int64{1, upTo(1e6), pool.MaxCostMinor(), math.MaxInt64} {
			got := chances(pool, costMinor)
			for k, terms := range pool.Tiers {
				const resolution = 0.005
				if terms.CapMinor != 0 && got[k+1] < 0.5/capped-resolution {
					t.Fatalf("%+v: a round of %d wins the full pot %s with the chance %g", pool, costMinor, terms.Name, got[k+1])
				}
				if terms.CapMinor == 0 && math.Abs(got[k+1]-float64(pool.CountedMinor(costMinor))/float64(terms.OddsMinor)) > resolution {
					t.Fatalf("%+v: full pots change the chance of %s to %g at a cost of %d", pool, terms.Name, got[k+1], costMinor)
				}
			}
		}
	}
}

// Rule 2 is released, so it must keep its fault for its rounds to verify.
func TestCapRule2_AFrequentTierStarvesAFullPot(t *testing.T) {
	pool := &jackpot.Pool{Tiers: []jackpot.Tier{{RatePPM: 5000, SeedMinor: 1000, CapMinor: 1500}, {RatePPM: 2500, SeedMinor: 50_000, CapMinor: 550_000}}}
	for rule, want := range map[uint8]float64{wallet.CapRuleShard: 0, wallet.CapRuleEqualShares: 0.4} {
		pool.CapRule = rule
		if got := chances(pool, 10_000)[2]; math.Abs(got-want) > 0.005 {
			t.Errorf("under rule %d, the full pot has the chance %g, want %g", rule, got, want)
		}
	}
}
