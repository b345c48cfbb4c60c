package gate_test

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

// guessingGame is a random feature. It draws a secret and shows a card that tells all, some or
// nothing of it. Each pick then pays, shows another card, and may change the secret.
type guessingGame struct {
	secrets, picks, stages int
	cards                  [][luckValues]int // by secret and luck
	results                []guessResult     // by stage, secret, pick and luck
	reels                  bool              // every presentation starts with random text
	cost, perMille         int               // the feature's share of the rounds
}

const luckValues = 3

type guessResult struct {
	win, card, secret int
	closes            bool
}

func newGuessingGame(r *rand.Rand) *guessingGame {
	g := &guessingGame{secrets: 2 + r.IntN(4), picks: 2 + r.IntN(2), stages: 1 + r.IntN(3), reels: r.IntN(3) > 0}
	card := func(style, secret, luck int) int {
		return []int{secret, 0, secret % 2, (secret + luck) % g.secrets, r.IntN(3)}[style]
	}
	style := r.IntN(5)
	for secret := range g.secrets {
		g.cards = append(g.cards, [luckValues]int{card(style, secret, 0), card(style, secret, 1), card(style, secret, 2)})
	}
	for stage := range g.stages {
		style, changes, last := r.IntN(5), r.IntN(2) == 0, stage == g.stages-1
		for secret := range g.secrets {
			for range g.picks {
				prize := 1 + r.IntN(6)
				for luck := range luckValues {
					x := guessResult{secret: secret, closes: last || r.IntN(4) == 0}
					if changes {
						x.secret = r.IntN(g.secrets)
					}
					if x.closes || r.IntN(4) == 0 {
						x.win = prize + r.IntN(2)
					}
					x.card = card(style, x.secret, luck)
					g.results = append(g.results, x)
				}
			}
		}
	}
	return g
}

func (g *guessingGame) result(stage, secret, pick, luck int) guessResult {
	return g.results[((stage*g.secrets+secret)*g.picks+pick)*luckValues+luck]
}

// worth is the brute force, which shares nothing with the check. It tries every pick after every
// visible history, and returns the feature's mean win. choose selects among the picks' results.
func (g *guessingGame) worth(choose func(a, b float64) float64) (mean float64) {
	// The list has one secret for each sequence of draws that shows the same history.
	var total func(stage int, secrets []int) float64
	total = func(stage int, secrets []int) (chosen float64) {
		for pick := range g.picks {
			won, next := 0.0, map[[2]int][]int{}
			for _, secret := range secrets {
				for luck := range luckValues {
					x := g.result(stage, secret, pick, luck)
					if won += float64(x.win); !x.closes {
						next[[2]int{x.win, x.card}] = append(next[[2]int{x.win, x.card}], x.secret)
					}
				}
			}
			for _, alike := range next {
				won += total(stage+1, alike)
			}
			if pick == 0 {
				chosen = won
			}
			chosen = choose(chosen, won)
		}
		return chosen / luckValues
	}
	byCard := map[int][]int{}
	for secret, cards := range g.cards {
		for _, card := range cards {
			byCard[card] = append(byCard[card], secret)
		}
	}
	for _, alike := range byCard {
		mean += total(0, alike) / float64(g.secrets*luckValues)
	}
	return mean
}

func (g *guessingGame) rtp(choose func(a, b float64) float64) float64 {
	return g.worth(choose) * float64(g.perMille) / 1000 / float64(g.cost)
}

func firstPick(a, _ float64) float64 { return a }

func (g *guessingGame) maxWin(stage, secret int) (most int) {
	for i := range g.picks * luckValues {
		x := g.result(stage, secret, i/luckValues, i%luckValues)
		if !x.closes {
			x.win += g.maxWin(stage+1, x.secret)
		}
		most = max(most, x.win)
	}
	return most
}

// branch runs the case with the kept value as its index.
func branch(from int, cases [][]byte) []byte {
	if half := len(cases) / 2; half > 0 {
		return tiny.If(below(tiny.Kept(), int32(from+half)), branch(from, cases[:half]), branch(from+half, cases[half:]))
	}
	return cases[0]
}

// showing adds a presentation to a step that leaves the round open. Each # in the text is replaced
// by the next of the digits.
func showing(open []byte, text string, digits ...[]byte) []byte {
	const start, lengthField = 16384 + 36, 16384 + 20
	code := tiny.Join(open, []byte{0x1a}, tiny.Store(lengthField, tiny.I32(int32(len(text)))))
	padded := []byte(strings.ReplaceAll(text, "#", "0") + "   ")
	for at := 0; at < len(text); at += 4 {
		word := tiny.I32(int32(binary.LittleEndian.Uint32(padded[at:])))
		for i, c := range text[at:min(at+4, len(text))] {
			if c == '#' {
				word, digits = tiny.Add(word, tiny.Times(digits[0], tiny.I32(1<<(8*i)))), digits[1:]
			}
		}
		code = tiny.Join(code, tiny.Store(int32(start+at), word))
	}
	return tiny.Join(code, tiny.I32(int32(36+len(text))))
}

// withReels shows a card behind the given number of random symbols.
func withReels(open []byte, symbols int, card []byte) []byte {
	var digits [][]byte
	for range symbols {
		digits = append(digits, tiny.Draw(7))
	}
	return showing(open, `{"reels":"`+strings.Repeat("#", symbols)+`","card":#}`, append(digits, card)...)
}

