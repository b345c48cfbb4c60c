package proof

import (
	"cmp"
	"math/big"
	"math/bits"
	"slices"

	"github.com/edgereel/edgereel/gamelogic/breakdown"
)

// maxParts limits the features, and the pairs of symbol and count, that a breakdown tells apart.
const maxParts = 2000

// partTally holds the totals behind a breakdown, in the form stored in a checkpoint.
type partTally struct {
	Rounds   uint64    `json:"rounds"`
	Paid     partTotal `json:"paid"`
	Features partMap   `json:"features"`
	Symbols  symbolMap `json:"symbols"`
}

type partTotal struct {
	Won  sum `json:"won"`
	Hits sum `json:"hits"`
}

// Only invented amounts can overflow 128 bits, and no verdict depends on a breakdown.
func (p *partTotal) add(x partTotal) {
	p.Won.add(x.Won.hi, x.Won.lo)
	p.Hits.add(x.Hits.hi, x.Hits.lo)
}

func weighted(amount, weight uint64) partTotal {
	hi, lo := bits.Mul64(amount, weight)
	return partTotal{sum{hi, lo}, sum{0, weight}}
}

// partMap forgets all parts once it has more than maxParts, so that its content does not depend on their order.
type partMap struct {
	Parts   map[string]*partTotal `json:"parts,omitempty"`
	TooMany bool                  `json:"too_many,omitempty"`
}

func (m *partMap) add(key []byte, x partTotal) {
	switch p := m.Parts[string(key)]; {
	case p != nil:
		p.add(x)
	case m.TooMany || len(m.Parts) >= maxParts:
		*m = partMap{TooMany: true}
	case m.Parts == nil:
		m.Parts = map[string]*partTotal{string(key): new(x)}
	default:
		m.Parts[string(key)] = new(x)
	}
}

func (m *partMap) merge(x *partMap) {
	if x.TooMany {
		*m = partMap{TooMany: true}
	}
	for key, p := range x.Parts {
		if p != nil { // a damaged checkpoint may have null
			m.add([]byte(key), *p)
		}
	}
}

func (t *partTally) list(feature []byte, win *listedWin, weight uint64) {
	if win.amount > 0 && len(win.symbol) > 0 {
		var buffer [maxKeyBytes]byte
		t.Symbols.add(win.appendKey(buffer[:0], feature), weighted(win.amount, weight))
	}
}

func (t *partTally) pay(feature []byte, amount, weight uint64) {
	if amount > 0 {
		t.Paid.add(weighted(amount, weight))
		t.Features.add(feature, weighted(amount, weight))
	}
}

// plus adds x to t and returns t. Either may be nil.
func (t *partTally) plus(x *partTally) *partTally {
	if x == nil {
		return t
	}
	if t == nil {
		t = &partTally{}
	}
	t.Rounds += x.Rounds
	t.Paid.add(x.Paid)
	t.Features.merge(&x.Features)
	t.Symbols.merge(&x.Symbols)
	return t
}

// partSums adds tallies of different weights. It uses integers, so the order does not matter.
type partSums struct {
	paid                            partSum
	features, symbols               map[string]*partSum
	tooManyFeatures, tooManySymbols bool
}

type partSum struct{ won, hits big.Int }

func (s *partSum) add(p *partTotal, weight *big.Int) {
	won, hits := p.Won.int(), p.Hits.int()
	s.won.Add(&s.won, won.Mul(won, weight))
	s.hits.Add(&s.hits, hits.Mul(hits, weight))
}

func newPartSums() *partSums {
	return &partSums{features: map[string]*partSum{}, symbols: map[string]*partSum{}}
}

func (s *partSums) add(t *partTally, weight *big.Int) {
	addAll := func(to map[string]*partSum, from *partMap) {
		for key, p := range from.Parts {
			if to[key] == nil {
				to[key] = &partSum{}
			}
			to[key].add(p, weight)
		}
	}
	s.paid.add(&t.Paid, weight)
	if !s.tooManyFeatures {
		addAll(s.features, &t.Features)
		s.tooManyFeatures = t.Features.TooMany || len(s.features) > maxParts
	}
	if s.tooManySymbols = s.tooManySymbols || t.Symbols.TooMany; !s.tooManySymbols {
		addAll(s.symbols, &t.Symbols.partMap)
	}
}

// breakdown divides the sums by their number of rounds. cost is that of a round, in the sums' units.
func (s *partSums) breakdown(rounds *big.Int, cost *big.Rat) *breakdown.Parts {
	staked := new(big.Int).Mul(rounds, cost.Num())
	rtp := func(won *big.Int) float64 { return ratio(new(big.Int).Mul(won, cost.Denom()), staked) }
	if s.tooManyFeatures {
		s.features = map[string]*partSum{"all": &s.paid}
	}
	b := &breakdown.Parts{RTP: rtp(&s.paid.won), Features: []breakdown.Feature{}, Symbols: []breakdown.Symbol{}}
	for name, p := range s.features {
		b.Features = append(b.Features, breakdown.Feature{Feature: name, RTP: rtp(&p.won), Hits: ratio(&p.hits, rounds)})
	}
	slices.SortFunc(b.Features, func(x, y breakdown.Feature) int {
		return cmp.Or(cmp.Compare(y.RTP, x.RTP), cmp.Compare(x.Feature, y.Feature))
	})
	s.fillSymbols(b, rounds, rtp)
	return b
}

// costInUnits converts the cost of a round to the units of the reader's tallies.
func (r *winReader) costInUnits(costMinor, stakeMinor int64) *big.Rat {
	return times(big.NewRat(costMinor, stakeMinor), int64(r.unit))
}

// breakdown returns the breakdown of a tally whose weights add up to t.Rounds, or nil if it is empty.
func (t *partTally) breakdown(cost *big.Rat) *breakdown.Parts {
	if t == nil || t.Rounds == 0 {
		return nil
	}
	s := newPartSums()
	s.add(t, big.NewInt(1))
	b := s.breakdown(new(big.Int).SetUint64(t.Rounds), cost)
	b.Rounds = t.Rounds
	return b
}

// breakdown returns the breakdown of some of the run's rounds.
func (r *run) breakdown(t *partTally) *breakdown.Parts {
	return t.breakdown(newWinReader(r.g, r.cfg.StakeMinor).costInUnits(r.costMinor, r.cfg.StakeMinor))
}
