package proof

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/bits"

	"github.com/edgereel/edgereel/gamelogic/table"
)

// block holds the totals of a block of rounds, in the form stored in a checkpoint.
type block struct {
	Rounds   uint64     `json:"rounds"`
	Won      sum        `json:"won_minor"`
	Squares  sum        `json:"won_squared"`
	Hits     uint64     `json:"hits"`     // rounds that pay
	Features uint64     `json:"features"` // rounds of more than one step, apart from a table's collect
	Most     int64      `json:"most_minor"`
	AtMost   uint64     `json:"rounds_at_most"` // rounds that pay Most; 0 in a checkpoint of v0.8.0 or older
	Fuel     int64      `json:"fuel_max"`       // most fuel used by one step
	Digest   string     `json:"digest"`         // SHA-256, hexadecimal
	Nets     *nets      `json:"nets,omitempty"`
	Parts    *partTally `json:"parts,omitempty"`

	hidden error // first replay mismatch; if set, the block is not checkpointed
}

// sum is an unsigned 128-bit total. It can hold the sum of the squares of 2⁴⁸ wins
// that are each below 2⁴⁰.
type sum struct{ hi, lo uint64 }

func (s *sum) add(hi, lo uint64) (ok bool) {
	var c uint64
	s.lo, c = bits.Add64(s.lo, lo, 0)
	s.hi, c = bits.Add64(s.hi, hi, c)
	return c == 0
}

func (s sum) int() *big.Int {
	v := new(big.Int).SetUint64(s.hi)
	return v.Add(v.Lsh(v, 64), new(big.Int).SetUint64(s.lo))
}

var errSum = errors.New("proof: the wins are too large to be summed: use a smaller stake")

// MarshalText writes the total in decimal.
func (s sum) MarshalText() ([]byte, error) { return []byte(s.int().String()), nil }

// UnmarshalText reads what MarshalText wrote.
func (s *sum) UnmarshalText(text []byte) error {
	v, ok := new(big.Int).SetString(string(text), 10)
	if !ok || v.Sign() < 0 || v.BitLen() > 128 {
		return fmt.Errorf("%w: total %q", ErrCheckpoint, text)
	}
	s.lo = new(big.Int).And(v, new(big.Int).SetUint64(math.MaxUint64)).Uint64()
	s.hi = new(big.Int).Rsh(v, 64).Uint64()
	return nil
}

// block plays one block of rounds. Each block has its own random stream, so the result
// does not depend on which worker plays it, or when.
func (r *run) block(ctx context.Context, sim player, index int) (*block, error) {
	b := &block{}
	if r.cfg.Strata {
		b.Nets = &nets{}
	}
	h := sha256.New()
	buffer := make([]byte, 0, 12*1024)
	s := r.newBlockRunner(sim, index)
	s.restake = newRestake(r, index)
	if r.cfg.Breakdown {
		b.Parts = &partTally{Rounds: r.size(index)}
		s.reader, s.parts = newWinReader(r.g, r.cfg.StakeMinor), b.Parts
	}
	if index == 0 {
		var err error
		if s.leakChecker, err = newLeakChecker(ctx, r.g); err != nil {
			return nil, err
		}
		defer s.leakChecker.close()
	}
	imported, isTable := r.g.(*table.Game)
	holdsWins := isTable && imported.HoldsWins()
	n := r.size(index)
	var seen []Round // collected only for cfg.Observe
	if r.cfg.Observe != nil {
		seen = make([]Round, 0, n)
	}
	for b.Rounds < n {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if b.Rounds >= leakCheckRounds {
			s.leakChecker.close()
			s.leakChecker = nil
		}
		s.done = b.Rounds
		rounds, err := s.rounds(min(n-b.Rounds, batchRounds))
		if err != nil {
			failed := b.Rounds + uint64(len(rounds))
			return nil, fmt.Errorf("round %d: %w", failed, r.withRound(ctx, index, failed, err))
		}
		b.Fuel = max(b.Fuel, s.fuel)
		if seen != nil {
			seen = append(seen, rounds...)
		}
		for i := range rounds {
			played := &rounds[i]
			if err := b.observe(played, holdsWins); err != nil {
				return nil, err
			}
			buffer = binary.LittleEndian.AppendUint64(buffer, uint64(played.WinMinor))
			buffer = binary.LittleEndian.AppendUint32(buffer, played.Steps)
			if len(buffer) == cap(buffer) {
				h.Write(buffer)
				buffer = buffer[:0]
			}
		}
	}
	b.hidden = s.hidden
	h.Write(buffer)
	b.Digest = hex.EncodeToString(h.Sum(nil))
	if seen != nil {
		r.cfg.Observe(uint64(index), seen)
	}
	return b, nil
}

