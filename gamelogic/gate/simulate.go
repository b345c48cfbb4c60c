package gate

import (
	"cmp"
	"context"
	"encoding/hex"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic/proof"
)

// diagnosticRounds is how far each mode is simulated if the game fails anyway, so that
// one report shows all obvious faults.
const diagnosticRounds = 2 * proof.BlockRounds

// breakdownEvery is the number of blocks for each one whose presentations are read, which takes time.
const breakdownEvery = 8

// simulation is the state of a mode's simulation with the declared strategy.
type simulation struct {
	Tally *tally
	Speed speed
	// LookedAt is the number of rounds at the last interim test. Suspect is set if a
	// statistic failed that test.
	LookedAt uint64
	Suspect  bool
	Retests  int
	Outliers []string // names of the checks that caused a retest
	Fault    string   // why rounds cannot be played
	Wrong    bool     // the mode is known to fail
	Done     bool
}

// simulate plays every mode, and compares strategies where that is needed.
func (c *checker) simulate(ctx context.Context) error {
	for _, s := range c.modes {
		if s.Simulation.Tally != nil {
			continue
		}
		rounds := c.cfg.Rounds
		if s.exact == nil {
			rounds = max(rounds, min(c.cfg.MaxRounds, c.unseen(s)))
		}
		s.Simulation.Tally = newTally(c.cfg.Seed, rounds)
		if (strategyJob{c, s}).exactLeavesDoubt() {
			s.Comparison = &comparison{}
		}
	}
	c.simulating = true
	if err := c.schedule(ctx); err != nil {
		return err
	}
	for _, s := range c.modes {
		c.reportRounds(s)
	}
	return nil
}

func (c *checker) reportRounds(s *modeState) {
	t, r, name := s.Simulation.Tally, s.report, s.mode.Name
	if s.Simulation.Fault != "" {
		c.add(StageSimulate, "rounds", name, Fail, nil, "rounds of mode %q cannot be played: %s", name, s.Simulation.Fault)
		return
	}
	if t.Total.Rounds == 0 {
		if t = s.pilot; t == nil {
			c.add(StageSimulate, "rounds", name, Unproved, nil, "no round of mode %q was simulated: %s", name, c.remedy())
			return
		}
	}
	s.tally, r.Breakdown = t, cmp.Or(r.Breakdown, t.Total.Breakdown)
	r.Simulated = measured(t, r.CostMinor, r.StakeMinor)
	if s.exact == nil {
		r.Simulated.RTPCI999[0], r.Simulated.RTPCI999[1] = c.interval(s, t)
	}
	r.FuelMax, r.DrawsMax = t.Total.FuelMax, uint64(t.DrawsMax)
	c.r.Fuel.Max = max(c.r.Fuel.Max, t.Total.FuelMax)
	switch {
	case t.AtOtherStake:
		c.add(StageSimulate, "rounds", name, Fail, nil, "rounds of mode %q have different outcomes at other stakes: %s", name, t.Mismatch)
	case t.Mismatch != "":
		c.add(StageSimulate, "rounds", name, Fail, nil, "hidden state: outcomes in mode %q depend on which rounds ran before: %s", name, t.Mismatch)
	case !s.Simulation.Done:
		c.add(StageSimulate, "rounds", name, Unproved, nil, "only %d rounds of mode %q were played: %s", t.Total.Rounds, name, c.remedy())
	default:
		c.add(StageSimulate, "rounds", name, Pass, nil, "%d rounds of mode %q played on the path of real money", t.Total.Rounds, name)
	}
}

// playBlock plays one block of a run. It is safe for concurrent use. Stakes are random
// if the module can see them, so that it cannot predict which are tested.
//
// Modes that were too large to enumerate use stratified sampling. The others use plain
// sampling, so `studio simulate` can reproduce their outcome digest from the seed.
func (c *checker) playBlock(ctx context.Context, s *modeState, r *run, index int) *playedBlock {
	b := &playedBlock{}
	cfg := c.simulateConfig(s, r)
	cfg.Observe = b.observe
	cfg.Breakdown = !c.measuring && index%breakdownEvery == 0 && (s.exact == nil || s.exact.Breakdown == nil)
	ctx, b.paths = c.branch(ctx)
	b.block, b.err = proof.PlayBlock(ctx, c.game, cfg, index)
	return b
}

func (c *checker) simulateConfig(s *modeState, r *run) proof.SimulateConfig {
	cfg := proof.SimulateConfig{Mode: s.mode.Name, StakeMinor: s.report.StakeMinor, Rounds: r.Rounds, Seed: r.Seed, Strata: s.exact == nil}
	if c.variesStakes() {
		cfg.Stakes = func(random *rand.Rand) int64 { return c.likelyStake(random, s.mode) }
	}
	return cfg
}

// modeJob simulates a mode with the declared strategy, one block at a time.
type modeJob struct {
	c *checker
	s *modeState
}

func (j modeJob) steps() uint64 { return j.s.Simulation.Tally.steps() }
func (modeJob) waits() bool     { return false }

