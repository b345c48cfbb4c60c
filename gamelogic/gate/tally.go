package gate

import (
	"cmp"
	"math"
	"sync"

	"github.com/edgereel/edgereel/gamelogic/proof"
)

// tally accumulates the results of all simulation runs of a mode.
type tally struct {
	res    proof.SimulateResult
	seed   uint64
	hidden error      // first proof.ErrHiddenState or proof.ErrStake from the runs
	again  []uint64   // seeds of further runs
	mu     sync.Mutex // guards wins, choices, steps and draws while rounds are observed
	wins   map[int64]uint64
	blocks []blockSum
	// choices is set if the player had a decision to make in any round.
	choices bool
	steps   uint32 // most steps in one round
	draws   uint32 // most draws in one step
}

// blockSum holds the totals of a run of consecutive rounds within one simulation
// block. It provides a point in the plot of RTP against rounds played. The totals are
// always added up in round order, so that the floating-point results are reproducible.
type blockSum struct {
	rounds uint64
	won    float64
	square float64
	// later holds the steps and wins that followed the first step of each round.
	later feature
}

type feature struct{ rounds, steps, stepsSquare, won, wonSquare float64 }

// parts is the number of blockSums per simulation block (proof.BlockRounds rounds).
const parts = 16

func newTally(seed, rounds uint64) *tally {
	return &tally{seed: seed, wins: map[int64]uint64{}, blocks: make([]blockSum, parts*((rounds+proof.BlockRounds-1)/proof.BlockRounds))}
}

func (t *tally) observe(block uint64, rounds []proof.Round) {
	wins := map[int64]uint64{}
	var steps, draws uint32
	choices := false
	for i, x := range rounds {
		choices = choices || x.Choices
		wins[x.WinMinor]++
		steps, draws = max(steps, x.Steps), max(draws, x.DrawsMax)
		b := &t.blocks[parts*block+uint64(i)*parts/proof.BlockRounds] // only this block's worker writes here
		w := float64(x.WinMinor)
		b.rounds, b.won, b.square = b.rounds+1, b.won+w, b.square+w*w
		if x.Steps > 1 {
			n, won := float64(x.Steps-1), w-float64(x.FirstMinor)
			b.later.add(feature{1, n, n * n, won, won * won})
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for win, n := range wins {
		t.wins[win] += n
	}
	t.choices = t.choices || choices
	t.steps, t.draws = max(t.steps, steps), max(t.draws, draws)
}

func (f *feature) add(x feature) {
	f.rounds += x.rounds
	f.steps += x.steps
	f.stepsSquare += x.stepsSquare
	f.won += x.won
	f.wonSquare += x.wonSquare
}

// features returns the totals of all steps after the first in each round.
func (t *tally) features() feature {
	var f feature
	for i := range t.blocks {
		f.add(t.blocks[i].later)
	}
	return f
}

// add merges another simulation run of the same mode into t. It keeps the first run's
// outcome digest.
func (t *tally) add(x *tally, costMinor int64) {
	t.again = append(t.again, x.seed)
	t.blocks = append(t.blocks, x.blocks...)
	t.hidden = cmp.Or(t.hidden, x.hidden)
	t.choices = t.choices || x.choices
	t.steps, t.draws = max(t.steps, x.steps), max(t.draws, x.draws)
	for win, n := range x.wins {
		t.wins[win] += n
	}
	r, cost := &t.res, float64(costMinor)
	r.SE = math.Hypot(r.SE*float64(r.Rounds), x.res.SE*float64(x.res.Rounds)) / float64(r.Rounds+x.res.Rounds)
	r.Rounds += x.res.Rounds
	r.FuelMax, r.MaxWinX = max(r.FuelMax, x.res.FuelMax), max(r.MaxWinX, x.res.MaxWinX)
	n, won, square := float64(r.Rounds), 0.0, 0.0
	for _, win := range sortedWins(t.wins) {
		w, k := float64(win)/cost, float64(t.wins[win])
		won, square = won+k*w, square+k*w*w
	}
	r.RTP = won / n
	r.SD = math.Sqrt(max(0, square-n*r.RTP*r.RTP) / (n - 1))
	half := z99 * r.SE
	r.RTPCI99 = [2]float64{r.RTP - half, r.RTP + half}
	r.HitFrequency = 1 - float64(t.wins[0])/n
	r.FeatureFrequency = t.features().rounds / n
}

// plotted is the approximate number of points in a convergence plot.
const plotted = 160

// convergence returns checkpoints of the cumulative RTP. They are spaced
// logarithmically so that the early rounds are visible too.
func (t *tally) convergence(cost float64) []Checkpoint {
	var list []Checkpoint
	var n uint64
	var won, square float64
	next := 0.0
	step := math.Log(float64(t.res.Rounds)+1) / plotted
	for i, b := range t.blocks {
		if b.rounds == 0 {
			continue
		}
		n, won, square = n+b.rounds, won+b.won, square+b.square
		at := math.Log(float64(n))
		if at < next && n != t.res.Rounds || i+1 < len(t.blocks) && n < 2 {
			continue
		}
		next = at + step
		mean := won / float64(n)
		variance := max(0, square/float64(n)-mean*mean)
		list = append(list, Checkpoint{Rounds: n, RTP: mean / cost, Half99: z99 * math.Sqrt(variance/float64(n)) / cost})
	}
	return list
}
