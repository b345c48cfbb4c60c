package gate_test

import (
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/internal/tiny"
	"github.com/edgereel/edgereel/testkit/tier"
)

const (
	boardMargin = 0.05
	// A board's state has one bit for each picked position, and the number of its stage above them.
	mostPositions = 16
	boardEnds     = -1
)

// boardGame is a pick bonus that draws each prize when it is picked, and refuses a second pick of a
// position. A round that enters it pays one stake.
type boardGame struct {
	positions      int
	stages         []boardStage // each leads only to earlier ones, and the last one starts the bonus
	cost, perMille int
	reels          bool // free spins are too large to enumerate
	clears         bool // free spins forget the picked positions
	restated       bool // the positions are left to the front end
	flaw           boardFlaw
}

// boardStage is a pick or a free spin.
type boardStage struct {
	spins  bool
	prizes []boardPrize
}

type boardPrize struct{ weight, win, next int }

// boardFlaw makes a position pay extra if it is picked out of the declared order. If after is not 0, exactly
// the positions in that mask must have been picked before.
type boardFlaw struct{ position, after, extra int }

func (s boardStage) weight() (sum int) {
	for _, p := range s.prizes {
		sum += p.weight
	}
	return sum
}

// stage returns the number of a stage, and adds it if it is new.
func (g *boardGame) stage(spins bool, prizes ...boardPrize) int {
	prizes = slices.DeleteFunc(prizes, func(p boardPrize) bool { return p.weight == 0 })
	if i := slices.IndexFunc(g.stages, func(s boardStage) bool { return s.spins == spins && slices.Equal(s.prizes, prizes) }); i >= 0 {
		return i
	}
	g.stages = append(g.stages, boardStage{spins, prizes})
	return len(g.stages) - 1
}

func (g *boardGame) matchThree(r *rand.Rand, symbols int) {
	var jackpots []boardPrize
	for i := range symbols {
		jackpots = append(jackpots, boardPrize{symbols - i + r.IntN(2), (100 + r.IntN(50)) << i, boardEnds})
	}
	var from func(found [4]int) int
	from = func(found [4]int) int {
		prizes := slices.Clone(jackpots)
		for i := range prizes {
			if more := found; found[i] < 2 {
				more[i]++
				prizes[i].win, prizes[i].next = 0, from(more)
			}
		}
		return g.stage(false, prizes...)
	}
	from([4]int{})
}

func (g *boardGame) untilCollect(r *rand.Rand) {
	collects, small, large, next := 2+r.IntN(3), 20+r.IntN(20), 60+r.IntN(60), boardEnds
	for left := range g.positions - collects + 1 {
		next = g.stage(false, boardPrize{collects, small, boardEnds}, boardPrize{left - left/3, small, next}, boardPrize{left / 3, large, next})
	}
}

func (g *boardGame) spinsAndMultipliers(r *rand.Rand) {
	g.reels, g.clears = r.IntN(2) == 0, r.IntN(2) == 0
	prize, blanks, spinWeight := 30+r.IntN(30), 1+r.IntN(3), 1+r.IntN(3)
	var from func(picks, spins, times int) int
	from = func(picks, spins, times int) int {
		switch {
		case picks > 0:
			return g.stage(false, boardPrize{spinWeight, 0, from(picks-1, spins+2, times)}, boardPrize{2, 0, from(picks-1, spins, times+1)})
		case spins > 0:
			next := from(0, spins-1, times)
			return g.stage(true, boardPrize{blanks, 0, next}, boardPrize{1, prize * times, next})
		}
		return boardEnds
	}
	from(2+r.IntN(2), 3+r.IntN(3), 1)
}

func newBoardGame(r *rand.Rand, kind string, positions int) *boardGame {
	g := &boardGame{positions: positions}
	switch kind {
	case "match":
		g.matchThree(r, min(positions/3, 4-positions%4/2)) // four symbols with 12, 13 and 16 positions
	case "collect":
		g.untilCollect(r)
	default:
		g.spinsAndMultipliers(r)
	}
	g.price(r)
	return g
}

// price sets the cost and the frequency of the bonus, for an RTP between 0.8 and 0.94.
func (g *boardGame) price(r *rand.Rand) {
	g.cost, g.perMille = 20+r.IntN(20), 1000
	g.perMille = int((800 + 140*r.Float64()) / g.rtp())
}

// wins calculates the mean and the largest win of a fair bonus from the rules, and shares nothing with the check.
func (g *boardGame) wins() (mean float64, most int) {
	means, mosts := map[int]float64{}, map[int]int{}
	for i, s := range g.stages {
		for _, p := range s.prizes {
			means[i] += (float64(p.win) + means[p.next]) * float64(p.weight) / float64(s.weight())
			mosts[i] = max(mosts[i], p.win+mosts[p.next])
		}
	}
	return 1 + means[len(g.stages)-1], 1 + mosts[len(g.stages)-1]
}

