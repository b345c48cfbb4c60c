package strategy

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

// maxSweeps limits the iterations over a level whose moves form cycles.
const maxSweeps = 2000

// The ways to play for which a node has a value.
const (
	declaredPlay = iota
	bestPlay
	worstPlay
	chosenPlay // the last option of each node
	plays
)

// Estimate compares the moves that follow a situation of one state, from the last decision
// backwards, for a player who knows the state.
//
// The best moves of a sample do at least as well on that sample as the truly best ones, so on average
// they overstate the best play. On a second sample, the same moves understate it. The means of
// independent estimates therefore enclose the truth, and approach it as Rounds grows.
type Estimate struct {
	Mode       string
	StakeMinor int64
	From       *Situation
	Rounds     float64
	Seed       [32]byte
	MaxSteps   uint64
	Pilot      bool // no second sample is played
}

// Estimated holds gains over the declared strategy, in stakes.
type Estimated struct {
	Steps       uint64
	Best, Worst float64 // on the first sample
	Retried     float64 // the best moves on the second sample
	Moves       Moves   // what makes up Retried
	Hidden      bool    // those moves may depend on something that a later step drew but did not show
	// First holds the gain of each first move if the declared strategy plays on.
	First map[Move]float64
	// Noise is about the standard deviation of the most volatile strategy in one round.
	Noise float64
}

// Play makes the estimate, which depends only on the module and e. It returns proof.ErrTooLarge if
// there are too many states or steps.
func (e Estimate) Play(ctx context.Context, m *gamelogic.Module) (*Estimated, error) {
	p, err := Openings{Mode: e.Mode, StakeMinor: e.StakeMinor, Seed: e.Seed}.newOpener(ctx, m)
	if err != nil {
		return nil, err
	}
	defer p.sim.Close()
	g := &model{Estimate: e, opener: p, seed: p.dealer.random.Uint64()}
	root, err := g.solve(ctx, declaredPlay, bestPlay, worstPlay)
	if err != nil {
		return nil, err
	}
	x := &Estimated{Best: root.gain(bestPlay), Worst: root.gain(worstPlay), First: map[Move]float64{}, Noise: g.noise()}
	for _, o := range root.options[1:] {
		x.First[o.Move] = root.advantage(o)
	}
	if !e.Pilot && x.Best > negligibleStakes {
		g = &model{Estimate: e, opener: p, seed: p.dealer.random.Uint64(), only: g.bestMoves()}
		if root, err = g.solve(ctx, declaredPlay, chosenPlay); err != nil {
			return nil, err
		}
		x.Retried = root.gain(chosenPlay)
		err = g.follow(ctx, x)
	}
	x.Steps = p.sample.Steps
	return x, err
}

func (n *node) gain(play int) float64       { return n.value[play] - n.value[declaredPlay] }
func (n *node) advantage(o *option) float64 { return o.worth(declaredPlay) - n.value[declaredPlay] }

func (o *option) worth(play int) float64 {
	sum := o.win
	for _, e := range o.edges {
		sum += e.chance * e.to.value[play]
	}
	return sum
}

// pick returns the node's move in a way to play. A tie goes to the declared move.
func (n *node) pick(play int) *option {
	switch play {
	case declaredPlay:
		return n.options[0]
	case chosenPlay:
		return n.options[len(n.options)-1]
	}
	picked, value := n.options[0], n.options[0].worth(play)
	for _, o := range n.options[1:] {
		if v := o.worth(play); play == bestPlay && v > value+negligibleStakes || play == worstPlay && v < value-negligibleStakes {
			picked, value = o, v
		}
	}
	return picked
}

// solve builds the model, values its nodes and returns the first one.
func (g *model) solve(ctx context.Context, wanted ...int) (*node, error) {
	if err := g.build(ctx); err != nil {
		return nil, err
	}
	for _, nodes := range slices.Backward(g.levels) {
		for _, play := range wanted {
			for sweeps := 0; g.sweep(nodes, play) > 2*negligibleStakes; sweeps++ {
				if sweeps == maxSweeps || ctx.Err() != nil {
					return nil, cmp.Or(ctx.Err(), proof.ErrTooLarge)
				}
			}
		}
	}
	return g.levels[0][0], nil
}

// sweep updates the values of a level, and returns the largest change.
func (g *model) sweep(nodes []*node, play int) (change float64) {
	for _, n := range slices.Backward(nodes) {
		value := 0.0
		if len(n.options) > 0 {
			value = n.pick(play).worth(play)
		} else if play == bestPlay {
			value = g.maxWinX()
		}
		change, n.value[play] = max(change, math.Abs(value-n.value[play])), value
	}
	return change
}

func (g *model) bestMoves() map[nodeKey]Move {
	moves := map[nodeKey]Move{}
	for key, n := range g.index {
		if len(n.options) > 1 {
			moves[key] = n.pick(bestPlay).Move
		}
	}
	return moves
}

func (g *model) noise() float64 {
	total := 0.0
	for _, n := range slices.Concat(g.levels...) {
		most := 0.0
		for _, o := range n.sampled() {
			square := o.square
			for _, e := range o.edges {
				square += e.chance * e.to.value[bestPlay] * e.to.value[bestPlay]
			}
			most = max(most, square)
		}
		if n.share > 0 {
			total += most * n.reach * n.reach / n.share
		}
	}
	return math.Sqrt(total)
}

// follow walks along the chosen moves. It credits each with its own gain, and looks for hidden draws.
func (g *model) follow(ctx context.Context, x *Estimated) (err error) {
	arrivals, visits := map[*node]float64{g.levels[0][0]: 1}, map[*node]float64{}
	for _, nodes := range g.levels {
		for sweeps, moved := 0, true; moved && sweeps < maxSweeps; sweeps++ {
			moved = false
			for _, n := range nodes {
				if times := arrivals[n]; times > visits[n]/1000 && len(n.options) > 0 {
					moved, arrivals[n], visits[n] = true, 0, visits[n]+times
					for _, e := range n.pick(chosenPlay).edges {
						arrivals[e.to] += times * e.chance
					}
				}
			}
		}
	}
	for _, n := range slices.Concat(g.levels...) {
		if visits[n] == 0 {
			continue
		}
		o := n.pick(chosenPlay)
		if len(n.options) > 1 {
			x.Moves = append(x.Moves, credit(g.manifest, o.Move, n.key.state, n.shown, visits[n]*n.advantage(o)))
		}
		for _, e := range o.edges {
			if !x.Hidden && math.Abs(e.to.gain(chosenPlay)) > negligibleStakes {
				if x.Hidden, err = g.hides(ctx, n, o, e); err != nil {
					return err
				}
			}
		}
	}
	x.Moves = Moves{}.Plus(x.Moves, 1)
	return nil
}

// hides reports whether a player may be unable to tell that a move has followed the edge.
func (g *model) hides(ctx context.Context, n *node, o *option, e edge) (bool, error) {
	if !o.sampled {
		return o.hides, nil
	}
	g.wind(n, o, e.example)
	g.start, g.tape.records = g.step(n, o.Move), true
	if _, err := g.rollout(ctx, g.start); err != nil {
		return false, err
	}
	g.dealer.stack(g.tape.log)
	if decision, err := g.play(nil); !decision {
		return true, err
	}
	err := g.findUnshown()
	return g.sample.Hides(nil), err
}
