package proof

import (
	"context"
	"errors"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"
)

// randomLadder returns a graph without cycles in which every move can end the round.
func randomLadder(random *rand.Rand, size int) *graph {
	g := &graph{}
	for at := range size {
		q := &position{}
		for range 3 {
			n := 2 + random.Int64N(11)
			a := &action{reward: big.NewRat(random.Int64N(9)-4, 3), edges: []edge{{closed, random.Int64N(9), big.NewRat(1, n)}, {closed, 0, big.NewRat(n-1, n)}}}
			if at < size-1 {
				a.edges[1].to = at + 1 + random.IntN(size-1-at)
			}
			q.actions = append(q.actions, a)
		}
		g.positions = append(g.positions, q)
	}
	return g
}

func TestImprove_AgreesWithPolicyIteration(t *testing.T) {
	for seed := range uint64(40) {
		g, sign := randomLadder(rand.New(rand.NewPCG(seed, 0)), 30), 1-2*int(seed%2)
		_, got, err := g.improve(t.Context(), g.declaredPolicy(), sign)
		_, want, wantErr := g.iterate(t.Context(), g.declaredPolicy(), sign)
		if err := errors.Join(err, wantErr); err != nil || !slices.EqualFunc(got, want, func(a, b *big.Rat) bool { return a.Cmp(b) == 0 }) {
			t.Fatalf("seed %d: the values are %v, want %v: %v", seed, got, want, err)
		}
	}
}

func TestSolver_StopsWhenCanceled(t *testing.T) {
	g := randomLadder(rand.New(rand.NewPCG(1, 0)), 30)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, valueErr := g.value(ctx, g.declaredPolicy())
	if _, _, err := g.improve(ctx, g.declaredPolicy(), 1); !errors.Is(err, context.Canceled) || !errors.Is(valueErr, context.Canceled) {
		t.Errorf("the errors are %v and %v", valueErr, err)
	}
}
