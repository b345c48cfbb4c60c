package gate

import (
	"fmt"
	"math"
	"math/big"

	"github.com/edgereel/edgereel/gamelogic/proof"
)

// These constants determine how many rounds are needed to detect that the true RTP is
// Config.MarginRTP below the declared RTP. The calculation never trusts the PAR
// sheet's sd field, because an inflated standard deviation would let any RTP pass.

const (
	// zPower is the one-sided 99% normal quantile. The planned rounds detect an RTP that
	// is off by Config.MarginRTP in 99 of 100 checks. Most of the others are undecided,
	// and continue.
	zPower = 2.3263478740408408
	// unseenRounds is ln(1000). A prize that is expected this many times in a
	// simulation appears at least once with probability 99.9%.
	unseenRounds = 6.907755278982137
)

// mostPerCost returns the declared maximum win as a multiple of the round's cost.
func mostPerCost(s *modeState) float64 {
	return 100 * float64(s.mode.MaxWinX) / float64(s.mode.CostX100)
}

// unseen returns how many rounds must be simulated before missed prizes can be
// ignored. A prize that does not occur in that many rounds is too rare to add
// Config.MarginRTP to the RTP, even if it pays the maximum win.
func (c *checker) unseen(s *modeState) uint64 {
	return rounds(unseenRounds * mostPerCost(s) / c.margin)
}

// needed returns the number of rounds required to detect that the true RTP is
// Config.MarginRTP below the declared RTP.
func (c *checker) needed(s *modeState, t *tally) uint64 {
	return max(c.unseen(s), c.roundsFor(c.deviation(s, t)))
}

func (c *checker) roundsFor(sd float64) uint64 { return rounds(math.Pow((z999+zPower)*sd/c.margin, 2)) }

// enough reports whether the simulation distinguishes the declared RTP from one that is
// off by the margin. It does after the needed rounds, or as soon as its result is 1,000
// times likelier under the declared RTP. That sequential test passes a wrong game at most
// once in 1,000 checks however often it is applied, and saves about a third of the rounds.
func (c *checker) enough(s *modeState, t *tally) bool {
	if t.Total.Rounds >= c.needed(s, t) {
		return true
	}
	rtp, _, sd, _ := c.expected(s, t)
	logRatio := float64(t.Total.Rounds) * c.margin * (c.margin/2 - math.Abs(t.Total.RTP-rtp)) / (sd * sd)
	return !c.measuring && t.Total.Rounds >= max(c.unseen(s), proof.BlockRounds) && logRatio >= math.Log(1000)
}

func rounds(n float64) uint64 { return uint64(math.Ceil(min(max(n, 1), 1e18))) }

// deviation returns the standard deviation of win/cost to use for the RTP's confidence
// interval. The simulated value can be too low, because a simulation misses very rare
// prizes. If the PAR sheet's distribution has a higher variance, deviation therefore
// adds the difference.
func (c *checker) deviation(s *modeState, t *tally) float64 {
	sd := t.Total.SE * math.Sqrt(float64(t.Total.Rounds))
	if known := s.sheetSD; known > 0 {
		sd = math.Sqrt(sd*sd + max(0, known*known-t.Total.SD*t.Total.SD))
	}
	return sd
}

// sdOf returns the standard deviation of a PAR sheet's distribution, per unit of cost.
func sdOf(p *PARMode) float64 {
	mean, square := new(big.Rat), new(big.Rat)
	for _, x := range cellsOf(p) {
		v := new(big.Rat).Mul(x.probability, x.win)
		mean.Add(mean, v)
		square.Add(square, v.Mul(v, x.win))
	}
	m := float(mean)
	return math.Sqrt(max(0, float(square)-m*m)) * 100 / float64(p.CostX100)
}

// couldBeUnseen reports whether a prize too rare to have been sampled could explain
// the shortfall in simulated RTP.
func (c *checker) couldBeUnseen(s *modeState, t *tally) bool {
	if s.exact != nil {
		return false
	}
	rtp, _, sd, _ := c.expected(s, t)
	n := float64(t.Total.Rounds)
	missing := rtp - t.Total.RTP - z999*sd/math.Sqrt(n)
	return missing > 0 && missing <= 2*unseenRounds*mostPerCost(s)/n
}

// interval returns the 99.9% confidence interval of a mode that was not enumerated.
//
// A sample that has too few jackpots understates both the RTP and the variance. The upper
// limit therefore uses the variance that the game would have if maximum wins made up the
// difference, which is close to the Poisson limit if only a few have occurred.
func (c *checker) interval(s *modeState, t *tally) (low, high float64) {
	n := float64(t.Total.Rounds)
	half, unseen := z999*c.deviation(s, t)/math.Sqrt(n), unseenRounds*mostPerCost(s)/n
	return max(0, t.Total.RTP-half), t.Total.RTP + unseen/2 + math.Hypot(unseen/2, half)
}

// withinMargin reports whether the whole interval is within the margin of the declared RTP.
// No simulated mode passes otherwise.
func (c *checker) withinMargin(s *modeState, t *tally) bool {
	rtp, _, _, _ := c.expected(s, t)
	low, high := c.interval(s, t)
	return t.Total.Rounds >= c.unseen(s) && low >= rtp-c.margin && high <= rtp+c.margin
}

// undecided reports whether a simulation of the planned length is consistent both with the
// declared RTP and with one that is off by the margin.
func (c *checker) undecided(s *modeState, t *tally) bool {
	rtp, _, sd, _ := c.expected(s, t)
	agrees := math.Abs(t.Total.RTP-rtp) <= z999*sd/math.Sqrt(float64(t.Total.Rounds))
	return agrees && !c.measuring && !c.withinMargin(s, t)
}

// proved adds a check that enough rounds were simulated for a mode that could not be
// enumerated.
func (c *checker) proved(s *modeState) {
	if s.exact != nil || s.tally == nil {
		return
	}
	have, need := s.tally.Total.Rounds, c.needed(s, s.tally)
	if have < c.unseen(s) { // so short a sample understates the standard deviation
		need = max(need, c.predictedRounds(s, s.tally))
	}
	figures := []Figure{{"rounds", fmt.Sprint(have)}, {"needed", fmt.Sprint(need)}, {"margin", fmt.Sprint(c.margin)}}
	low, high := c.interval(s, s.tally)
	figures = append(figures, Figure{"rtp_low", fmt.Sprintf("%.6f", low)}, Figure{"rtp_high", fmt.Sprintf("%.6f", high)})
	shown := fmt.Sprintf("%d rounds put the RTP of mode %q between %.4f and %.4f (99.9 %% confidence)", have, s.mode.Name, low, high)
	if !c.enough(s, s.tally) {
		c.add(StageFigures, "proof", s.mode.Name, Unproved, figures, "%s, but cannot distinguish the declared %s from an RTP that is off by %g: simulate %d rounds", shown, s.mode.RTP, c.margin, need)
		return
	}
	if c.withinMargin(s, s.tally) { // otherwise simulated-rtp is open or has failed
		shown += fmt.Sprintf(", which is within %g of the declared %s", c.margin, s.mode.RTP)
	}
	c.add(StageFigures, "proof", s.mode.Name, Pass, figures, "%s", shown)
}

// seeds describes the tally's seeds for a message.
func (t *tally) seeds() string {
	if len(t.again()) == 0 {
		return fmt.Sprintf("seed %d", t.Runs[0].Seed)
	}
	return fmt.Sprintf("%d seeds", 1+len(t.again()))
}