// size returns the number of rounds of a block; only the last may be short.
func (r *run) size(index int) uint64 {
	return min(BlockRounds, r.cfg.Rounds-uint64(index)*BlockRounds)
}

func (b *block) observe(played *Round, holdsWins bool) error {
	b.Rounds++
	if b.Nets != nil {
		if err := b.Nets.observe(uint64(played.WinMinor)); err != nil {
			return err
		}
	}
	if won := uint64(played.WinMinor); won > 0 {
		hi, lo := bits.Mul64(won, won)
		if !b.Won.add(0, won) || !b.Squares.add(hi, lo) {
			return errSum
		}
		b.Hits++
		if played.WinMinor > b.Most {
			b.Most, b.AtMost = played.WinMinor, 0
		}
		if played.WinMinor == b.Most {
			b.AtMost++
		}
	}
	onlyCollects := holdsWins && played.WinMinor > 0 && played.Steps == 2
	if played.Steps > 1 && !onlyCollects {
		b.Features++
	}
	return nil
}

func (b *block) add(x *block) error {
	if !b.Won.add(x.Won.hi, x.Won.lo) || !b.Squares.add(x.Squares.hi, x.Squares.lo) {
		return errSum
	}
	if x.Nets != nil {
		if b.Nets == nil {
			b.Nets = &nets{}
		}
		if err := b.Nets.add(x.Nets); err != nil {
			return err
		}
	}
	b.Parts = b.Parts.plus(x.Parts)
	b.Rounds += x.Rounds
	b.Hits += x.Hits
	b.Features += x.Features
	switch {
	case x.Most > b.Most:
		b.AtMost = x.AtMost
	case x.Most < b.Most:
	case b.AtMost == 0 || x.AtMost == 0:
		b.AtMost = 0
	default:
		b.AtMost += x.AtMost
	}
	b.Most, b.Fuel = max(b.Most, x.Most), max(b.Fuel, x.Fuel)
	return nil
}

// quantile99 is the normal quantile for a two-sided 99% confidence interval.
const quantile99 = 2.5758293035489004

// figures computes statistics from the totals, using exact arithmetic until the final
// division.
func (b *block) figures(costMinor int64) SimulateResult {
	n, cost := new(big.Int).SetUint64(b.Rounds), big.NewInt(costMinor)
	total, squares := b.Won.int(), b.Squares.int()
	rtp := ratio(total, new(big.Int).Mul(n, cost))
	// variance = (n·Σw² − (Σw)²) / (n·(n−1)·cost²)
	above := new(big.Int).Mul(n, squares)
	above.Sub(above, new(big.Int).Mul(total, total))
	below := new(big.Int).Mul(n, new(big.Int).Sub(n, big.NewInt(1)))
	below.Mul(below, cost).Mul(below, cost)
	sd := 0.0
	if below.Sign() > 0 {
		sd = math.Sqrt(ratio(above, below))
	}
	even := sd
	if b.Nets != nil {
		even = b.Nets.deviation(b.Rounds, sd, costMinor)
	}
	se := even / math.Sqrt(float64(b.Rounds))
	half := quantile99 * se
	return SimulateResult{
		Rounds: b.Rounds, RTP: rtp, RTPCI99: [2]float64{rtp - half, rtp + half}, SE: se, SD: sd,
		HitFrequency: float64(b.Hits) / float64(b.Rounds), FeatureFrequency: float64(b.Features) / float64(b.Rounds),
		MaxWinX: float64(b.Most) / float64(costMinor), LargestRounds: b.AtMost, FuelMax: b.Fuel,
	}
}

func ratio(a, b *big.Int) float64 {
	v, _ := new(big.Rat).SetFrac(a, b).Float64()
	return v
}
