package proof

import (
	"context"
	"errors"
	"math/big"

	"github.com/edgereel/edgereel/gamelogic"
)

// Opening holds the exact figures for the first step of a round.
type Opening struct {
	Leaves uint64
	// RTP is the expected win of this step alone, per unit of cost.
	RTP *big.Rat
	// Closes is the probability that this step closes the round.
	Closes *big.Rat
	// Hits is the probability that this step pays.
	Hits *big.Rat
}

// opening enumerates only the first step. It returns nil if that step is too large.
func opening(ctx context.Context, m *gamelogic.Module, cfg ExactConfig, costMinor int64) (*Opening, error) {
	w := newWalk(m, cfg)
	workers, err := w.workers(ctx)
	defer workers.close()
	if err != nil {
		return nil, err
	}
	a := w.positions[0].actions[0]
	if err := workers[0].probe(a); err != nil {
		return nil, err
	}
	if workers[0].affordable(ctx, []*action{a}) != nil {
		return nil, context.Cause(ctx)
	}
	if err := w.actions(ctx, workers, []*action{a}); errors.Is(err, ErrTooLarge) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	o := &Opening{Leaves: a.leaves, RTP: new(big.Rat), Closes: new(big.Rat), Hits: new(big.Rat)}
	for _, e := range a.edges {
		o.RTP.Add(o.RTP, times(e.weight, e.win))
		if e.to == closed {
			o.Closes.Add(o.Closes, e.weight)
		}
		if e.win > 0 {
			o.Hits.Add(o.Hits, e.weight)
		}
	}
	o.RTP.Quo(o.RTP, new(big.Rat).SetInt64(costMinor))
	return o, nil
}
