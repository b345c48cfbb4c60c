package gate

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/gamelogic/internal/strategy"
)

const (
	domainEstimates = "edgereel/gate-estimates/1"
	// mostEstimates is the number of independent estimates of a mode's only situation. If there are
	// several, each gets fewer according to its share of the noise.
	mostEstimates = 16
	// The work between two checkpoints is at least leastTasks estimates and about taskSteps steps.
	leastTasks = 8
	taskSteps  = 8_000_000
)

// sampling is the state of a bound whose rounds are too large to solve exactly. Each turn samples
// openings, and makes several independent estimates of each situation (see strategy.Estimate).
type sampling struct {
	Size   uint64        // of the turn, in openings
	Effort float64       // how often a move is tried, relative to how often those openings could reach it
	Steps  uint64        // of all turns
	Before uint64        // the steps before this turn
	Took   time.Duration // by this turn
	// Scattered is set if most decisions of the last turn had a state of their own.
	Scattered bool
	// Full is the number of openings at which a sample ran out of room for situations, or 0.
	Full uint64
	// Waits is set until the declared strategy has been simulated, because that result decides how
	// precise the bound must be.
	Waits bool

	Next      int          // the turn's next task
	Turn      gainEvidence // replaces the bound's evidence when the turn is complete
	Situation gainEvidence // the estimates of the current situation
}

// turnPlan is not part of a checkpoint, because the seed reproduces it.
type turnPlan struct {
	sample *strategy.Sample
	steps  uint64
	tasks  []task
}

type task struct {
	strategy.Estimate
	common     strategy.Move
	number, of int // among the estimates of its situation
	steps      float64
}

func (j strategyJob) startSampling() {
	j.restartBound()
	b := &j.s.Comparison.Bound
	b.Hidden, b.Hides, b.Sampling = nil, b.Hides || len(b.Unshown) > 0, &sampling{Size: firstTurnRounds, Effort: 1}
}

// maxSamplingSteps is the work after which a mode needs review. It is about an hour of CPU time at the
// default margin.
func (j strategyJob) maxSamplingSteps() uint64 {
	return 40 * j.c.withinFuel(rounds(max(1e6, 2500/(j.c.margin*j.c.margin))))
}

// estimates plays the tasks. fault is the error of the first one that failed.
func (j strategyJob) estimates(ctx context.Context, tasks []task) (results []*strategy.Estimated, fault, err error) {
	results = make([]*strategy.Estimated, len(tasks))
	faults := make([]error, len(tasks))
	var failed atomic.Int64
	failed.Store(int64(len(tasks)))
	_, err = j.c.parallelRecorded(ctx, faults, func(ctx context.Context, i int) {
		if int64(i) > failed.Load() {
			return
		}
		if results[i], faults[i] = tasks[i].Play(ctx, j.c.m); faults[i] != nil {
			failed.Store(int64(i))
		}
	})
	return results, cmp.Or(faults...), err
}

// planTurn samples the openings, and divides the effort according to a short pilot of each situation.
func (j strategyJob) planTurn(ctx context.Context) (plan *turnPlan, fault, err error) {
	b := &j.s.Comparison.Bound
	sample, fault, err := j.openings(ctx, b.Sampling.Size)
	if fault != nil || err != nil {
		return nil, fault, err
	}
	situations, decisions, stakeMinor := sample.Sorted(), float64(sample.Decisions()), j.stake()
	estimate := func(i, number int, rounds float64) strategy.Estimate {
		return strategy.Estimate{
			Mode: j.s.mode.Name, StakeMinor: stakeMinor, From: situations[i], Rounds: rounds, Pilot: number == 0, MaxSteps: j.maxSamplingSteps() / leastTasks,
			Seed: streamSeed(j.c.cfg.Seed, fmt.Sprintf("%s %x %d %d %d", domainEstimates, j.c.digest, b.Turns, i, number)),
		}
	}
	tasks := make([]task, len(situations))
	for i, s := range situations {
		tasks[i].Estimate = estimate(i, 0, 16+b.Sampling.Effort*float64(s.Rounds)/32)
		tasks[i].MaxSteps = rounds(float64(j.maxSamplingSteps()) * (float64(s.Rounds)/decisions + 1/float64(len(tasks))) / 4)
	}
	pilots, fault, err := j.estimates(ctx, tasks)
	if fault != nil || err != nil {
		return nil, fault, err
	}
	plan = &turnPlan{sample: sample, steps: sample.Steps}
	counts, efforts := divideEffort(situations, pilots)
	for i, common := range sample.CommonMoves(situations, pilots) {
		plan.steps += pilots[i].Steps
		rounds := max(float64(situations[i].Rounds), b.Sampling.Effort*decisions*efforts[i]) / float64(counts[i])
		for number := 1; number <= counts[i]; number++ {
			plan.tasks = append(plan.tasks, task{estimate(i, number, rounds), common, number, counts[i], float64(pilots[i].Steps) * max(1, rounds/tasks[i].Rounds)})
		}
	}
	return plan, nil, nil
}