func (g *boardGame) perCost(stakes float64) float64 {
	return stakes * float64(g.perMille) / 1000 / float64(g.cost)
}

// rtp returns the RTP of the declared strategy, which picks the first free position.
func (g *boardGame) rtp() float64 {
	mean, _ := g.wins()
	return g.perCost(mean)
}

// lasts returns the probability that another pick is offered after some picks from a stage.
func (g *boardGame) lasts(stage, picks int) (chance float64) {
	if stage == boardEnds || g.stages[stage].spins {
		return 0
	}
	if picks == 0 {
		return 1
	}
	for _, p := range g.stages[stage].prizes {
		chance += g.lasts(p.next, picks-1) * float64(p.weight) / float64(g.stages[stage].weight())
	}
	return chance
}

func (g *boardGame) bestRTP() float64 {
	return g.rtp() + g.perCost(float64(g.flaw.extra)*g.lasts(len(g.stages)-1, bits.OnesCount(uint(g.flaw.after))))
}

// overpay adds a flaw behind at most the given number of picks, which gains just more than excess.
func (g *boardGame) overpay(r *rand.Rand, picks int, excess float64) {
	for g.lasts(len(g.stages)-1, picks) < 0.1 {
		picks--
	}
	order := r.Perm(g.positions - 1) // position 0 stays free, so it is the declared move
	g.flaw = boardFlaw{position: 1 + order[picks]}
	for _, position := range order[:picks] {
		g.flaw.after |= 2 << position
	}
	for g.bestRTP() <= g.rtp()+excess {
		g.flaw.extra++
	}
}

// code returns the module's play and advise functions.
func (g *boardGame) code() (play, advise []byte) {
	const differs, trailingZeros, divide, and, or, xor, shiftLeft, shiftRight, offerSpin = 0x47, 0x68, 0x6e, 0x71, 0x72, 0x73, 0x74, 0x76, 1 << 1
	number := func(n int) []byte { return tiny.I32(int32(n)) }
	apply := func(a []byte, operator byte, b []byte) []byte { return tiny.Join(a, b, []byte{operator}) }
	choice, taken := tiny.Load(tiny.Choice), apply(held, and, number(1<<mostPositions-1))
	bit, firstFree := apply(number(1), shiftLeft, choice), tiny.Join(apply(taken, xor, number(-1)), []byte{trailingZeros})
	flawed := apply(tiny.Equal(choice, number(g.flaw.position)), and, apply(choice, differs, firstFree))
	if g.flaw.after != 0 {
		flawed = apply(flawed, and, tiny.Equal(taken, number(g.flaw.after)))
	}
	// A stage stores its result at these addresses, because a function is too small for an output per prize.
	const winAt, nextAt, maskAt, extraAt = 1000, 1004, 1008, 1012
	const refuses, closes, picksNext, spinsNext = 0, 1, 2, 3
	reach := func(win, next int) []byte {
		ending := picksNext
		if next == boardEnds {
			ending = closes
		} else if g.stages[next].spins {
			ending = spinsNext
		}
		return tiny.Join(tiny.Store(winAt, number(win)), tiny.Store(nextAt, number(next)), number(ending))
	}
	var steps, advice [][]byte
	for _, s := range g.stages {
		step, limit, move := tiny.Trap(), s.weight(), number(1)
		for _, p := range s.prizes {
			step, limit = tiny.If(below(tiny.Kept(), int32(limit)), reach(p.win, p.next), step), limit-p.weight
		}
		if step = tiny.Join(tiny.Keep(tiny.Draw(int32(s.weight()))), step); !s.spins {
			step = tiny.Join(tiny.Store(maskAt, apply(taken, or, bit)), tiny.Store(extraAt, tiny.Times(flawed, number(g.flaw.extra))), step)
			step, move = tiny.If(apply(taken, and, bit), number(refuses), step), tiny.Add(apply(firstFree, shiftLeft, number(5)), number(2))
		} else if g.reels {
			step = tiny.Join(uncountable, step)
		}
		steps, advice = append(steps, step), append(advice, move)
	}
	win, next := tiny.Add(tiny.Load(winAt), tiny.Load(extraAt)), tiny.Load(nextAt)
	open := func(offer int32, forgets bool) []byte {
		state := apply(next, shiftLeft, number(mostPositions))
		if !forgets {
			state = apply(state, or, tiny.Load(maskAt))
		}
		return showing(tiny.Open(win, state, offer), `{"stage":"##"}`, apply(next, divide, number(10)), remainder(next, 10))
	}
	endings := [][]byte{refuses: number(-1), closes: tiny.Close(win), picksNext: open(offerPick, g.restated), spinsNext: open(offerSpin, g.restated || g.clears)}
	stage := tiny.Keep(apply(held, shiftRight, number(mostPositions)))
	spin := tiny.Join(uncountable, tiny.If(below(tiny.Draw(1000), int32(g.perMille)), reach(1, len(g.stages)-1), reach(0, boardEnds)))
	step := tiny.If(tiny.Load(tiny.StateLength), tiny.Join(tiny.Store(maskAt, taken), stage, branch(0, steps)), spin)
	return tiny.Join(tiny.Store(maskAt, number(0)), tiny.Store(extraAt, number(0)), tiny.Keep(step), branch(0, endings)), tiny.Join(stage, branch(0, advice))
}

