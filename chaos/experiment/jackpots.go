package experiment

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/faults"
	"github.com/edgereel/edgereel/chaos/faults/wintrap"
	"github.com/edgereel/edgereel/chaos/internal/prizes"
	"github.com/edgereel/edgereel/internal/wait"
)

// offerJackpots gives a pool to the brand of some players, and has the first of them watch its
// pots until ctx is canceled.
func (r *run) offerJackpots(ctx context.Context, seats []load.Seat, seamless bool) error {
	claims, _ := token.Peek(seats[0].Token)
	if err := prizes.Offer(ctx, r.client.Operator(r.token), claims.Operator, currency, r.game()); err != nil {
		return err
	}
	r.potWatchers.Go(func() {
		seen := prizes.Watch(ctx, r.client.Player(seats[0].Token, seats[0].Wallet), seamless, time.Second/2)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.timeline.Pots = append(r.timeline.Pots, seen...)
	})
	return nil
}

// holdWins returns once every shard has a win that is held at the step, if one is given.
func (r *run) holdWins(ctx context.Context, id int, step string) (release func(), err error) {
	if step == "" {
		return func() {}, nil
	}
	in, own := r.stage.(*spawned)
	if !own {
		return nil, errors.New("wins cannot be held on an existing cluster")
	}
	admins, err := in.admins(r.names())
	if err != nil {
		return nil, err
	}
	heal, err := in.hooks.Hold(ctx, admins, faults.Fault{Name: wintrap.Fault, With: map[string]string{"step": step}})
	if err != nil {
		return nil, err
	}
	release = sync.OnceFunc(func() { _ = heal(context.WithoutCancel(ctx)) }) // it never fails
	var held []uint32
	for began := time.Now(); time.Since(began) < faultLimit && wait.For(ctx, leaderPollInterval); {
		if held = in.heldShards(ctx, admins); len(held) >= wintrap.Needed(step, r.cfg.Scenario.Target.Shards) {
			r.event(Event{Kind: EventWinsHeld, ID: id, Text: step})
			return release, nil
		}
	}
	release()
	return nil, fmt.Errorf("only the shards %v had a jackpot win at the step %q within %s", held, step, faultLimit)
}

func (in *spawned) heldShards(ctx context.Context, admins []string) (held []uint32) {
	for _, admin := range admins {
		active, _ := in.hooks.List(ctx, admin) // the caller asks again
		for _, f := range active {
			var shards []uint32
			if f.Name == wintrap.Fault && json.Unmarshal([]byte(f.With["shards"]), &shards) == nil {
				held = append(held, shards...)
			}
		}
	}
	slices.Sort(held)
	return slices.Compact(held)
}