// divideEffort returns each situation's number of estimates and share of the effort. An estimate's bias
// falls with the square root of its effort, so the power 2/3 minimizes the total.
func divideEffort(situations []*strategy.Situation, pilots []*strategy.Estimated) (counts []int, efforts []float64) {
	var decisions, sum, totalNoise, totalEffort float64
	for i, s := range situations {
		decisions, sum = decisions+float64(s.Rounds), sum+float64(s.Rounds)*pilots[i].Noise
	}
	// A short pilot misses large prizes, so no situation counts as calmer than the average.
	noise := func(i int) float64 {
		return float64(situations[i].Rounds) * max(pilots[i].Noise, sum/decisions, finest)
	}
	for i := range situations {
		totalNoise += noise(i)
	}
	for i := range situations {
		share := noise(i) / totalNoise
		count := math.Ceil(mostEstimates * math.Pow(share, 0.75))
		effort := math.Cbrt(count * share * share)
		counts, efforts, totalEffort = append(counts, int(count)), append(efforts, effort), totalEffort+effort
	}
	for i := range efforts {
		efforts[i] /= totalEffort
	}
	return counts, efforts
}

// advanceSampling plays the next tasks of the turn.
func (j strategyJob) advanceSampling(ctx context.Context) (fault, err error) {
	x, b, m := j.s.Comparison, &j.s.Comparison.Bound, j.s.Comparison.Bound.Sampling
	if m.Waits {
		m.Waits = false
		j.judgeSampling()
		return nil, nil
	}
	before := j.c.spent()
	if j.s.plan == nil {
		if j.s.plan, fault, err = j.planTurn(ctx); j.s.plan == nil {
			return fault, err
		}
	}
	plan, end := j.s.plan, m.Next
	for steps := 0.0; end < len(plan.tasks) && (end < m.Next+leastTasks || steps < taskSteps); end++ {
		steps += plan.tasks[end].steps
	}
	results, fault, err := j.estimates(ctx, plan.tasks[m.Next:end])
	if fault != nil || err != nil {
		return fault, err
	}
	var steps uint64
	if m.Next == 0 {
		m.Turn, m.Before, m.Took, steps = b.gainEvidence, m.Steps, 0, plan.steps
	}
	for i, result := range results {
		j.addEstimate(&plan.tasks[m.Next+i], result)
		steps += result.Steps
	}
	m.Next, m.Steps, m.Took, x.Steps = end, m.Steps+steps, m.Took+j.c.spent()-before, x.Steps+steps
	if end == len(plan.tasks) {
		b.gainEvidence, m.Turn, m.Next, j.s.plan = m.Turn, gainEvidence{}, 0, nil
		x.Speed = speed{rounds(float64(plan.sample.Rounds) * m.Effort), m.Took}
		j.addOpenings(plan.sample)
		m.Scattered = len(plan.sample.Situations) > max(leastDecisions, int(plan.sample.Decisions()/2))
		if plan.sample.Rounds < m.Size {
			m.Full = plan.sample.Rounds
		}
		m.Size = plan.sample.Rounds
		j.judgeSampling()
	}
	return nil, nil
}

func (j strategyJob) addEstimate(t *task, result *strategy.Estimated) {
	b := &j.s.Comparison.Bound
	turn, own, perCost := &b.Sampling.Turn, &b.Sampling.Situation, 100/float64(j.s.mode.CostX100)
	add := func(total, estimates *gainSums, stakes float64) {
		if t.of == 1 { // the two samples of a minor situation's only estimate show its noise
			total.addNoisy(stakes*perCost, math.Pow((result.Best-result.Retried)*perCost, 2), 1, t.From.Rounds)
			return
		}
		if estimates.add(stakes*perCost, 1); t.number == t.of {
			total.addEstimates(*estimates, t.of, t.From.Rounds)
			*estimates = gainSums{}
		}
	}
	add(&turn.Best, &own.Best, result.Best)
	add(&turn.Worst, &own.Worst, result.Worst)
	add(&turn.Found, &own.Found, result.Retried)
	add(&turn.Common, &own.Common, result.First[t.common])
	weight := perCost * float64(t.From.Rounds) / float64(t.of)
	turn.FoundMoves, b.Hides = turn.FoundMoves.Plus(result.Moves, weight), b.Hides || result.Hidden
	if gain, ok := result.First[t.common]; ok {
		turn.CommonMoves = turn.CommonMoves.Plus(strategy.Moves{t.From.Credit(j.c.m.Manifest(), t.common, gain)}, weight)
	}
}
