package proof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
)

// Playable describes the strategies that use only what a player is shown: presentations, wins,
// offered actions and refused choices.
type Playable struct {
	// Optimal and Worst are RTPs that such strategies reach. They equal ExactResult.RTPOptimal
	// and RTPWorst unless there are too many visible histories to solve them all.
	Optimal, Worst *big.Rat
	// InformedOptimal and InformedWorst are the RTPs of a player who could read the state.
	InformedOptimal, InformedWorst *big.Rat
	// Strategy gives examples of the moves that reach Optimal. It is empty if the declared
	// strategy does.
	Strategy string
	// FuelGap is the widest measurable one before a decision that matters, or zero. It covers all
	// visible histories if AllTimed is set.
	FuelGap  FuelGap
	AllTimed bool
}

// Solved reports whether RTPOptimal and RTPWorst are exact instead of bounds.
func (r *ExactResult) Solved() bool {
	return r.Playable == nil || r.Playable.Optimal.Cmp(r.RTPOptimal) == 0 && r.Playable.Worst.Cmp(r.RTPWorst) == 0
}

// solution holds the best and the worst play from some initial beliefs.
type solution struct {
	*beliefGraph
	roots                       []int
	informedBest, informedWorst []*big.Rat // by position of the game
	best, worst                 extreme
}

// play solves the enumerated game for a player who starts with each of the given beliefs.
// value holds the values of the declared strategy.
func (w *walk) play(ctx context.Context, value []*big.Rat, roots []belief) (s solution, err error) {
	s.beliefGraph = &beliefGraph{game: &w.graph, declared: value, gains: map[*action]*big.Rat{}, index: map[string]int{}}
	if _, s.informedBest, err = w.improve(ctx, w.declaredPolicy(), 1); err != nil {
		return s, fmt.Errorf("the optimal strategy: %w", err)
	}
	if _, s.informedWorst, err = w.improve(ctx, w.declaredPolicy(), -1); err != nil {
		return s, fmt.Errorf("the worst strategy: %w", err)
	}
	for _, b := range roots {
		at, _ := s.beliefOf(b)
		s.roots = append(s.roots, at)
	}
	matters := make([]bool, len(value))
	for at := range matters {
		matters[at] = s.informedBest[at].Cmp(s.informedWorst[at]) != 0
	}
	if err = w.observe(ctx, matters); err == nil {
		err = s.expand(ctx)
	}
	if err != nil && !errors.Is(err, ErrTooLarge) {
		return s, err
	}
	if s.best, err = s.solve(ctx, s.informedBest, 1); err != nil {
		return s, err
	}
	s.worst, err = s.solve(ctx, s.informedWorst, -1)
	return s, err
}

// solveChoices adds the best and the worst play to res.
func (w *walk) solveChoices(ctx context.Context, res *ExactResult, value []*big.Rat, cost *big.Rat) error {
	s, err := w.play(ctx, value, []belief{{0: big.NewRat(1, 1)}})
	if err != nil {
		return err
	}
	per := func(v *big.Rat) *big.Rat { return new(big.Rat).Quo(v, cost) }
	rtp := func(gain []*big.Rat) *big.Rat { return per(new(big.Rat).Add(value[0], gain[0])) }
	res.RTPOptimal, res.RTPWorst = rtp(s.best.bound), rtp(s.worst.bound)
	res.Playable = &Playable{
		Optimal: rtp(s.best.reached), Worst: rtp(s.worst.reached), Strategy: s.describe(),
		InformedOptimal: per(s.informedBest[0]), InformedWorst: per(s.informedWorst[0]),
		FuelGap: s.gap, AllTimed: !s.untimed && !slices.ContainsFunc(s.positions, func(p *position) bool { return len(p.actions) == 1 }),
	}
	return nil
}

// describedMoves is the number of examples in the description of a strategy.
const describedMoves = 4

// describe lists the earliest decisions of the best play, those with the greatest gain first.
func (s solution) describe() string {
	var examples []string
	moveAt := func(at int) *action { return s.positions[at].actions[s.best.policy[at]] }
	gain := func(e seenEdge) *big.Rat { return new(big.Rat).Mul(e.weight, s.best.reached[e.to]) }
	seen := map[int]bool{}
	for queue := []int{0}; len(queue) > 0; queue = queue[1:] {
		next := moveAt(queue[0]).seen
		slices.SortFunc(next, func(a, b seenEdge) int { return cmp.Or(gain(b).Cmp(gain(a)), a.compare(b.sight)) })
		for _, e := range next {
			if seen[e.to] || s.best.policy[e.to] == 0 {
				continue
			}
			seen[e.to], queue = true, append(queue, e.to)
			text := fmt.Sprintf("%s after %s", moveAt(e.to), e.sight)
			if len(s.positions[e.to].actions) == 2 || slices.Contains(examples, text) { // it has only one move
				continue
			}
			if len(examples) == describedMoves {
				return strings.Join(examples, ", ") + ", and so on"
			}
			examples = append(examples, text)
		}
	}
	return strings.Join(examples, ", ")
}