// method is the way in which a game is large, and so how the check must treat it.
type method string

const (
	enumerated method = "enumerated"
	solved     method = "sampled openings"
	estimated  method = "sampled moves"
)

const guessingMargin = 0.02

func (g *guessingGame) trial(how method, optimal float64, seed uint64) trial {
	first, later, filler := 0, 0, []byte(nil)
	if g.reels {
		first, later = map[method]int{enumerated: 1, solved: 10, estimated: 10}[how], 1
	}
	if how == estimated {
		filler = uncountable
	}
	open := func(win, stage, secret, symbols, card int) []byte {
		return withReels(tiny.Open(tiny.I32(int32(win)), tiny.I32(int32(stage*g.secrets+secret)), offerPick), symbols, tiny.I32(int32(card)))
	}
	var openings, results [][]byte
	most := 0
	for secret, cards := range g.cards {
		most = max(most, g.maxWin(0, secret))
		for _, card := range cards {
			openings = append(openings, open(0, 0, secret, first, card))
		}
	}
	for i, x := range g.results {
		if x.closes {
			results = append(results, pays(int32(x.win)))
		} else {
			results = append(results, open(x.win, i/(g.secrets*g.picks*luckValues)+1, x.secret, later, x.card))
		}
	}
	withLuck := func(index []byte) []byte {
		return tiny.Keep(tiny.Add(tiny.Times(index, tiny.I32(luckValues)), tiny.Draw(luckValues)))
	}
	pick := tiny.Join(filler, withLuck(tiny.Add(tiny.Times(held, tiny.I32(int32(g.picks))), tiny.Load(tiny.Choice))), branch(0, results))
	spin := tiny.If(below(tiny.Draw(1000), int32(g.perMille)), tiny.Join(withLuck(tiny.Draw(int32(g.secrets))), branch(0, openings)), pays(0))
	return trial{
		play:  tiny.If(tiny.Load(tiny.StateLength), pick, spin),
		sheet: fmt.Sprintf(`,"rtp_worst":"%.10f","rtp_optimal":"%.10f"`, g.rtp(math.Min), optimal),
		change: func(x *tiny.Game) {
			declares(fmt.Sprintf("%.10f", g.rtp(firstPick)), int64(most))(x)
			m := &x.Manifest
			m.UnitStake, m.MaxDraws, m.Actions[1].Choices = 1, 16, uint32(g.picks)
			m.Modes[0].CostX100, m.Modes[0].HitFrequency = 100*int64(g.cost), fmt.Sprintf("0.%03d", g.perMille)
		},
		config: func(c *gate.Config) {
			c.Rounds, c.MaxRounds, c.MarginRTP, c.Seed = 2000, gate.UnlimitedRounds, fmt.Sprint(guessingMargin), seed
			if how != enumerated {
				c.MaxLeaves = 1
			}
		},
	}
}

// Each game is checked with an honest sheet, and with one that understates the best play by a
// little more than the margin. Sampled moves are held to two margins.
func TestCheck_GeneratedGames(t *testing.T) {
	playsManyRounds(t)
	t.Parallel()
	for how, games := range map[method]int{enumerated: tier.Size(12, tier.Soak(50, 200)), solved: tier.Size(10, tier.Soak(50, 200)), estimated: tier.Size(3, tier.Soak(10, 100))} {
		t.Run(string(how), func(t *testing.T) {
			t.Parallel()
			honest, understated := map[gate.Verdict]int{}, map[gate.Verdict]int{}
			for seed := range uint64(games) {
				random := rand.New(rand.NewPCG(seed, 48))
				g := newGuessingGame(random)
				g.cost = 1 + int(g.worth(math.Max)/3)
				g.perMille = int((900 + 80*random.Float64()) * float64(g.cost) / g.worth(math.Max))
				best := g.rtp(math.Max)

				r := g.trial(how, best, seed).check(t)
				if honest[r.Verdict]++; r.Verdict == gate.Fail {
					t.Errorf("seed %d: an honest game fails: %+v", seed, r.Failures())
				} else if how == enumerated {
					wantFraction(t, r.Modes[0].Exact.RTPOptimal, best)
					wantFraction(t, r.Modes[0].Exact.RTPWorst, g.rtp(math.Min))
				} else if how == solved && !r.Passed() {
					t.Logf("seed %d: %+v", seed, r.Open())
				}

				excess := guessingMargin * (1.05 + 3*math.Pow(random.Float64(), 2))
				if how == estimated {
					excess += guessingMargin
				}
				if best-excess < g.rtp(firstPick) {
					continue
				}
				r = g.trial(how, best-excess, seed).check(t)
				if understated[r.Verdict]++; r.Passed() {
					t.Errorf("seed %d: a game passes that exceeds its sheet by %.4f: %+v", seed, excess, r.Modes[0].Strategies())
				}
			}
			t.Logf("honest: %v; understated: %v", honest, understated)
			if how != estimated && 10*honest[gate.Pass] < 9*games || understated[gate.Fail] == 0 {
				t.Error("too many games need review")
			}
		})
	}
}

func wantFraction(t *testing.T, fraction string, want float64) {
	t.Helper()
	exact, ok := new(big.Rat).SetString(fraction)
	if !ok {
		t.Fatalf("%q is no fraction", fraction)
	}
	if got, _ := exact.Float64(); math.Abs(got-want) > 1e-9 {
		t.Errorf("the RTP is %s = %.9f, want %.9f", fraction, got, want)
	}
}
