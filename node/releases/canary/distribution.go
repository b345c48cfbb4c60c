package canary

import (
	"cmp"
	"fmt"
	"math"
	"math/big"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/wallet"
)

// maxAtoms is the maximum number of points in the distribution that returnTail
// samples.
const maxAtoms = 256

// Law is the probability distribution of a round's total win in one bet mode. It comes
// from the release check's report and is immutable.
type Law struct {
	Mode string
	// Rounds is the number of simulated rounds behind the distribution, or 0 if the
	// distribution is exact.
	Rounds uint64
	// Mean and SD are the mean and standard deviation of the win per unit of cost.
	Mean, SD float64
	// Worst and Best are the mean wins per unit of cost under the worst and the best
	// player strategy. Choice is true if the strategy affects the results, in which
	// case prize frequencies are not tested. If Choice is false, Worst == Best ==
	// Mean.
	Worst, Best float64
	Choice      bool

	// greatest is the maximum win per unit of cost that the game declares. The
	// distribution may lack it if it was simulated, or if another strategy reaches it.
	greatest float64
	// atoms lists the possible wins per unit of cost in ascending order, each with its
	// probability. Nearby values are merged at their mean.
	atoms []atom
	// low and high bound the probability of each win class, which is a bucket of the
	// ledger's histogram of wins. The bounds differ if the report merged wins that may
	// lie on both sides of a bucket boundary.
	low, high [wallet.Classes]float64
}

type atom struct{ x, p float64 }

// Laws parses a release check's report and returns the distribution of each mode.
// Modes without a usable distribution are omitted.
func Laws(report []byte) (map[string]*Law, error) {
	r, err := gate.ParseReport(report)
	if err != nil {
		return nil, fmt.Errorf("read distributions: %w", err)
	}
	laws := map[string]*Law{}
	for i := range r.Modes {
		m := &r.Modes[i]
		if m.Distribution == nil || len(m.Distribution.Points) == 0 {
			continue
		}
		law, err := lawOf(r, m)
		if err != nil {
			return nil, fmt.Errorf("read distributions: %w", err)
		}
		if law != nil {
			laws[m.Mode] = law
		}
	}
	return laws, nil
}

// lawOf returns the distribution of a mode. It returns nil if the results depend on
// player choices and the report does not bound their effect.
func lawOf(r *gate.Report, m *gate.Mode) (*Law, error) {
	law, err := NewLaw(m.Mode, m.Distribution)
	if err != nil {
		return nil, err
	}
	if m.Distribution.Source == sourceSimulated {
		if m.Simulated == nil || m.Simulated.Rounds == 0 || m.CostMinor <= 0 {
			return nil, fmt.Errorf("mode %s: the simulated distribution has no rounds or no cost", m.Mode)
		}
		law.Rounds = m.Simulated.Rounds
	}
	law.greatest = float64(m.Declared.MaxWinX) * float64(m.StakeMinor) / float64(max(m.CostMinor, 1))
	switch {
	case m.Exact != nil && m.Exact.RTPOptimal != "":
		best, ok1 := new(big.Rat).SetString(m.Exact.RTPOptimal)
		worst, ok2 := new(big.Rat).SetString(m.Exact.RTPWorst)
		if !ok1 || !ok2 {
			return nil, fmt.Errorf("mode %s: cannot parse the returns %.40q and %.40q", m.Mode, m.Exact.RTPWorst, m.Exact.RTPOptimal)
		}
		law.Best, _ = best.Float64()
		law.Worst, _ = worst.Float64()
		law.Choice = true
	case passed(r, "strategies", m.Mode):
		for _, s := range m.Strategies() {
			law.Worst, law.Best = min(law.Worst, s.RTPCI999[0]), max(law.Best, s.RTPCI999[1])
		}
		law.Choice = true
	case len(m.Strategies()) > 0, (m.Exact == nil || !m.Exact.Countable) && offersChoice(r.Manifest) && !decidesNothing(r, m.Mode):
		return nil, nil
	}
	return law, nil
}

// decidesNothing reports whether the release check found that players never get a
// choice in this bet mode. That can be true even if the game's manifest declares
// choices.
func decidesNothing(r *gate.Report, mode string) bool { return passed(r, "player-choices", mode) }

