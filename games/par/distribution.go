package par

import (
	"math/big"
	"slices"
	"strconv"
)

// Prize is one win of a whole round, or a range of wins.
type Prize struct {
	// WinX is the win in stakes, or the average win of a range.
	WinX string `json:"win_x"`
	// FromX (exclusive) and ToX (inclusive) are set for a range. Ranges do not
	// overlap.
	FromX string `json:"from_x,omitempty"`
	ToX   string `json:"to_x,omitempty"`
	// Weight is set if the probability is exactly Weight / DistributionTotal.
	Weight string `json:"weight,omitempty"`
	// Probability is set otherwise. It is a decimal with an optional exponent.
	Probability string `json:"probability,omitempty"`
}

// weights is an exact win distribution. The probability of winning u pay units is
// wins[u] / total.
type weights struct {
	total *big.Int
	wins  map[int64]*big.Int
}

func (w *weights) add(units int64, weight *big.Int) {
	if old := w.wins[units]; old != nil {
		old.Add(old, weight)
		return
	}
	w.wins[units] = new(big.Int).Set(weight)
}

// counted builds a distribution from the number of reel stop combinations that pay
// each win.
func counted(wins map[int64]uint64) *weights {
	w := &weights{new(big.Int), map[int64]*big.Int{}}
	for u, n := range wins {
		weight := new(big.Int).SetUint64(n)
		w.total.Add(w.total, weight)
		w.add(u, weight)
	}
	return w
}

func (w *weights) sorted() []int64 {
	units := make([]int64, 0, len(w.wins))
	for u := range w.wins {
		units = append(units, u)
	}
	slices.Sort(units)
	return units
}

// moment returns the expected value of the win, in units, raised to the given power.
func (w *weights) moment(power int) *big.Rat {
	total := new(big.Int)
	for u, n := range w.wins {
		term := new(big.Int).Set(n)
		for range power {
			term.Mul(term, big.NewInt(u))
		}
		total.Add(total, term)
	}
	return new(big.Rat).SetFrac(total, w.total)
}

// figures computes a mode's figures from its exact distribution.
func (w *weights) figures(m Mode, perStake int64) ModeFigures {
	visit := func(f func(units int64, p float64)) {
		for _, u := range w.sorted() {
			p, _ := new(big.Rat).SetFrac(w.wins[u], w.total).Float64()
			f(u, p)
		}
	}
	f := figuresOf(m, perStake, visit)
	cost := big.NewRat(perStake*m.CostX100, 100)
	rtp := w.moment(1)
	f.RTPFraction = rtp.Quo(rtp, cost).String()
	f.RTP = rtp.FloatString(12)
	hit := new(big.Int).Set(w.total)
	if none := w.wins[0]; none != nil {
		hit.Sub(hit, none)
	}
	share := new(big.Rat).SetFrac(hit, w.total)
	f.HitFraction, f.HitFrequency = share.String(), share.FloatString(12)
	f.DistributionTotal = w.total.String()
	for _, u := range w.sorted() {
		f.Distribution = append(f.Distribution, Prize{WinX: inStakes(u, perStake), Weight: w.wins[u].String()})
	}
	return f
}

// inStakes formats a win in pay units as a multiple of the stake. The result is exact,
// because 1/perStake is a finite decimal in every design.
func inStakes(units, perStake int64) string {
	return new(big.Rat).SetFrac64(units, perStake).FloatString(places(perStake))
}

func places(perStake int64) int {
	n := 0
	for ; perStake%10 == 0; perStake /= 10 {
		n++
	}
	for _, p := range []int64{2, 5} {
		k := 0
		for q := perStake; q%p == 0; q /= p {
			k++
		}
		n = max(n, k+n)
	}
	return n
}

// binned condenses a distribution that has thousands of distinct wins:
//
//   - Wins up to 20 times the stake, and the largest win, are listed individually.
//   - Wins up to 200 times the stake are grouped into ranges one stake wide.
//   - Larger wins are grouped into ranges ten stakes wide.
func binned(perStake int64, visit func(func(units int64, p float64))) []Prize {
	p := map[int64]float64{}
	visit(func(units int64, q float64) { p[units] += q })
	units := make([]int64, 0, len(p))
	for u := range p {
		units = append(units, u)
	}
	slices.Sort(units)
	var out []Prize
	for i := 0; i < len(units); {
		width := int64(0)
		switch from := (units[i] - 1) / perStake; {
		case i == len(units)-1 || from < 20:
		case from < 200:
			width = perStake
		default:
			width = 10 * perStake
		}
		if width == 0 {
			out = append(out, Prize{WinX: inStakes(units[i], perStake), Probability: short(p[units[i]])})
			i++
			continue
		}
		from := (units[i] - 1) / width * width
		mass, value := 0.0, 0.0
		for ; i < len(units)-1 && units[i] <= from+width; i++ {
			mass += p[units[i]]
			value += p[units[i]] * float64(units[i])
		}
		out = append(out, Prize{
			WinX: decimal(value/mass/float64(perStake), 9), FromX: inStakes(from, perStake), ToX: inStakes(units[i-1], perStake),
			Probability: short(mass),
		})
	}
	return out
}

// short formats p with twelve significant digits, which hides floating-point error.
func short(p float64) string { return strconv.FormatFloat(p, 'g', 12, 64) }