func (j modeJob) left() uint64 {
	t := j.s.Simulation.Tally
	switch {
	case j.s.Simulation.Done:
		return 0
	case j.s.exact != nil:
		return t.current().left()
	case t.Total.Rounds == 0 && j.s.pilot != nil:
		return j.c.predictedRounds(j.s, j.s.pilot)
	}
	left := max(j.c.predictedRounds(j.s, t), t.Total.Rounds) - t.Total.Rounds
	if t.current().Optional {
		return left
	}
	return max(left, t.current().left())
}

func (j modeJob) cost() float64 {
	if j.s.Simulation.Speed.Rounds == 0 {
		return j.s.pilotSpeed.cost()
	}
	return j.s.Simulation.Speed.cost()
}

// advance adds one block. It plays one per worker and keeps the others for later calls,
// so that the number of workers does not affect when the simulation stops.
func (j modeJob) advance(ctx context.Context) error {
	if len(j.s.played) == 0 {
		r := j.s.Simulation.Tally.current()
		// Start small, so that one slow mode cannot spend the whole budget at once.
		workers := min(uint64(j.c.cfg.Workers), 2+j.s.Simulation.Tally.Total.Rounds/proof.BlockRounds)
		rounds := min(r.left(), workers*proof.BlockRounds)
		blocks := make([]*playedBlock, (rounds-1)/proof.BlockRounds+1)
		took, err := j.c.parallel(ctx, len(blocks), func(ctx context.Context, i int) {
			blocks[i] = j.c.playBlock(ctx, j.s, r, int(r.Result.Rounds/proof.BlockRounds)+i)
		})
		if err != nil {
			return err
		}
		j.s.played = blocks
		j.s.Simulation.Speed.add(rounds, took)
	}
	j.addBlock()
	return nil
}

func (j modeJob) addBlock() {
	c, s, sim, t := j.c, j.s, &j.s.Simulation, j.s.Simulation.Tally
	if err := t.add(s.played[0]); err != nil {
		sim.Fault = err.Error()
	}
	if c.paths != nil { // not earlier, because the number of workers decides which blocks are played in vain
		c.paths.Merge(s.played[0].paths)
	}
	s.played = s.played[1:]
	if t.Choices && s.exact == nil && c.m != nil && s.Comparison == nil {
		s.Comparison = &comparison{}
	}
	j.decide()
}

// decide ends the simulation, starts another run, or lets the current one continue.
func (j modeJob) decide() {
	c, s, sim, t := j.c, j.s, &j.s.Simulation, j.s.Simulation.Tally
	switch r := t.current(); {
	case sim.Fault != "" || t.Mismatch != "" || j.failsTwice():
		sim.Wrong, sim.Done, s.played = true, true, nil
	case r.left() == 0 || r.Optional && c.enough(s, t):
		sim.Done, s.played = !j.extend(), nil
	}
}

// failsTwice tests the statistics whenever the number of rounds has doubled, and reports
// whether two tests in a row have failed.
func (j modeJob) failsTwice() bool {
	sim, n := &j.s.Simulation, j.s.Simulation.Tally.Total.Rounds
	if j.c.measuring || n < max(proof.BlockRounds, 2*sim.LookedAt) {
		return false
	}
	before := sim.Suspect
	sim.LookedAt, sim.Suspect = n, anyFlag(j.c.flags(j.s, sim.Tally), Fail)
	return before && sim.Suspect
}

// extend starts another run if the RTP is not proved yet or an outlier must be retested.
func (j modeJob) extend() bool {
	c, s, sim, t := j.c, j.s, &j.s.Simulation, j.s.Simulation.Tally
	have := t.Total.Rounds
	room := max(c.cfg.MaxRounds, have) - have
	if s.exact == nil && room > 0 && !c.failing() {
		if short := !c.enough(s, t); short || c.undecided(s, t) {
			t.extend(min(room, max(c.needed(s, t), have+have/8+1)-have), short)
			return true
		}
	}
	if c.measuring {
		return false
	}
	flags := slices.DeleteFunc(c.flags(s, t), func(f flag) bool { return f.verdict == Pass || f.settled })
	switch {
	case sim.Retests == 0 && len(flags) > 0:
		for _, f := range flags {
			sim.Outliers = append(sim.Outliers, f.name)
		}
		t.extend(have, false)
	case sim.Retests == 1 && room > 0 && anyFlag(flags, Unproved) && !anyFlag(flags, Fail):
		t.extend(min(room, have), false)
	default:
		sim.Wrong = anyFlag(flags, Fail)
		return false
	}
	sim.Retests++
	return true
}

func measured(t *tally, costMinor, stakeMinor int64) *Measured {
	r := t.Total
	half := z999 * r.SE
	return &Measured{
		Rounds: r.Rounds, Seed: t.Runs[0].Seed, RTP: r.RTP, RTPCI99: r.RTPCI99, RTPCI999: [2]float64{r.RTP - half, r.RTP + half},
		HitFrequency: r.HitFrequency, SD: r.SD, MaxWinX: r.MaxWinX * float64(costMinor) / float64(stakeMinor),
		FeatureFrequency: r.FeatureFrequency, StepsMax: uint64(t.StepsMax), OutcomeDigest: hex.EncodeToString(r.OutcomeDigest[:]),
		Convergence: t.convergence(float64(costMinor)), Again: t.again(),
	}
}