func passed(r *gate.Report, check, mode string) bool {
	return slices.ContainsFunc(r.Checks, func(c gate.Result) bool {
		return c.Name == check && c.Mode == mode && c.Verdict == gate.Pass
	})
}

// offersChoice reports whether the manifest allows player choices.
func offersChoice(m *gamelogic.Manifest) bool {
	if m == nil {
		return true
	}
	// The first action only opens a round. The player therefore has a choice only if
	// there are at least two other actions, or if an action has several options.
	return len(m.Actions) > 2 || slices.ContainsFunc(m.Actions, func(a gamelogic.Action) bool { return a.Choices > 1 })
}

// sourceSimulated marks a distribution that was estimated by simulating rounds, and so
// has a sampling error.
const sourceSimulated = "simulated"

// NewLaw returns the Law for an exact distribution of a mode without player choices.
func NewLaw(mode string, d *gate.Distribution) (*Law, error) {
	if d.CostMinor <= 0 {
		return nil, fmt.Errorf("mode %s: a round costs %d", mode, d.CostMinor)
	}
	l := &Law{Mode: mode}
	points := slices.Clone(d.Points)
	slices.SortFunc(points, func(a, b gate.Point) int { return cmp.Compare(a.WinMinor, b.WinMinor) })
	var total float64
	for _, p := range points {
		if p.WinMinor < 0 || p.Probability < 0 || math.IsNaN(p.Probability) {
			return nil, fmt.Errorf("mode %s: win %d with probability %g", mode, p.WinMinor, p.Probability)
		}
		total += p.Probability
	}
	if math.Abs(total-1) > 1e-6 {
		return nil, fmt.Errorf("mode %s: probabilities add up to %g", mode, total)
	}
	for i := range points {
		points[i].Probability /= total
	}
	l.classes(points, d)
	for _, p := range points {
		l.atoms = append(l.atoms, atom{x: float64(p.WinMinor) / float64(d.CostMinor), p: p.Probability})
	}
	l.moments()
	l.Worst, l.Best = l.Mean, l.Mean
	l.atoms = mergeAtoms(l.atoms)
	return l, nil
}

func (l *Law) moments() {
	var square float64
	for _, a := range l.atoms {
		l.Mean += a.p * a.x
		square += a.p * a.x * a.x
	}
	l.SD = math.Sqrt(max(0, square-l.Mean*l.Mean))
}

// classes sets l.low and l.high, the bounds on the probability of each win class
// (histogram bucket). If the report merged nearby wins into one point, a point next to
// a class boundary may belong to either class.
func (l *Law) classes(points []gate.Point, d *gate.Distribution) {
	last := -1
	for i, p := range points {
		class, _ := wallet.ClassOf(p.WinMinor, d.CostMinor)
		l.low[class] += p.Probability
		l.high[class] += p.Probability
		// Losing rounds (class 0) are never merged with other points.
		if d.Merged && last > 0 && class != last {
			before := points[i-1].Probability
			l.low[last] -= before
			l.low[class] -= p.Probability
			l.high[last] += p.Probability
			l.high[class] += before
			for between := last + 1; between < class; between++ {
				l.high[between] += before + p.Probability
			}
		}
		last = class
	}
	for i := range l.low {
		l.low[i], l.high[i] = max(0, l.low[i]), min(1, l.high[i])
	}
}

// mergeAtoms replaces neighbouring points with their weighted mean until at most
// maxAtoms remain. The distribution's mean does not change. Its standard deviation
// shrinks only slightly, because merged wins usually differ by just a few per cent.
func mergeAtoms(atoms []atom) []atom {
	for width := 1.01; len(atoms) > maxAtoms; width = 1 + 2*(width-1) {
		var merged []atom
		start := 0.0
		for _, a := range atoms {
			last := len(merged) - 1
			if last < 0 || merged[last].x == 0 || a.x > start*width {
				merged, start = append(merged, a), a.x
				continue
			}
			m := &merged[last]
			if p := m.p + a.p; p > 0 {
				m.x, m.p = (m.x*m.p+a.x*a.p)/p, p
			}
		}
		atoms = merged
	}
	return atoms
}
