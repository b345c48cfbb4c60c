package gate

import (
	"context"
	"math"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/internal/strategy"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

const (
	domainStrategies = "edgereel/gate-strategies/1"
	// turnBatches is the number of batches between decisions about what to play next.
	turnBatches = 16
	// leastBatches is the number of batches needed to estimate a standard error.
	leastBatches = 64
	// Strategies beyond maxStrategies, and those of more than maxRules rules, are left to the bound.
	maxStrategies = 256
	maxRules      = 16
	// maxCombinations is the number of combinations of rules up to which all are tried.
	maxCombinations = 32
)

// comparison is the state of the comparison of a mode's strategies with its declared one.
// Each fixed rule is first tried alone, and then combined with others. That can fail a mode, but only
// the bound on all strategies can pass it. No sum mixes stakes, because an average would hide a move
// that overpays at one of them.
type comparison struct {
	Decisions              strategy.Decisions // reached by the declared strategy
	Candidates             []*candidate
	Batches, Rounds, Steps uint64
	Speed                  speed  // of the last turn
	Combined               bool   // the combinations have been added
	Fault                  string // why rounds cannot be played
	Wrong, Done            bool

	Openings uint64 // sampled for the bound, also before its restarts
	Bound    bound
	// Passed is the number of stakes whose bounds passed before Bound began. Low and High enclose their ranges.
	Passed    int
	Low, High float64
	Secret    bool // one of those bounds relies on hidden draws

	FuelGap proof.FuelGap // the widest one in the situations that were solved
}

func (x *comparison) fail(fault error) { x.Fault, x.Wrong = fault.Error(), true }

// candidate is a strategy with its gain in RTP over the declared one.
type candidate struct {
	Strategy         strategy.Strategy
	Decisions        strategy.Decisions
	Batches, Rounds  uint64
	Sum, Square      float64 // of the gains of the batches
	Departs, Repeats bool
	SecondLook       bool    // it seemed to be at a limit, and gets more rounds
	Verdict          Verdict // empty while more rounds are needed
}

func (k *candidate) gain() (mean, se float64) {
	n := float64(max(1, k.Batches))
	mean = k.Sum / n
	variance := max(0, k.Square/n-mean*mean) / max(1, n-1)
	// The factor widens normal quantiles to about those of Student's t.
	return mean, math.Sqrt(variance) * (1 + 7/n)
}

// active returns the candidates that need more rounds. One that agrees with the sheet after a short
// sample waits for the bound, which usually makes a longer one unnecessary.
func (j strategyJob) active() []*candidate {
	x := j.s.Comparison
	waits := x.Bound.Verdict == "" || j.bounded()
	batches, rounds := j.shortSample()
	return slices.DeleteFunc(slices.Clone(x.Candidates), func(k *candidate) bool {
		return k.Verdict != "" || waits && !j.c.measuring && k.Batches >= batches && k.Rounds >= rounds && j.agrees(k)
	})
}

// shortSample returns the least that every candidate plays. It is smaller if the bound does the work of
// judging their RTPs.
func (j strategyJob) shortSample() (batches, rounds uint64) {
	if j.c.measuring || j.s.Comparison.Bound.Verdict != "" && !j.boundsAgree() {
		return leastBatches, j.leastRounds()
	}
	return turnBatches, j.leastRounds() / (leastBatches / turnBatches)
}

func (x *comparison) add(s strategy.Strategy) {
	if len(x.Candidates) == maxStrategies || len(s) > maxRules {
		return
	}
	name := s.String()
	if len(s) > 0 && !slices.ContainsFunc(x.Candidates, func(k *candidate) bool { return k.Strategy.String() == name }) {
		x.Candidates = append(x.Candidates, &candidate{Strategy: s})
	}
}

// combine adds strategies that depart at several kinds of decision: the best rules
// together, the worst together, and all other combinations if there are few.
func (x *comparison) combine() {
	var best, worst strategy.Strategy
	all := []strategy.Strategy{nil}
	for _, offered := range x.Decisions {
		var high, low float64
		var highest, lowest strategy.Strategy
		before := all
		for _, k := range x.Candidates {
			if !k.Departs || k.Strategy.Rule(offered) != 0 {
				continue
			}
			if gain, _ := k.gain(); gain > high+finest {
				high, highest = gain, k.Strategy
			} else if gain < low-finest {
				low, lowest = gain, k.Strategy
			}
			if len(all) <= maxCombinations && !k.Strategy[len(k.Strategy)-1].Once {
				for _, s := range before {
					all = append(all, joined(s, k.Strategy))
				}
			}
		}
		best, worst = joined(best, highest), joined(worst, lowest)
	}
	if len(all) > maxCombinations {
		all = nil
	}
	for _, s := range append(all, best, worst) {
		x.add(s)
	}
	x.Combined = true
}

// joined returns the rules of a, and those of b for other kinds of decision.
func joined(a, b strategy.Strategy) strategy.Strategy {
	a = slices.Clone(a)
	for _, r := range b {
		if a.Rule(r.Offered) < 0 {
			a = append(a, r)
		}
	}
	return a
}

// strategyJob runs a comparison, turnBatches batches at a time.
type strategyJob struct {
	c *checker
	s *modeState
}

func (j strategyJob) steps() uint64 { return j.s.Comparison.Steps }
func (j strategyJob) cost() float64 { return j.s.Comparison.Speed.cost() }

func (j strategyJob) waits() bool {
	m := j.s.Comparison.Bound.Sampling
	return m != nil && m.Waits && j.awaitsDeclared()
}

func (j strategyJob) left() uint64 {
	x, left := j.s.Comparison, uint64(0)
	for _, k := range j.active() {
		_, se := k.gain()
		need := max(j.leastRounds(), rounds(float64(k.Rounds)*math.Pow((z999+1)*se/j.tolerance(), 2)))
		left = max(left, max(min(need, j.c.cfg.MaxRounds), k.Rounds)-k.Rounds)
	}
	if !x.Combined && len(x.Decisions) > 1 {
		return 2*left + x.Rounds // the combinations take about as long again
	}
	if !j.compares() {
		return j.boundLeft()
	}
	return left
}

// leastRounds is the number of rounds after which a prize that was never won is too rare
// to matter.
func (j strategyJob) leastRounds() uint64 {
	return rounds(unseenRounds * mostPerCost(j.s) / j.tolerance())
}

func (j strategyJob) batchRounds() uint64 {
	return min(max(min(j.leastRounds(), j.c.cfg.MaxRounds)/leastBatches+1, 64), 4096)
}

func (j strategyJob) batch(number uint64, active []*candidate) strategy.Batch {
	c := j.c
	b := strategy.Batch{
		Mode: j.s.mode.Name, StakeMinor: j.s.report.StakeMinor, Rounds: j.batchRounds(),
		Draws: gamelogic.NewStream(streamSeed(c.cfg.Seed, domainStrategies), c.digest, number),
	}
	for _, k := range active {
		b.Strategies = append(b.Strategies, k.Strategy)
	}
	return b
}

func (j strategyJob) advance(ctx context.Context) (err error) {
	if j.compares() {
		err = j.advanceCandidates(ctx)
	} else {
		err = j.advanceBound(ctx)
	}
	j.settle()
	return err
}

func (j strategyJob) settle() {
	x := j.s.Comparison
	if j.needsNextStake() {
		x.Low, x.High = j.boundRange()
		x.Secret = x.Secret || x.Bound.reliesOnSecrets()
		x.Passed, x.Bound = x.Passed+1, bound{}
	}
	x.Wrong = x.Wrong || x.Bound.Verdict == Fail
	x.Done = x.Wrong || !j.compares() && x.Bound.Verdict != ""
}

// compares reports whether the candidates need more rounds.
func (j strategyJob) compares() bool {
	_, least := j.shortSample()
	return len(j.active()) > 0 || j.s.Comparison.Rounds < min(least, j.c.cfg.MaxRounds)
}

func (j strategyJob) advanceCandidates(ctx context.Context) error {
	x := j.s.Comparison
	active := j.active()
	var results [turnBatches]*strategy.Result
	var faults [turnBatches]error
	took, err := j.c.parallelRecorded(ctx, faults[:], func(ctx context.Context, i int) {
		results[i], faults[i] = j.batch(x.Batches+uint64(i), active).Play(ctx, j.c.m)
	})
	if err != nil {
		return err
	}
	x.Speed = speed{turnBatches * j.batchRounds(), took}
	for i, result := range results {
		if faults[i] != nil {
			x.fail(faults[i])
			break
		}
		j.addBatch(result, active)
	}
	for _, k := range active {
		k.Verdict = j.verdict(k)
		x.Wrong = x.Wrong || k.Verdict == Fail
	}
	if len(j.active()) == 0 && len(x.Decisions) > 0 && !x.Combined {
		x.combine()
	}
	return nil
}

// addBatch records the gains, and adds strategies for the decisions that are new.
func (j strategyJob) addBatch(result *strategy.Result, active []*candidate) {
	x := j.s.Comparison
	x.Batches, x.Rounds, x.Steps = x.Batches+1, x.Rounds+j.batchRounds(), x.Steps+result.Steps
	for _, offered := range result.Decisions {
		if x.Decisions.Add(offered) {
			j.branch(nil, offered)
		}
	}
	for i, g := range result.Gains {
		k, gain := active[i], 100*g.Stakes/float64(j.s.mode.CostX100)
		k.Batches, k.Rounds, k.Sum, k.Square = k.Batches+1, k.Rounds+j.batchRounds(), k.Sum+gain, k.Square+gain*gain
		k.Departs = k.Departs || g.Departs
		if g.Departs && g.Repeats && !k.Repeats && !x.Combined {
			// A gamble can be generous at first and mean later, which "always" would hide.
			once := slices.Clone(k.Strategy)
			k.Repeats, once[len(once)-1].Once = true, true
			x.add(once)
		}
		for _, offered := range g.Decisions {
			if !x.Decisions.Has(offered) && k.Strategy.Rule(offered) < 0 && k.Decisions.Add(offered) {
				j.branch(k.Strategy, offered)
			}
		}
	}
}

// branch adds a strategy for every move at a kind of decision that parent reaches.
func (j strategyJob) branch(parent strategy.Strategy, offered []string) {
	numbered := strategy.Numbered(j.c.m.Manifest(), offered)
	for _, action := range offered {
		for choice := range j.c.choices(action) {
			j.s.Comparison.add(joined(parent, strategy.Strategy{{Offered: offered, Numbered: numbered, Move: strategy.Move{Action: action, Choice: choice}}}))
		}
	}
}
