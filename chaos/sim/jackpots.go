package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/chaos/faults/wintrap"
	"github.com/edgereel/edgereel/chaos/internal/prizes"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	// winLimit is how long a fault waits for its wins.
	winLimit = 2 * time.Minute
	// potInterval is how often the registry reads the shards' contributions.
	potInterval = 5 * time.Second
)

// jackpots follows the steps of the wins on all nodes.
type jackpots struct {
	trap                wintrap.Trap
	hits, awards, polls atomic.Int64
	// disturbed is set once a fault may have caused retries.
	disturbed bool
	began     time.Time
}

func (j *jackpots) reach(step string, shard uint32, dead <-chan struct{}) {
	switch step {
	case wintrap.Drawn:
		j.hits.Add(1)
	case wintrap.Awarding:
		j.awards.Add(1)
	case wintrap.Polled:
		j.polls.Add(1)
	}
	j.trap.Reach(step, shard, dead)
}

// checkCalls checks, before the first fault, that rounds without a hit cost the registry nothing.
// The first claim of each shard may come before the pots are open, and is then sent again.
func (j *jackpots) checkCalls(shards int) error {
	if j.disturbed {
		return nil
	}
	j.disturbed = true
	awards, polls, hits, slack := j.awards.Load(), j.polls.Load(), j.hits.Load(), int64(2*shards)
	if awards > hits+slack || polls > int64(time.Since(j.began)/potInterval)+slack {
		return fmt.Errorf("%d jackpot hits in %s caused %d awards and %d polls", hits, time.Since(j.began), awards, polls)
	}
	return nil
}

// offerJackpots gives both brands a pool, or resumes the transfer brand's after a restore.
func (c *Cluster) offerJackpots(ctx context.Context, reach *client.Client) error {
	admin := reach.Operator(c.operatorToken)
	if c.cfg.restoreFrom != nil {
		return prizes.Resume(ctx, admin, operatorName)
	}
	var ids []string
	for _, g := range games.All() {
		ids = append(ids, g.ID)
	}
	if err := prizes.Offer(ctx, admin, operatorName, currency, ids...); err != nil || c.casino == nil {
		return err
	}
	return prizes.Offer(ctx, admin, seamlessOperator, currency, ids...)
}

// winStep splits Fault.KeepUnsynced into a step of a win and the number of a variant.
func winStep(f Fault) (step string, variant int) {
	steps, n := wintrap.Steps(), int(max(f.KeepUnsynced, 0))
	return steps[n%len(steps)], n / len(steps)
}

// holdWins returns once every shard has a win that is held at the step.
func (c *Cluster) holdWins(ctx context.Context, step string) (release func(), err error) {
	release = c.jackpots.trap.Set(step)
	err = c.until(ctx, winLimit, func() error {
		if held := c.jackpots.trap.Held(); len(held) < wintrap.Needed(step, c.cfg.Shards) {
			return fmt.Errorf("only the shards %v had a jackpot win at the step %q", held, step)
		}
		return nil
	})
	if err != nil {
		release()
	}
	return release, err
}

// killAtWin injects a KillAtWin, and records its time and its node in done.
func (c *Cluster) killAtWin(ctx context.Context, f Fault, done *Injected) error {
	step, variant := winStep(f)
	release, err := c.holdWins(ctx, step)
	if err != nil {
		return err
	}
	defer release()
	var registry int
	err = c.until(ctx, c.limit(), func() error {
		if registry = c.registryLeader(); registry < 0 {
			return errors.New("the registry has no leader")
		}
		return nil
	})
	if err != nil {
		return err
	}
	victims := [][]int{{c.target(ctx, f)}, {registry}, c.everyone()}[variant%3]
	done.Node, done.Led, done.At = c.members[victims[0]].Name, c.led(victims[0]), time.Now()
	done.WinStep, done.Winners = step, len(c.jackpots.trap.Held())
	c.Kill(f.KeepUnsynced, victims...)
	release()
	wait.For(ctx, f.Hold)
	for _, i := range victims {
		if err := c.Start(ctx, i); err != nil {
			return err
		}
	}
	return nil
}

// countPrizes compares the prizes with what the players saw.
func (r *Result) countPrizes(ctx context.Context, c *Cluster, people *workload, nodes []verify.Node, records []history.Record) {
	var err error
	if r.Prizes, err = prizes.Count(ctx, nodes, r.Verdict, records, slices.Concat(people.displays[:]...)); err != nil {
		r.violation("%v", err)
		return
	}
	r.Violations = slices.Concat(r.Violations, r.Prizes.Violations, r.Prizes.Gaps(c.casino != nil))
}
