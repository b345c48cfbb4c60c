package gate

import (
	"math"

	"github.com/edgereel/edgereel/gamelogic/internal/strategy"
)

// zBound is above z999 because the bound is tested after every turn.
const zBound = 4

// gainEvidence holds gains in RTP over the declared strategy, summed over sampled openings.
type gainEvidence struct {
	Rounds, Steps, Decisions uint64
	// Informed counts the solved decisions from which reading the state gains nothing beyond Best.
	// Checkpoints of v0.6.0 lack it, so their draws stay secret.
	Informed uint64
	// No strategy gets beyond Best and Worst. Found is the gain of the best moves that were found,
	// which a player can follow unless something is hidden. Common needs no hidden knowledge.
	Best, Worst, Found, Common gainSums
	FoundMoves, CommonMoves    strategy.Moves
}

type gainSums struct {
	Sum, Square float64
	// Noise is the variance of Sum that comes from estimating the gains. Noise²/Doubt is its
	// degrees of freedom (Welch-Satterthwaite).
	Noise, Doubt float64
}

func (s *gainSums) add(v float64, times uint64) {
	s.Sum, s.Square = s.Sum+float64(times)*v, s.Square+float64(times)*v*v
}

// addEstimates adds the mean of at least two independent estimates of one gain.
func (s *gainSums) addEstimates(estimates gainSums, count int, times uint64) {
	n := float64(count)
	mean := estimates.Sum / n
	s.addNoisy(mean, max(0, estimates.Square/n-mean*mean)/(n-1), n-1, times)
}

func (s *gainSums) addNoisy(v, variance, degrees float64, times uint64) {
	variance *= float64(times) * float64(times)
	s.add(v, times)
	s.Noise, s.Doubt = s.Noise+variance, s.Doubt+variance*variance/degrees
}

func (s *gainSums) mean(rounds uint64) (mean, half float64) {
	n := float64(max(1, rounds))
	mean = s.Sum / n
	noise := math.Sqrt(s.Noise) / n
	if s.Doubt > 0 {
		// Estimates are tested only a few times, but need the quantile of Student's t, which this series approximates.
		perDegree := s.Doubt / s.Noise / s.Noise
		noise *= z999 / zBound * (1 + 3*perDegree + 12*perDegree*perDegree)
	}
	return mean, zBound * math.Hypot(math.Sqrt(max(0, s.Square/n-mean*mean)/n), noise)
}

// withUnseen widens half an interval for situations and prizes that were too rare to be sampled, as
// checker.interval does.
func (j strategyJob) withUnseen(half float64) float64 {
	return j.withUnseenAfter(half, j.s.Comparison.Bound.Rounds)
}

func (j strategyJob) withUnseenAfter(half float64, openings uint64) float64 {
	unseen := unseenRounds * mostPerCost(j.s) / float64(max(1, openings))
	return unseen/2 + math.Hypot(unseen/2, half)
}

// boundRange returns the RTPs that no strategy gets beyond, at any of the stakes so far.
func (j strategyJob) boundRange() (low, high float64) {
	x, b := j.s.Comparison, &j.s.Comparison.Bound
	declared, _, _ := j.claims()
	loss, lossHalf := b.Worst.mean(b.Rounds)
	gain, half := b.Best.mean(b.Rounds)
	low, high = max(0, declared+loss-lossHalf), declared+gain+j.withUnseen(half)
	if x.Passed > 0 {
		return min(low, x.Low), max(high, x.High)
	}
	return low, high
}

// atLeast returns the RTP that a gain is shown to reach, at z standard errors.
func (j strategyJob) atLeast(s *gainSums, z float64) float64 {
	b := &j.s.Comparison.Bound
	declared, _, _ := j.claims()
	gain, half := s.mean(b.Rounds)
	if half *= z / zBound; b.Sampling != nil { // the declared move may have a prize that did not occur
		half = j.withUnseen(half)
	}
	return declared + gain - half
}

// playable returns the best gain that was found for a player who knows only what is shown.
func (b *bound) playable() (*gainSums, strategy.Moves) {
	if b.Hides {
		return &b.Common, b.CommonMoves
	}
	return &b.Found, b.FoundMoves
}

// gap returns how far the upper estimate of the best play is above the lower one.
func (b *bound) gap() float64 { return max(0, b.Best.Sum-b.Found.Sum) / float64(max(1, b.Rounds)) }

// ceiling is an RTP that no strategy exceeds, with the moves that gain most.
type ceiling struct {
	RTP   float64 // 0 if there is none
	Moves string
}

// ceiling returns the lowest upper bound of all samples so far.
func (j strategyJob) ceiling() ceiling {
	b := &j.s.Comparison.Bound
	if _, high := j.boundRange(); b.Rounds > 0 && (b.Earlier.RTP == 0 || high < b.Earlier.RTP) {
		return ceiling{high, b.FoundMoves.Describe(b.Rounds)}
	}
	return b.Earlier
}

// restartBound discards the evidence, so that a tighter sample can replace it.
func (j strategyJob) restartBound() {
	b := &j.s.Comparison.Bound
	b.Earlier = j.ceiling()
	b.gainEvidence, b.Solutions = gainEvidence{}, nil
}
