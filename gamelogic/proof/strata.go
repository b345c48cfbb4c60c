package proof

import (
	"math"
	"math/big"
	"math/bits"

	"github.com/edgereel/edgereel/gamelogic"
)

// ledDraws is how many draws at the start of each round come from the evenly spread
// Sobol sequence instead of the random stream.
const ledDraws = 8

// directions holds Joe and Kuo's Sobol parameters for each dimension after the first:
// the polynomial's degree, its inner coefficients and the initial direction numbers.
var directions = [ledDraws - 1]struct {
	degree, inner uint32
	first         []uint32
}{
	{1, 0, []uint32{1}},
	{2, 1, []uint32{1, 3}},
	{3, 1, []uint32{1, 3, 1}},
	{3, 2, []uint32{1, 1, 1}},
	{4, 1, []uint32{1, 1, 3, 3}},
	{4, 4, []uint32{1, 3, 5, 13}},
	{5, 2, []uint32{1, 1, 5, 5, 17}},
}

// steps holds the Sobol direction vectors. steps[k] is XORed into the current point if
// k is the lowest set bit of the next point's index.
var steps = func() (steps [32][ledDraws]uint32) {
	for k := range steps {
		steps[k][0] = 1 << (31 - k)
	}
	for d, p := range directions {
		for k := range uint32(32) {
			if k < p.degree {
				steps[k][d+1] = p.first[k] << (31 - k)
				continue
			}
			v := steps[k-p.degree][d+1]
			v ^= v >> p.degree
			for i := uint32(1); i < p.degree; i++ {
				if p.inner>>(p.degree-1-i)&1 == 1 {
					v ^= steps[k-i][d+1]
				}
			}
			steps[k][d+1] = v
		}
	}
	return steps
}()

// netRounds is the number of rounds in a net: a batch of rounds whose first draws are
// spread evenly over their possible values.
const netRounds = 1 << 12

// spread supplies the first draws of each round from a scrambled Sobol sequence. Each
// batch of netRounds rounds covers the possible values evenly, while the draws of any
// single round remain uniformly random.
type spread struct {
	point, turn [ledDraws]uint32
	number      uint32
}

func (s *spread) next(stream *gamelogic.Stream) {
	if s.number%netRounds == 0 {
		*s = spread{}
		stream.Words(s.turn[:])
	}
	var words [ledDraws]uint32
	for i, x := range s.point {
		words[i] = scramble(x, s.turn[i])
	}
	stream.Lead(words[:])
	s.number++
	at := bits.TrailingZeros32(s.number)
	for i := range s.point {
		s.point[i] ^= steps[at][i]
	}
}

// scramble randomizes x while keeping a set of points evenly distributed. Each bit is
// flipped depending on the higher bits (Owen scrambling with the Laine-Karras hash).
func scramble(x, seed uint32) uint32 {
	x = bits.Reverse32(x) + seed
	x ^= x * 0x6c50b47c
	x ^= x * 0xb82f1e52
	x ^= x * 0xc7afe638
	x ^= x * 0x8d22f6e6
	return bits.Reverse32(x)
}

// nets accumulates the total win of each complete batch of netRounds rounds. The
// variance of those totals determines the precision of the RTP estimate.
type nets struct {
	Count   uint64 `json:"count"`
	Won     sum    `json:"won_minor"`
	Squares sum    `json:"won_squared"`

	rounds, won uint64 // totals of the current net
}

func (s *nets) observe(won uint64) error {
	if s.won+won < won {
		return errSum
	}
	s.rounds, s.won = s.rounds+1, s.won+won
	if s.rounds < netRounds {
		return nil
	}
	hi, lo := bits.Mul64(s.won, s.won)
	if !s.Won.add(0, s.won) || !s.Squares.add(hi, lo) {
		return errSum
	}
	s.Count, s.rounds, s.won = s.Count+1, 0, 0
	return nil
}

func (s *nets) add(x *nets) error {
	if !s.Won.add(x.Won.hi, x.Won.lo) || !s.Squares.add(x.Squares.hi, x.Squares.lo) {
		return errSum
	}
	s.Count += x.Count
	return nil
}

// fewNets is the minimum number of batches needed to estimate the variance between
// batches.
const fewNets = 64

// deviation returns the standard deviation, per unit of cost, to use for the RTP's
// standard error. Evenly spread draws estimate the RTP more precisely than independent
// draws, so the result can be below sd, the ordinary standard deviation. It is never
// above sd. Rounds in an incomplete batch count as independent.
func (s *nets) deviation(rounds uint64, sd float64, costMinor int64) float64 {
	if s.Count < fewNets {
		return sd
	}
	n := new(big.Int).SetUint64(s.Count)
	total := s.Won.int()
	above := new(big.Int).Mul(n, s.Squares.int())
	above.Sub(above, total.Mul(total, total))
	below := new(big.Int).Mul(n, new(big.Int).SetUint64(s.Count-1))
	cost := big.NewInt(costMinor)
	below.Mul(below, cost).Mul(below, cost).Mul(below, big.NewInt(netRounds))
	// Inflate the variance, because an estimate from few batches may be too low.
	doubt := 1 + 2*math.Sqrt(2/float64(s.Count-1))
	even := min(sd*sd, doubt*ratio(above, below))
	whole := float64(s.Count*netRounds) / float64(rounds)
	return math.Sqrt(whole*even + (1-whole)*sd*sd)
}
