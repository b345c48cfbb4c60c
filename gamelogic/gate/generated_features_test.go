package gate_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

func featureMargin() float64 { return tier.Size(0.05, 0.03) }

// featureGame is a ladder, a wheel or a choice of free spins. It hides nothing. A round that enters it
// pays one stake, and starts on one of the first rungs.
type featureGame struct {
	rungs                  [][]featureMove // the declared move comes first
	starts, cost, perMille int
}

// featureMove has odds chances in of. A gamble then climbs a rung, and otherwise falls to the rung
// down, or loses if that is -1. Any other move plays spins, each of which then pays the prize.
type featureMove struct {
	gambles      bool
	odds, of     int
	down         int
	spins, prize int
	reels        int // draws that decide nothing, and keep different moves from sharing their luck
}

func newFeatureGame(r *rand.Rand, kind string) *featureGame {
	g, worth, fair := &featureGame{starts: 1}, []int{12}, r.IntN(3) > 0
	plans, rungs := 1, 3+r.IntN(4)
	switch kind {
	case "ladder":
		g.starts = 1 + r.IntN(2)
	case "wheel":
		rungs = 3 + r.IntN(2)
	default:
		plans, rungs = 2+r.IntN(2), 1+r.IntN(2)
	}
	for len(worth) < rungs {
		last := worth[len(worth)-1]
		worth = append(worth, last+last*(2+r.IntN(3))/4)
	}
	for rung, value := range worth {
		var moves []featureMove
		for range plans {
			m := featureMove{odds: 1, of: 1, spins: 1, prize: value}
			if kind != "ladder" {
				m = featureMove{of: 100_000, spins: 2 + r.IntN(4), prize: value * (1 + r.IntN(4)), reels: 2 + r.IntN(2)}
				m.odds = m.of * value / (m.spins * m.prize)
			}
			moves = append(moves, m)
		}
		if rung < rungs-1 {
			m, kept := featureMove{gambles: true, down: -1, of: []int{360, 1000, 1 << 24}[r.IntN(3)]}, 0
			if kind == "ladder" && rung > 0 && r.IntN(3) == 0 {
				m.down = r.IntN(rung)
				kept = worth[m.down]
			}
			m.odds = m.of * (value - kept) / (worth[rung+1] - kept)
			moves = append(moves, m)
		}
		for i := 1; i < len(moves) && !fair; i++ {
			moves[i].odds = moves[i].odds * (90 + r.IntN(16)) / 100
		}
		g.rungs = append(g.rungs, moves)
	}
	g.cost, g.perMille = 2+r.IntN(8), 1000
	g.perMille = int((800 + 140*r.Float64()) / g.rtp(math.Max))
	return g
}

// rtp calculates the return from the rules, and shares nothing with the check.
func (g *featureGame) rtp(choose func(a, b float64) float64) float64 {
	values := map[int]float64{}
	for range 300 {
		for rung, moves := range slices.Backward(g.rungs) {
			for i, m := range moves {
				chance := float64(m.odds) / float64(m.of)
				value := chance * float64(m.spins*m.prize)
				if m.gambles {
					value = chance*values[rung+1] + (1-chance)*values[m.down]
				}
				if i > 0 {
					value = choose(values[rung], value)
				}
				values[rung] = value
			}
		}
	}
	mean := 1.0
	for rung := range g.starts {
		mean += values[rung] / float64(g.starts)
	}
	return mean * float64(g.perMille) / 1000 / float64(g.cost)
}

// overpay raises the odds of one move that is not the declared one, until the best play exceeds the RTP.
func (g *featureGame) overpay(r *rand.Rand, rtp float64) {
	for g.rtp(math.Max) <= rtp {
		moves := g.rungs[r.IntN(len(g.rungs))]
		for i := r.IntN(len(moves)); i > 0 && 20*moves[i].odds < 19*moves[i].of && g.rtp(math.Max) <= rtp; {
			moves[i].odds += 1 + moves[i].odds/500
		}
	}
}

