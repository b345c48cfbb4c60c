package gate

import (
	"math"
	"math/big"
	"slices"
)

// distribution returns the best available distribution of wins. It prefers the exact
// one. Next is the PAR sheet's, which includes very rare prizes, provided that it
// is not a sample and the simulation agrees with it. The last resort is the simulated
// one.
func (s *modeState) distribution(p *PARMode, costMinor, stakeMinor int64) *Distribution {
	d := &Distribution{CostMinor: costMinor}
	switch {
	case s.exact != nil && s.exact.Wins != nil:
		d.Source = "exact"
		for _, w := range s.exact.Wins {
			point := Point{WinMinor: w.WinMinor, Probability: float(w.Probability)}
			if w.Probability.Denom().BitLen() <= maxPointBits {
				point.Num, point.Den = w.Probability.Num().String(), w.Probability.Denom().String()
			}
			d.Points = append(d.Points, point)
		}
	case p != nil && p.sampleSize() == 0 && s.agrees && s.fromSheet(d, p, stakeMinor):
		return d
	case s.tally != nil:
		d.Source = "simulated"
		for win, n := range s.tally.Wins {
			d.Points = append(d.Points, Point{WinMinor: win, Probability: float64(n) / float64(s.tally.Total.Rounds)})
		}
		slices.SortFunc(d.Points, func(a, b Point) int { return compare(a.WinMinor, b.WinMinor) })
	default:
		return nil
	}
	d.merge()
	return d
}

// fromSheet fills d from the PAR sheet's distribution, representing each range by its
// average. It returns false if the sheet has none.
func (s *modeState) fromSheet(d *Distribution, p *PARMode, stakeMinor int64) bool {
	if len(p.Distribution) == 0 {
		return false
	}
	d.Source = "par"
	for _, one := range cellsOf(p) {
		win := float(new(big.Rat).Mul(one.win, new(big.Rat).SetInt64(stakeMinor)))
		point := Point{WinMinor: int64(math.Round(win)), Probability: float(one.probability)}
		d.Merged = d.Merged || !one.single
		if last := len(d.Points) - 1; last >= 0 && d.Points[last].WinMinor == point.WinMinor {
			d.Points[last].Probability += point.Probability
			continue
		}
		d.Points = append(d.Points, point)
	}
	d.merge()
	return true
}

func compare(a, b int64) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}

// maxPointBits limits the size of a denominator in the report. Longer fractions would
// add megabytes of useless digits.
const maxPointBits = 256

// merge combines neighbouring points until at most MaxPoints remain. It never merges
// the first point (no win) or the last (the largest win).
func (d *Distribution) merge() {
	for len(d.Points) > MaxPoints {
		d.Merged = true
		last := len(d.Points) - 1
		list := []Point{d.Points[0]}
		for i := 1; i < last; i += 2 {
			a := d.Points[i]
			if i+1 < last {
				b := d.Points[i+1]
				p := a.Probability + b.Probability
				a = Point{WinMinor: int64(math.Round((float64(a.WinMinor)*a.Probability + float64(b.WinMinor)*b.Probability) / p)), Probability: p}
			}
			a.Num, a.Den = "", ""
			list = append(list, a)
		}
		d.Points = append(list, d.Points[last])
	}
}
