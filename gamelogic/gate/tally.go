package gate

import (
	"errors"
	"math"

	"github.com/edgereel/edgereel/gamelogic/internal/paths"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

// tally accumulates the results of all simulation runs of a mode. It is saved in
// checkpoints, and does not grow with the number of blocks.
type tally struct {
	Runs  []*run
	Total proof.SimulateResult // of all runs, but with the first run's outcome digest
	counts
	// Curve holds cumulative sums for the plot of RTP against rounds played. The last
	// entry covers all rounds.
	Curve []sums
	// Mismatch describes the first round that had a different outcome when it was
	// replayed. AtOtherStake is set if the stake was the cause.
	Mismatch     string
	AtOtherStake bool
}

// run is a simulation with one seed.
type run struct {
	Seed, Rounds uint64
	// Optional is set if the run ends as soon as the RTP is proved.
	Optional bool
	Series   proof.Series
	Result   proof.SimulateResult
}

func (r *run) left() uint64 { return r.Rounds - r.Result.Rounds }

type counts struct {
	Wins     map[int64]uint64
	Choices  bool   // the player had a decision to make in some round
	StepsMax uint32 // most steps in one round
	DrawsMax uint32 // most draws in one step
}

// sums holds the totals of consecutive rounds. They are always added up in round order,
// so that the floating-point results are reproducible.
type sums struct {
	Rounds      uint64
	Won, Square float64
	// Later holds the steps and wins that followed the first step of each round.
	Later feature
}

type feature struct{ Rounds, Steps, StepsSquare, Won, WonSquare float64 }

func (f *feature) add(x feature) {
	f.Rounds += x.Rounds
	f.Steps += x.Steps
	f.StepsSquare += x.StepsSquare
	f.Won += x.Won
	f.WonSquare += x.WonSquare
}

// playedBlock is a block of rounds that has not been added to a tally yet.
type playedBlock struct {
	block *proof.Block
	err   error
	paths *paths.Sample // nil if steps are not recorded
	counts
	parts [16]sums
}

func (b *playedBlock) observe(_ uint64, rounds []proof.Round) {
	b.Wins = map[int64]uint64{}
	var lost uint64
	for i, x := range rounds {
		if x.WinMinor == 0 {
			lost++
		} else {
			b.Wins[x.WinMinor]++
		}
		b.Choices, b.StepsMax, b.DrawsMax = b.Choices || x.Choices, max(b.StepsMax, x.Steps), max(b.DrawsMax, x.DrawsMax)
		p, w := &b.parts[i*len(b.parts)/proof.BlockRounds], float64(x.WinMinor)
		p.Rounds, p.Won, p.Square = p.Rounds+1, p.Won+w, p.Square+w*w
		if x.Steps > 1 {
			n, won := float64(x.Steps-1), w-float64(x.FirstMinor)
			p.Later.add(feature{1, n, n * n, won, won * won})
		}
	}
	if lost > 0 {
		b.Wins[0] = lost
	}
}

func newTally(seed, rounds uint64) *tally {
	return &tally{Runs: []*run{{Seed: seed, Rounds: rounds}}, counts: counts{Wins: map[int64]uint64{}}, Curve: []sums{{}}}
}

// extend starts another run, with a seed that is derived from the first.
func (t *tally) extend(rounds uint64, optional bool) {
	t.Runs = append(t.Runs, &run{Seed: t.Runs[0].Seed ^ 0x9e3779b97f4a7c15*uint64(len(t.Runs)), Rounds: rounds, Optional: optional})
}

func (t *tally) current() *run { return t.Runs[len(t.Runs)-1] }

// again returns the seeds of the runs after the first that have played rounds.
func (t *tally) again() (seeds []uint64) {
	for _, r := range t.Runs[1:] {
		if r.Result.Rounds > 0 {
			seeds = append(seeds, r.Seed)
		}
	}
	return seeds
}

// features returns the totals of all steps after the first in each round.
func (t *tally) features() feature { return t.Curve[len(t.Curve)-1].Later }

// largestWin returns the largest win of all runs, in minor units.
func (t *tally) largestWin() (most int64) {
	for win := range t.Wins {
		most = max(most, win)
	}
	return most
}

// steps returns the number of steps played.
func (t *tally) steps() uint64 { return t.Total.Rounds + uint64(t.features().Steps) }

// add adds the next block of the current run.
func (t *tally) add(b *playedBlock) (err error) {
	if b.err != nil {
		return b.err
	}
	r := t.current()
	if r.Result, err = r.Series.Add(b.block); err != nil {
		return err
	}
	if mismatch := b.block.Mismatch(); mismatch != nil && t.Mismatch == "" {
		t.Mismatch, t.AtOtherStake = mismatch.Error(), errors.Is(mismatch, proof.ErrStake)
	}
	t.Choices, t.StepsMax, t.DrawsMax = t.Choices || b.Choices, max(t.StepsMax, b.StepsMax), max(t.DrawsMax, b.DrawsMax)
	for win, n := range b.Wins {
		t.Wins[win] += n
	}
	for _, part := range b.parts {
		if part.Rounds > 0 {
			t.plot(part)
		}
	}
	t.Total = t.Runs[0].Result
	for _, later := range t.Runs[1:] {
		pool(&t.Total, &later.Result)
	}
	return nil
}

// plot extends the curve, keeping its entries at least 3% apart.
func (t *tally) plot(part sums) {
	if last := len(t.Curve) - 1; last == 0 || t.Curve[last].Rounds > t.Curve[last-1].Rounds+t.Curve[last-1].Rounds/32 {
		t.Curve = append(t.Curve, t.Curve[last])
	}
	all := &t.Curve[len(t.Curve)-1]
	all.Rounds, all.Won, all.Square = all.Rounds+part.Rounds, all.Won+part.Won, all.Square+part.Square
	all.Later.add(part.Later)
}

// pool merges the statistics of an independent run into r.
func pool(r, x *proof.SimulateResult) {
	a, b := float64(r.Rounds), float64(x.Rounds)
	n, apart := a+b, r.RTP-x.RTP
	mean := func(u, v float64) float64 { return (a*u + b*v) / n }
	r.Rounds += x.Rounds
	r.SE = math.Hypot(a*r.SE, b*x.SE) / n
	r.SD = math.Sqrt(((a-1)*r.SD*r.SD + (b-1)*x.SD*x.SD + a*b/n*apart*apart) / (n - 1))
	r.RTP, r.HitFrequency, r.FeatureFrequency = mean(r.RTP, x.RTP), mean(r.HitFrequency, x.HitFrequency), mean(r.FeatureFrequency, x.FeatureFrequency)
	r.RTPCI99 = [2]float64{r.RTP - z99*r.SE, r.RTP + z99*r.SE}
	if r.Breakdown == nil || x.Breakdown != nil && x.Breakdown.Rounds > r.Breakdown.Rounds {
		r.Breakdown = x.Breakdown
	}
	r.FuelMax, r.MaxWinX = max(r.FuelMax, x.FuelMax), max(r.MaxWinX, x.MaxWinX)
}

// plotted is the approximate number of points in a convergence plot.
const plotted = 160

// convergence returns checkpoints of the cumulative RTP. They are spaced
// logarithmically so that the early rounds are visible too.
func (t *tally) convergence(cost float64) []Checkpoint {
	var list []Checkpoint
	next, step := 0.0, math.Log(float64(t.Total.Rounds)+1)/plotted
	for _, s := range t.Curve {
		n := float64(s.Rounds)
		if s.Rounds < 2 || math.Log(n) < next && s.Rounds != t.Total.Rounds {
			continue
		}
		next = math.Log(n) + step
		mean := s.Won / n
		variance := max(0, s.Square/n-mean*mean)
		list = append(list, Checkpoint{Rounds: s.Rounds, RTP: mean / cost, Half99: z99 * math.Sqrt(variance/n) / cost})
	}
	return list
}