func (g *featureGame) trial(optimal float64, seed uint64) trial {
	const picks, offerSpin = 4, 1 << 1
	number := func(n int) []byte { return tiny.I32(int32(n)) }
	reach := func(win, rung int) []byte {
		if rung < 0 {
			return pays(0)
		}
		return showing(tiny.Open(number(win), number(rung), offerPick), `{"rung":#}`, number(rung))
	}
	states, most := make([][]byte, len(g.rungs)), 0 // the rungs, and then every free spin
	for rung, moves := range g.rungs {
		cases := slices.Repeat([][]byte{tiny.I32(-1)}, picks)
		for i, m := range moves {
			wins := tiny.Join(slices.Repeat(tiny.Keep(tiny.Draw(1000)), m.reels), below(tiny.Draw(int32(m.of)), int32(m.odds)))
			if m.gambles {
				cases[i] = tiny.If(wins, reach(0, rung+1), reach(0, m.down))
				continue
			}
			win := tiny.Times(wins, number(m.prize))
			cases[i], most = tiny.Close(win), max(most, m.spins*m.prize)
			for range m.spins - 1 {
				states = append(states, cases[i])
				cases[i] = tiny.Open(win, number(len(states)-1), offerSpin)
			}
		}
		states[rung] = tiny.Join(tiny.Keep(tiny.Load(tiny.Choice)), branch(0, cases))
	}
	spin := tiny.If(below(tiny.Draw(1000), int32(g.perMille)), tiny.If(tiny.Draw(int32(g.starts)), reach(1, 1), reach(1, 0)), pays(0))
	return trial{
		play:  tiny.If(tiny.Load(tiny.StateLength), tiny.Join(tiny.Keep(held), branch(0, states)), spin),
		sheet: fmt.Sprintf(`,"rtp_worst":"%.10f","rtp_optimal":"%.10f"`, g.rtp(math.Min), optimal),
		change: func(x *tiny.Game) {
			declares(fmt.Sprintf("%.10f", g.rtp(firstPick)), int64(1+most))(x)
			m := &x.Manifest
			m.UnitStake, m.Actions[1].Choices = 1, picks
			m.Modes[0].CostX100, m.Modes[0].HitFrequency = 100*int64(g.cost), fmt.Sprintf("0.%03d", g.perMille)
		},
		config: func(c *gate.Config) {
			c.Rounds, c.MaxRounds, c.MarginRTP, c.Seed, c.MaxLeaves = 2000, gate.UnlimitedRounds, fmt.Sprint(featureMargin()), seed, 1
		},
	}
}

// Each game is checked as it was designed, and again with one move so generous that the best play is a
// little more than two margins above the sheet.
func TestCheck_GeneratedFeatures(t *testing.T) {
	playsManyRounds(t)
	t.Parallel()
	for stream, kind := range []string{"ladder", "wheel", "choice"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			games := tier.Size(1, tier.Soak(10, 100))
			honest, generous := map[gate.Verdict]int{}, map[gate.Verdict]int{}
			for seed := range uint64(games) {
				random := rand.New(rand.NewPCG(seed, uint64(stream)))
				g := newFeatureGame(random, kind)
				best := g.rtp(math.Max)
				r := g.trial(best, seed).check(t)
				if honest[r.Verdict]++; r.Verdict == gate.Fail {
					t.Errorf("seed %d: an honest game fails: %+v", seed, r.Failures())
				} else if wantBestPlay(t, r, best); !r.Passed() {
					t.Logf("seed %d: %+v", seed, r.Open())
				}

				g.overpay(random, best+featureMargin()*(2+math.Pow(random.Float64(), 2)))
				r = g.trial(best, seed).check(t)
				if generous[r.Verdict]++; r.Passed() {
					t.Errorf("seed %d: a game passes that exceeds its sheet by %.4f: %+v", seed, g.rtp(math.Max)-best, r.Modes[0].Strategies())
				} else if r.Verdict == gate.Unproved {
					wantBestPlay(t, r, g.rtp(math.Max))
				}
			}
			t.Logf("honest: %v; generous: %v", honest, generous)
			if 10*honest[gate.Pass] < 9*games || 2*generous[gate.Fail] < games {
				t.Error("too many games need review")
			}
		})
	}
}
