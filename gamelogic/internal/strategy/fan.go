package strategy

import (
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
)

const (
	// fanSamples is the number of times that a decision is played. It is divisible by 2,
	// 3, 4 and 6, so that the usual gambles come out exactly.
	fanSamples = 12
	// stratifiedDraws is how many of a step's first draws are spread evenly over the samples.
	stratifiedDraws = 4
	// maxFans bounds the memory of a batch.
	maxFans = 1024
)

// fan holds sampled outcomes of one move. The outcomes that close the round are
// averaged, and play continues with one of the others, weighted by their share.
//
// This is what makes "always gamble" measurable. Played plainly, it wins the top prize
// once in thousands of tries and nothing otherwise. Here every try climbs the whole
// ladder, with a weight that shrinks as fast as the prize grows.
type fan struct {
	samples     float64
	closedMinor float64    // sum of the round's win over the samples that close it
	open        []position // in random order
	uses        int
}

// fanKey includes the depth, because a round that used one fan twice would be biased.
type fanKey struct {
	state    string
	wonMinor int64
	move     Move
	depth    int
}

// next returns the position from which play continues.
func (f *fan) next() position {
	f.uses++
	if len(f.open) == 0 {
		return position{}
	}
	return f.open[f.uses%len(f.open)]
}

// fanOf returns the outcomes of a move. A fan serves fanSamples rounds, so a position
// that occurs often costs one step per visit.
func (p *player) fanOf(at position, move Move, depth int) (*fan, error) {
	key := fanKey{string(at.state), at.wonMinor, move, depth}
	if f := p.fans[key]; f != nil && f.uses < fanSamples {
		return f, nil
	}
	at.state = slices.Clone(at.state)
	var f *fan
	err := p.accepted(at, move, func(move Move) (err error) {
		f, err = p.sample(at, move)
		return err
	})
	if len(p.fans) == maxFans {
		clear(p.fans)
	}
	p.fans[key] = f
	return f, err
}

// accepted plays the move, or the next choice that the module accepts. If it accepts
// none, the declared strategy decides.
func (p *player) accepted(at position, move Move, play func(Move) error) error {
	n := choices(p.manifest, move.Action)
	for i := range n {
		if err := play(Move{move.Action, (move.Choice + i) % n}); n == 1 || !errors.Is(err, gamelogic.ErrBadInput) {
			return err
		}
	}
	move, err := p.advise(at)
	if err != nil {
		return err
	}
	return play(move)
}

func (p *player) sample(at position, move Move) (*fan, error) {
	f := &fan{}
	for _, words := range p.latinHypercube() {
		p.Draws.Lead(words[:])
		next, err := p.play(at, move)
		// Skip the words that the step left unused, so that later steps are independent.
		p.Draws.Words(words[:])
		if err != nil {
			return nil, err
		}
		f.samples++
		if next.offered == nil {
			f.closedMinor += float64(next.wonMinor)
		} else {
			next.state = slices.Clone(next.state)
			f.open = append(f.open, next)
		}
		if p.out.DrawCount == 0 {
			break // the move has only one outcome
		}
	}
	return f, nil
}

// random returns a generator that is seeded from the batch's draws.
func (p *player) random() *rand.Rand {
	var seed [4]uint32
	p.Draws.Words(seed[:])
	return rand.New(rand.NewPCG(uint64(seed[0])<<32|uint64(seed[1]), uint64(seed[2])<<32|uint64(seed[3]))) //nolint:gosec // it never affects a payout
}

// latinHypercube returns the first random words of each sample. Each word is uniform,
// and over the samples it falls once into each of fanSamples equal ranges.
func (p *player) latinHypercube() (words [fanSamples][stratifiedDraws]uint32) {
	random := p.random()
	for draw := range stratifiedDraws {
		for i := range fanSamples {
			k := random.IntN(i + 1)
			words[i][draw] = words[k][draw]
			words[k][draw] = uint32((uint64(i)<<32 | uint64(random.Uint32())) / fanSamples)
		}
	}
	return words
}
