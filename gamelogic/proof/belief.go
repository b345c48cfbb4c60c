package proof

import (
	"context"
	"encoding/binary"
	"maps"
	"math/big"
	"slices"
)

// Beliefs past these limits are not expanded, so the result is a pair of bounds.
const (
	maxBeliefs = 100_000
	// maxBeliefWork limits the transitions that are followed, over all beliefs.
	maxBeliefWork = 1_000_000
	// maxBeliefBits limits the length of a probability. A repeatable hint refines a belief
	// without end.
	maxBeliefBits = 128
)

// belief is what a player can infer from the visible history of a round: the probability of
// each position. Histories with the same belief share one move.
type belief map[int]*big.Rat

func (b belief) add(at int, weight *big.Rat) {
	if b[at] == nil {
		b[at] = new(big.Rat).Set(weight)
		return
	}
	b[at].Add(b[at], weight)
}

// mean returns the expectation of a value that is given by position.
func (b belief) mean(value []*big.Rat) *big.Rat {
	var total products
	for at, weight := range b {
		total.add(weight, value[at])
	}
	return total.sum()
}

func (b belief) tooFine() bool {
	for _, weight := range b {
		if weight.Denom().BitLen() > maxBeliefBits {
			return true
		}
	}
	return false
}

// beliefGraph is the game as a player sees it. Its positions are beliefs, and its values are
// gains over the declared strategy. The first action of every belief leaves the rest of the
// round to the declared strategy.
type beliefGraph struct {
	graph
	game     *graph
	declared []*big.Rat // value of each position of the game
	gains    map[*action]*big.Rat
	beliefs  []belief // parallel to graph.positions
	index    map[string]int
	gap      FuelGap // the widest within the beliefs that were expanded
	untimed  bool    // some of them have a move whose work varies too much to rule out a gap
}

// beliefOf scales b to a sum of 1, and returns its index and its former sum.
func (g *beliefGraph) beliefOf(b belief) (int, *big.Rat) {
	var sum products
	one := big.NewRat(1, 1)
	for _, weight := range b {
		sum.add(weight, one)
	}
	total := sum.sum()
	var key []byte
	for _, at := range slices.Sorted(maps.Keys(b)) {
		key = append(binary.AppendUvarint(key, uint64(at)), b[at].Quo(b[at], total).RatString()+";"...)
	}
	at, known := g.index[string(key)]
	if !known {
		at = len(g.beliefs)
		g.index[string(key)], g.beliefs = at, append(g.beliefs, b)
		g.positions = append(g.positions, &position{actions: []*action{{edges: []edge{{closed, 0, big.NewRat(1, 1)}}}}})
	}
	return at, total
}

// expand adds the moves of all beliefs, one step of the round at a time. It takes a step
// whole or not at all, so that the result does not depend on the order of the positions.
func (g *beliefGraph) expand(ctx context.Context) error {
	for at, work := 0, 0; at < len(g.beliefs) && len(g.beliefs) <= maxBeliefs; {
		end := len(g.beliefs)
		for _, b := range g.beliefs[at:end] {
			for member := range b {
				for _, a := range g.game.positions[member].actions {
					work += 1 + len(a.seen)
				}
			}
		}
		if work > maxBeliefWork {
			break
		}
		for ; at < end && ctx.Err() == nil; at++ {
			if !g.beliefs[at].tooFine() {
				g.addMoves(at)
				g.compareTimes(g.beliefs[at])
			}
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	return nil
}

func (g *beliefGraph) addMoves(at int) {
	moves := map[string]map[int]*action{} // by name, and then by the positions that accept the move
	for member := range g.beliefs[at] {
		for _, a := range g.game.positions[member].actions {
			name := a.String()
			if moves[name] == nil {
				moves[name] = map[int]*action{}
			}
			moves[name][member] = a
		}
	}
	for _, name := range slices.Sorted(maps.Keys(moves)) {
		move := g.move(g.beliefs[at], moves[name])
		g.positions[at].actions = append(g.positions[at].actions, move)
	}
}

// move combines one action of all positions that a player cannot tell apart.
func (g *beliefGraph) move(b belief, accepted map[int]*action) *action {
	move, next := &action{reward: new(big.Rat)}, map[sight]belief{}
	reach := func(shown sight, to int, weight *big.Rat) {
		if next[shown] == nil {
			next[shown] = belief{}
		}
		next[shown].add(to, weight)
	}
	for member, weight := range b {
		a := accepted[member]
		if a == nil { // a refusal costs nothing, and the player learns from it
			reach(sight{}, member, weight)
			continue
		}
		if g.gains[a] == nil {
			g.gains[a] = new(big.Rat).Sub(a.worth(g.declared), g.declared[member])
		}
		move.name, move.choice, move.hasChoices = a.name, a.choice, a.hasChoices
		move.reward.Add(move.reward, new(big.Rat).Mul(weight, g.gains[a]))
		for _, e := range a.seen {
			reach(e.sight, e.to, new(big.Rat).Mul(weight, e.weight))
		}
	}
	led, examples, rest := belief{}, map[int]sight{}, big.NewRat(1, 1)
	for shown, after := range next {
		to, weight := g.beliefOf(after)
		if led[to] == nil || shown.compare(examples[to]) < 0 {
			examples[to] = shown
		}
		led.add(to, weight)
	}
	for to, weight := range led {
		move.edges, move.seen = append(move.edges, edge{to, 0, weight}), append(move.seen, seenEdge{sight: examples[to], to: to, weight: weight})
		rest.Sub(rest, weight)
	}
	if rest.Sign() > 0 { // the round closes, or no later move matters
		move.edges = append(move.edges, edge{closed, 0, rest})
	}
	return move
}

// extreme holds the gain of the best or the worst play at each belief. A player reaches the
// first values with the policy, and cannot get beyond the second.
type extreme struct {
	policy         policy
	reached, bound []*big.Rat
}

// solve finds the best (sign 1) or worst (sign -1) play. informed is the value of each position
// to a player who sees the state, which bounds the beliefs that were not expanded.
func (g *beliefGraph) solve(ctx context.Context, informed []*big.Rat, sign int) (x extreme, err error) {
	if x.policy, x.reached, err = g.improve(ctx, make(policy, len(g.positions)), sign); err != nil {
		return x, err
	}
	complete := true
	for at, p := range g.positions {
		if len(p.actions) == 1 {
			complete, p.actions[0].reward = false, new(big.Rat).Sub(g.beliefs[at].mean(informed), g.beliefs[at].mean(g.declared))
		}
	}
	if x.bound = x.reached; !complete {
		_, x.bound, err = g.improve(ctx, x.policy, sign)
	}
	for _, p := range g.positions {
		p.actions[0].reward = nil
	}
	return x, err
}
