package par

// odds is a distribution of wins, or a part of one, in double precision.
type odds []chance

type chance struct {
	units       int64
	probability float64
}

// oddsOf converts probabilities that are indexed by the win.
func oddsOf(probabilities []float64) (o odds) {
	for units, p := range probabilities {
		if p > 0 {
			o = append(o, chance{int64(units), p})
		}
	}
	return o
}

// plus returns the odds of the sum of two independent wins, capped at limit.
func (o odds) plus(other odds, limit int64) odds {
	p := make([]float64, limit+1)
	for _, a := range o {
		for _, b := range other {
			// The conversion prevents a fused multiply-add, which rounds differently.
			p[min(a.units+b.units, limit)] += float64(a.probability * b.probability)
		}
	}
	return oddsOf(p)
}

// mean returns the expected win if wins are capped at limit.
func (o odds) mean(limit int64) (units float64) {
	for _, c := range o {
		units += float64(c.probability * float64(min(c.units, limit)))
	}
	return units
}

func (o odds) visit(f func(units int64, p float64)) {
	for _, c := range o {
		f(c.units, c.probability)
	}
}
