package gate

import (
	"context"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

// Measurement holds the simulated figures of one mode. It is zero if fewer than
// MinSampledRounds were played.
type Measurement struct {
	// Figures keeps the manifest's RTP and hit frequency if they are within the 99.9%
	// interval of the simulation, and has the simulated ones otherwise. It has a top win only
	// if a round paid max_win_x.
	Figures PARMode
	// RTP is the simulated RTP, and Half999 the distance to the upper end of that interval, which
	// allows for prizes that did not occur.
	RTP, Half999 float64
	// LargestX is the largest simulated win, in stakes.
	LargestX float64
	// Precise is set if the simulation reached the precision that Check needs.
	Precise bool
	// Doubt says why the strategies may need review even after a longer simulation, or is empty.
	Doubt string
}

// Measure simulates the named modes to obtain their entries for a PAR sheet, in the
// order of the manifest.
//
// It uses the settings of cfg for rounds, margin, seed, budget, workers and progress. Its
// rounds are independent of those of a check with the same seed.
func Measure(ctx context.Context, game gamelogic.Game, modes []string, cfg Config) ([]Measurement, error) {
	cfg.Seed, cfg.Checkpoint, cfg.Resume = ^cfg.Seed, nil, nil
	c, err := newChecker(cfg)
	if err != nil {
		return nil, err
	}
	c.game, c.digest, c.measuring = game, game.Digest(), true
	c.m, _ = game.(*gamelogic.Module)
	c.listModes()
	c.modes = slices.DeleteFunc(c.modes, func(s *modeState) bool { return !slices.Contains(modes, s.mode.Name) })
	if len(c.modes) != len(modes) {
		return nil, fmt.Errorf("%w: not all of the modes %q can be played at the smallest stake", ErrConfig, modes)
	}
	if err := c.simulate(ctx); err != nil {
		return nil, err
	}
	if failures := c.r.Failures(); len(failures) > 0 {
		fault := fmt.Errorf("gate: %s", failures[0].Detail)
		if round, err := roundscript.Parse(c.scripts[failures[0].Detail]); err == nil {
			fault = roundscript.Attach(fault, round)
		}
		return nil, fault
	}
	var list []Measurement
	for _, s := range c.modes {
		if s.Comparison != nil && s.Comparison.Fault != "" {
			return nil, fmt.Errorf("gate: rounds of mode %q cannot be played with %s", s.mode.Name, s.Comparison.Fault)
		}
		list = append(list, c.measurement(s))
	}
	return list, nil
}

func (c *checker) measurement(s *modeState) Measurement {
	if s.tally == nil || s.tally.Total.Rounds < MinSampledRounds {
		return Measurement{}
	}
	t, mode := s.tally.Total, s.mode
	n := float64(t.Rounds)
	low, high := c.interval(s, s.tally)
	m := Measurement{RTP: t.RTP, Half999: high - t.RTP, Precise: c.enough(s, s.tally)}
	hitHalf := z999*math.Sqrt(t.HitFrequency*(1-t.HitFrequency)/n) + 1/n
	m.Figures = PARMode{
		ID: mode.ID, Name: mode.Name, CostX100: mode.CostX100, MaxWinX: mode.MaxWinX, SampledRounds: t.Rounds,
		RTP:          declaredIfWithin(mode.RTP, t.RTP, low, high),
		HitFrequency: declaredIfWithin(mode.HitFrequency, t.HitFrequency, t.HitFrequency-hitHalf, t.HitFrequency+hitHalf),
		SD:           fmt.Sprintf("%.4f", t.SD),
		Distribution: sampledPrizes(s.tally.Wins, s.report.StakeMinor), DistributionTotal: strconv.FormatUint(t.Rounds, 10),
	}
	oneIn := func(count float64) string { return fmt.Sprintf("%.3f", n/count) }
	if features := s.tally.features().Rounds; features > 0 {
		m.Figures.FeatureOneIn = oneIn(features)
	}
	stake, largest := s.report.StakeMinor, s.tally.largestWin()
	m.LargestX = float64(largest) / float64(stake)
	if largest%stake == 0 && largest/stake == mode.MaxWinX {
		m.Figures.TopWinX, m.Figures.TopWinOneIn = strconv.FormatInt(mode.MaxWinX, 10), oneIn(float64(s.tally.Wins[largest]))
	}
	if s.Comparison == nil {
		return m
	}
	m.Precise = m.Precise && strategyJob{c, s}.openPoint() == ""
	m.Doubt = strategyJob{c, s}.boundDoubt()
	low, high = strategyJob{c, s}.gains()
	rtp, _ := decimal(m.Figures.RTP)
	if s.Comparison.Batches > turnBatches { // the first turn only finds the decisions
		m.Figures.RTPWorst, m.Figures.RTPOptimal = fmt.Sprintf("%.6f", max(0, float(rtp)+low)), fmt.Sprintf("%.6f", float(rtp)+high)
		// The best play so far must not look like a measured figure.
		if !s.Comparison.Done && float(rtp)+high <= 1 {
			m.Figures.RTPOptimal = ""
		}
	}
	return m
}

// gains returns the gains of the worst and the best play that were found.
func (j strategyJob) gains() (low, high float64) {
	x, b := j.s.Comparison, &j.s.Comparison.Bound
	if b.Sampling == nil && b.Verdict != "" && !b.Exceeds {
		low, _ = b.Worst.mean(b.Rounds)
		high, _ = b.Best.mean(b.Rounds)
		return low, high
	}
	for _, k := range x.Candidates {
		if gain, se := k.gain(); math.Abs(gain) > z99*se { // a smaller gain is probably noise
			low, high = min(low, gain), max(high, gain)
		}
	}
	found := &b.Found // a check holds the sheet to this, even if it needs hidden knowledge
	if b.Exceeds {
		found, _ = b.playable()
	}
	if gain, half := found.mean(b.Rounds); gain > half {
		high = gain
		if b.Verdict == Pass {
			high += b.gap() / 2
		}
	}
	return low, high
}

func declaredIfWithin(declared string, simulated, low, high float64) string {
	if v, ok := decimal(declared); ok && max(low-float(v), float(v)-high) <= float(tolerance(declared)) {
		return declared
	}
	return fmt.Sprintf("%.6f", simulated)
}

// sampledPrizes lists the wins with their counts. Wins within 5% of each other form one
// range, which keeps a sheet to a few hundred entries. The largest win has an entry of its own.
func sampledPrizes(counts map[int64]uint64, stakeMinor int64) (list []PARPrize) {
	inStakes := func(winMinor int64) string {
		r := big.NewRat(winMinor, stakeMinor)
		if digits, exact := r.FloatPrec(); exact {
			return r.FloatString(digits)
		}
		return r.RatString()
	}
	for wins := sortedWins(counts); len(wins) > 0; {
		size, rounds, sum := 0, uint64(0), 0.0
		for ; size < max(1, len(wins)-1) && wins[size]-wins[0] <= wins[0]/20; size++ {
			rounds, sum = rounds+counts[wins[size]], sum+float64(counts[wins[size]])*float64(wins[size])
		}
		prize := PARPrize{WinX: inStakes(wins[0]), Weight: strconv.FormatUint(rounds, 10)}
		if size > 1 {
			prize.WinX, prize.FromX, prize.ToX = fmt.Sprintf("%.6f", sum/float64(rounds)/float64(stakeMinor)), inStakes(wins[0]-1), inStakes(wins[size-1])
		}
		list, wins = append(list, prize), wins[size:]
	}
	return list
}
