package jackpot_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/internal/casino/jackpot"
	"github.com/edgereel/edgereel/internal/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// The model's clock is the number of rounds, of which the cluster plays 1,000 a second.
const (
	second      = 1000
	modelShards = 12
)

// capShard is what a shard's ledger knows about the model's pot.
type capShard struct {
	contributed wallet.PotAmount
	reading     wallet.PotReading
	claims      []wallet.JackpotClaim
}

// capModel plays one capped tier under cap rule 2. The registry counts every five seconds, a shard's
// reading takes two more, and a claim waits for up to half a second.
type capModel struct {
	*testing.T

	pool   *jackpot.Pool
	book   jackpot.Book
	shards [modelShards]capShard
	random *rand.Rand

	turnover, prizes, squares float64
	claims, wins, full        int
	// fifths counts the wins by the part of the way to the cap at which they came.
	fifths [5]int
}

func (m *capModel) report(i int) wallet.JackpotReport {
	s := &m.shards[i]
	return wallet.JackpotReport{Cluster: "c", Shard: uint32(i), Counters: []wallet.PotCounter{{Pot: goldPot, Contributed: s.contributed}}, Claims: s.claims}
}

func (m *capModel) round(n int, costMinor int64) {
	// The first shard has a quarter of the rounds, and the last one hardly any.
	s, t := &m.shards[int(math.Pow(m.random.Float64(), 1.8)*(modelShards-0.9))], m.pool.Tiers[0]
	fundMinor := s.reading.OthersMinor + s.contributed.Minor - s.reading.SpentMinor
	for _, c := range s.claims {
		fundMinor -= c.Capped.PotMinor - t.SeedMinor
	}
	potMinor := min(t.SeedMinor+max(0, fundMinor), m.pool.HighestPotMinor(t, costMinor))
	if draw := m.pool.DrawAt(m.random.Uint64(), costMinor); draw.Hit(potMinor) != 0 {
		capped := wallet.CappedClaim{DropsAtMinor: draw.Capped.DropsAtMinor, PotMinor: potMinor, ContributedMinor: s.contributed.Minor}
		s.claims = append(s.claims, wallet.JackpotClaim{ID: wallet.ClaimID{Seq: uint64(n)}, Pot: goldPot, Tier: t, Capped: capped})
		m.claims++
	}
	s.contributed, m.turnover = s.contributed.Plus(t.Contribution(m.pool.CountedMinor(costMinor))), m.turnover+float64(costMinor)
}

func (m *capModel) pay(i int) {
	s, t, shownMinor := &m.shards[i], m.pool.Tiers[0], m.book.Pot(goldPot).AmountMinor(m.pool.Tiers[0])
	book, awards, err := m.book.AwardAll(m.report(i))
	if err != nil {
		m.Fatal(err)
	}
	for _, a := range slices.DeleteFunc(awards, func(a jackpot.Award) bool { return a.Number == 0 }) {
		prizeMinor := a.PrizeMinor()
		if prizeMinor > t.CapMinor || prizeMinor < shownMinor {
			m.Fatalf("%+v follows a pot of %d", a, shownMinor)
		}
		m.wins, m.prizes, m.squares, shownMinor = m.wins+1, m.prizes+float64(prizeMinor), m.squares+float64(prizeMinor*prizeMinor), 0
		if m.fifths[(prizeMinor-t.SeedMinor)*5/(t.CapMinor-t.SeedMinor+1)]++; prizeMinor == t.CapMinor {
			m.full++
		}
	}
	m.book, s.claims, s.reading = book, nil, book.Pot(goldPot).Reading(uint32(i))
}

func (m *capModel) play(rounds int, stakes [3]int64) {
	var delayed [2]jackpot.Pot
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
			if r := delayed[0].Reading(uint32(i)); r.Supersedes(m.shards[i].reading) {
				m.shards[i].reading = r
			}
			if n%(5*second) == 0 {
				m.book, _, _ = m.book.Read(m.report(i))
			}
		}
		delayed = [2]jackpot.Pot{delayed[1], m.book.Pot(goldPot)}
	}
}

// Only the long tier plays all ten million.
func TestTenMillionRounds_CapRule2(t *testing.T) {
	for _, c := range []struct {
		name     string
		capMinor int64
		stakes   [3]int64
		// wide is true if the pot takes so much longer than a reading that the delay hardly shows.
		wide bool
	}{
		{name: "a drop every second", capMinor: 3500, stakes: [3]int64{50, 200, 3700}},
		{name: "a drop every 5 seconds", capMinor: 7500, stakes: [3]int64{50, 200, 3700}},
		{name: "feature buys near the mean odds", capMinor: 3500, stakes: [3]int64{50, 200, 80_000}},
		{name: "a drop every 100 seconds", capMinor: 102_500, stakes: [3]int64{50, 200, 3700}, wide: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			terms := jackpot.Tier{Name: "grand", RatePPM: 5000, SeedMinor: 2500, CapMinor: c.capMinor}
			m := &capModel{T: t, pool: &jackpot.Pool{CapRule: wallet.CapRuleShard, Tiers: []jackpot.Tier{terms}}, book: jackpot.Book{Cluster: "c"}, random: rand.New(rand.NewPCG(84, 1))}
			m.play(tier.Size(300_000, 10_000_000), c.stakes)
			share, _ := jackpot.Share(m.pool).Float64()
			wins, rtp := m.turnover/float64(terms.MeanOddsMinor()), m.prizes/m.turnover
			t.Logf("%d wins, stated %.0f; RTP %.3f%%, stated %.3f%%; %d claims; %d wins at the cap; by fifths %v", m.wins, wins, 100*rtp, 100*share, m.claims, m.full, m.fifths)
			// The drops of an up-to-date pot have a third of the variance of independent wins.
			const standardErrors = 3.5
			if math.Abs(float64(m.wins)-wins) > standardErrors*math.Sqrt(wins/3)+1 || math.Abs(rtp-share) > standardErrors*math.Sqrt(m.squares)/m.turnover {
				t.Errorf("that is more than %v standard errors from what is stated", standardErrors)
			}
			if slices.Max(m.fifths[:]) > m.wins*3/5+2 {
				t.Error("the drops are predictable")
			}
			if m.claims > 4*m.wins || c.wide && m.full > m.wins/10+1 {
				t.Error("want few declined claims, and a slow pot to drop before its cap")
			}
		})
	}
}
