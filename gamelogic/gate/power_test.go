package gate

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/proof"
	"github.com/edgereel/edgereel/testkit/tier"
)

// modelGame declares an RTP of 0.96. Its totals are drawn from their distribution instead of
// being played, so that the stopping rule can be tested on thousands of full-size checks.
type modelGame struct {
	rtp, sd    float64 // of the ordinary wins, whose mean is normally distributed
	jackpotRTP float64 // added by a prize of modelMaxWinX
}

const modelMaxWinX = 10_000

func (g modelGame) play(random *rand.Rand, rounds uint64) proof.SimulateResult {
	n, jackpots := float64(rounds), 0.0
	for at := random.ExpFloat64(); at < n*g.jackpotRTP/modelMaxWinX; at += random.ExpFloat64() {
		jackpots++
	}
	sd := math.Sqrt(g.sd*g.sd + jackpots*modelMaxWinX*modelMaxWinX/n)
	rtp := g.rtp + random.NormFloat64()*g.sd/math.Sqrt(n) + jackpots*modelMaxWinX/n
	return proof.SimulateResult{Rounds: rounds, RTP: rtp, SD: sd, SE: sd / math.Sqrt(n), HitFrequency: 0.25}
}

func (g modelGame) check(t *testing.T, random *rand.Rand) *Report {
	t.Helper()
	c, err := newChecker(Config{MaxRounds: UnlimitedRounds, Workers: 1})
	if err != nil {
		t.Fatal(err)
	}
	c.r.Modes = []Mode{{StakeMinor: 1, CostMinor: 1}}
	s := &modeState{mode: gamelogic.Mode{CostX100: 100, RTP: "0.96", HitFrequency: "0.25", MaxWinX: modelMaxWinX}, report: &c.r.Modes[0]}
	all := newTally(1, c.unseen(s))
	for c.modes, s.Simulation.Tally = []*modeState{s}, all; !s.Simulation.Done; (modeJob{c, s}).decide() {
		r, step := all.current(), all.Total.Rounds
		if r.Optional {
			step /= 16
		}
		part := g.play(random, min(r.left(), max(proof.BlockRounds, step)))
		r.Result.Rounds += part.Rounds
		pool(&all.Total, &part)
	}
	c.reportRounds(s)
	c.againstSimulated(s)
	c.proved(s)
	return c.r
}

func TestLong_StoppingRuleHasItsStatedPower(t *testing.T) {
	tier.CI(t)
	checks := tier.Size(500, 5000)
	for name, c := range map[string]struct {
		modelGame
		leastPassed, mostPassed, mostFailed float64
	}{
		"honest and volatile":      {modelGame{0.96, 22, 0}, 0.999, 1, 0.0001},
		"honest with a jackpot":    {modelGame{0.955, 2, 0.005}, 0.998, 1, 0.0001},
		"short by the margin":      {modelGame{0.955, 22, 0}, 0, 0.003, 1},
		"over by the margin":       {modelGame{0.965, 22, 0}, 0, 0.003, 1},
		"an undeclared jackpot":    {modelGame{0.96, 1, 0.005}, 0, 0.003, 1},
		"a jackpot that is absent": {modelGame{0.955, 2, 0}, 0, 0.003, 1},
		"short by two margins":     {modelGame{0.95, 22, 0}, 0, 0, 1},
	} {
		random := rand.New(rand.NewPCG(1, 2))
		var passed, failed, rounds, wide float64
		for range checks {
			r := c.check(t, random)
			x := r.Modes[0].Simulated
			rounds += float64(x.Rounds)
			failed += float64(min(1, len(r.Failures())))
			if r.Passed() {
				passed++
				if x.RTPCI999[0] < 0.955 || x.RTPCI999[1] > 0.965 {
					wide++
				}
			}
		}
		n := float64(checks)
		t.Logf("%s: of %d checks, %.0f passed and %.0f failed, after %.1f million rounds on average", name, checks, passed, failed, rounds/n/1e6)
		most := c.mostPassed * n
		if passed < c.leastPassed*n || passed > most+3*math.Sqrt(most) || failed > c.mostFailed*n || wide > 0 {
			t.Errorf("%s: %.0f passed, %.0f of them with an interval beyond the margin, and %.0f failed", name, passed, wide, failed)
		}
	}
}
