package tune

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// MaxWeights is the most weights of a game that may change.
const MaxWeights = 256

// table is one of the game's tunable tables. A variant's shares have the probabilities of its
// entries from index from up to index to.
type table struct {
	name     string
	source   []float64 // the weights in the source code
	from, to int
}

type tables []table

// learn adds the tables that the sampler has met.
func (ts *tables) learn(unknown string) (err error) {
	for text := range strings.SplitSeq(unknown, ";") {
		fields := strings.Fields(text)
		if len(fields) < 3 {
			continue
		}
		numbers := make([]float64, len(fields)-1)
		for i := range numbers {
			if numbers[i], err = strconv.ParseFloat(fields[i+1], 64); err != nil {
				return fmt.Errorf("read the sampler's table: %w", err)
			}
		}
		t := table{name: fields[0], source: numbers[1:], from: ts.size(), to: ts.size() + int(numbers[0])}
		if at := slices.IndexFunc(*ts, func(x table) bool { return x.name == t.name }); at >= 0 {
			if known := (*ts)[at]; known.to-known.from != t.to-t.from || !slices.Equal(known.source, t.source) {
				return fmt.Errorf("two tables have the name %s: give each Tunable its own", t.name)
			}
			continue
		}
		if t.to > MaxWeights {
			return fmt.Errorf("more than %d weights may change: fix some with only_first, or use fewer tunable tables", MaxWeights)
		}
		*ts = append(*ts, t)
	}
	return nil
}

// source returns the shares of the weights in the source code.
func (ts tables) source() (shares []float64) {
	for _, t := range ts {
		for _, weight := range t.source[:t.to-t.from] {
			shares = append(shares, weight/sum(t.source))
		}
	}
	return shares
}

// even returns shares halfway between the source's and equal ones. Each is large enough to show its slope.
func (ts tables) even() []float64 {
	shares := ts.source()
	for _, t := range ts {
		own := shares[t.from:t.to]
		equal := sum(own) / float64(len(slices.DeleteFunc(slices.Clone(own), func(x float64) bool { return x == 0 })))
		for k, share := range own {
			if share > 0 {
				own[k] = (share + equal) / 2
			}
		}
	}
	return shares
}

func (ts tables) size() int {
	if len(ts) == 0 {
		return 0
	}
	return ts[len(ts)-1].to
}

func (ts tables) names() string {
	var text strings.Builder
	for _, t := range ts {
		text.WriteString(strings.Repeat(t.name+" ", t.to-t.from))
	}
	return text.String()
}

// floors returns the least that each share may become. An entry must stay common enough to be measured.
func (ts tables) floors() []float64 {
	var floors []float64
	for _, t := range ts {
		changing := t.source[:t.to-t.from]
		for _, weight := range changing {
			floors = append(floors, min(weight/100, sum(changing)/1000)/sum(t.source))
		}
	}
	return floors
}

// whole rounds shares to weights, and returns the shares that those have. It multiplies a table's
// weights by a power of ten, so that rounding hardly changes any.
func (ts tables) whole(shares []float64) (weights map[string][]uint32, rounded []float64) {
	weights = map[string][]uint32{}
	for _, t := range ts {
		n, scale := t.to-t.from, 1.0
		least := 1.0
		for _, share := range shares[t.from:t.to] {
			if share > 0 {
				least = min(least, share)
			}
		}
		for scale*sum(t.source) < max(1e6, 1e4/least) && 10*scale*sum(t.source) <= math.MaxUint32 {
			scale *= 10
		}
		total, scaled := scale*sum(t.source), make([]float64, len(t.source))
		for i, weight := range t.source {
			if scaled[i] = scale * weight; i < n {
				scaled[i] = math.Ceil(total*shares[t.from+i] - 0.5)
			}
		}
		scaled[slices.Index(scaled[:n], slices.Max(scaled[:n]))] += total - sum(scaled)
		for i, weight := range scaled {
			if weights[t.name] = append(weights[t.name], uint32(weight)); i < n {
				rounded = append(rounded, weight/total)
			}
		}
	}
	return weights, rounded
}

func sum(list []float64) (total float64) {
	for _, x := range list {
		total += x
	}
	return total
}

func dot(a, b []float64) (total float64) {
	for i, x := range a {
		total += x * b[i]
	}
	return total
}