func (g *boardGame) trial(seed uint64) trial {
	play, advise := g.code()
	_, most := g.wins()
	return trial{
		play: play,
		change: func(x *tiny.Game) {
			declares(fmt.Sprintf("%.10f", g.rtp()), int64(most+g.flaw.extra))(x)
			m := &x.Manifest
			m.UnitStake, m.Modes[0].CostX100, m.Modes[0].HitFrequency = 1, 100*int64(g.cost), fmt.Sprintf("0.%03d", g.perMille)
			if !g.restated {
				x.Advise, m.Actions[1].Choices = advise, uint32(g.positions)
			}
		},
		config: func(c *gate.Config) {
			c.Rounds, c.MaxRounds, c.MarginRTP, c.Seed = 2000, gate.UnlimitedRounds, fmt.Sprint(boardMargin), seed
		},
	}
}

// Each board is checked as it was designed, and again with one pick that gains a little more than two margins.
func TestCheck_GeneratedBoards(t *testing.T) {
	playsManyRounds(t)
	t.Parallel()
	const fewestPositions, sizes = 6, mostPositions - 5
	games, honest, generous := 0, map[gate.Verdict]int{}, map[gate.Verdict]int{}
	for stream, kind := range []string{"match", "collect", "spins"} {
		for seed := range uint64(tier.Size(1, tier.Soak(sizes, 5*sizes))) {
			random := rand.New(rand.NewPCG(seed, uint64(stream)))
			g := newBoardGame(random, kind, fewestPositions+int(seed%sizes))
			t.Run(fmt.Sprintf("%s of %d", kind, g.positions), func(t *testing.T) {
				games++
				honest[g.checkHonest(t, seed)]++
				g.overpay(random, random.IntN(5), boardMargin*(2+math.Pow(random.Float64(), 2)))
				generous[g.checkGenerous(t, seed)]++
			})
		}
	}
	t.Logf("honest: %v; generous: %v", honest, generous)
	if 10*honest[gate.Pass] < 9*games || 4*generous[gate.Fail] < 3*games {
		t.Error("too many games need review")
	}
}

// checkHonest returns the verdict of a fair board. One that needs review must pass once it follows the
// report's advice.
func (g *boardGame) checkHonest(t *testing.T, seed uint64) gate.Verdict {
	t.Helper()
	r := g.trial(seed).check(t)
	if r.Verdict == gate.Fail {
		t.Fatalf("an honest game fails: %+v", r.Failures())
	}
	if wantBestPlay(t, r, g.rtp()); r.Verdict == gate.Unproved {
		t.Logf("the honest game needs review: %+v", r.Open())
		reportsSay(t, r, fmt.Sprintf("if the %d choices of", g.positions), "declare that action without choices")
		restated := *g
		restated.restated = true
		if again := restated.trial(seed).check(t); !again.Passed() {
			t.Errorf("the restated game is %s: %+v", again.Verdict, again.Checks)
		}
	}
	return r.Verdict
}

func (g *boardGame) checkGenerous(t *testing.T, seed uint64) gate.Verdict {
	t.Helper()
	r := g.trial(seed).check(t)
	switch r.Verdict {
	case gate.Fail:
		if name := r.Failures()[0].Name; name != "player-edge" && name != "par-rtp-optimal" {
			t.Errorf("the game fails for another reason: %+v", r.Failures())
		} else if g.flaw.after == 0 { // a fixed strategy can reach the position from an earlier one
			fails(t, r, name, "pick ")
		} else {
			fails(t, r, name, fmt.Sprintf("pick %d", g.flaw.position))
		}
	case gate.Unproved:
		t.Logf("the flaw %+v needs review", g.flaw)
		wantBestPlay(t, r, g.bestRTP())
	default:
		t.Errorf("a game passes that exceeds its sheet by %.4f: %+v", g.bestRTP()-g.rtp(), g.flaw)
	}
	return r.Verdict
}

// No bound fits this board, so only a fixed strategy can tell the two games apart.
func TestLongCheck_BoardThatIsTooLarge(t *testing.T) {
	tier.Long(t)
	random, g := rand.New(rand.NewPCG(1, 1)), &boardGame{positions: mostPositions}
	g.matchThree(random, 4)
	g.price(random)
	if verdict := g.checkHonest(t, 1); verdict != gate.Unproved {
		t.Errorf("the honest game is %s", verdict)
	}
	g.overpay(random, 0, 1)
	fails(t, g.trial(1).check(t), "player-edge", fmt.Sprintf("always pick %d", g.flaw.position))
}
