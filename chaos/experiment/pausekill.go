package experiment

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/wait"
)

// These values model a failing machine. It stalls for about one election timeout, runs
// briefly, and then dies.
const (
	leastPause, mostPause = 200 * time.Millisecond, 400 * time.Millisecond
	mostGoing             = 300 * time.Millisecond
)

// drawPauses randomly decides to suspend a node either once or three times. It returns
// the length of each pause, and how long the node runs after each pause.
func drawPauses(chance *rand.Rand) (pauses, going []time.Duration) {
	for range 1 + 2*chance.IntN(2) {
		pauses = append(pauses, leastPause+time.Duration(chance.Int64N(int64(mostPause-leastPause))))
		going = append(going, time.Duration(chance.Int64N(int64(mostGoing))))
	}
	return pauses, going
}

// newChance returns a random source determined by the run's seed and the fault's
// scheduled time.
func newChance(seed uint64, at time.Duration) *rand.Rand {
	return rand.New(rand.NewPCG(seed, uint64(at))) //nolint:gosec // not security-sensitive
}

// injectPauseKill suspends the nodes one or three times and then kills them.
func injectPauseKill(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	pauses, going := drawPauses(newChance(in.run.cfg.Seed, i.At))
	made := effect{heal: in.startAll(nodes)}
	var said []string
	for n, d := range pauses {
		if err := in.stand(ctx, nodes, d); err != nil {
			return made, err
		}
		if !wait.For(ctx, going[n]) {
			return made, errors.Join(ctx.Err(), in.killAll(context.WithoutCancel(ctx), nodes))
		}
		said = append(said, fmt.Sprintf("%d ms", d.Milliseconds()))
	}
	made.says = "after it was suspended for " + strings.Join(said, ", ")
	return made, in.killAll(ctx, nodes)
}

// stand suspends the nodes for d.
func (in *spawned) stand(ctx context.Context, nodes []string, d time.Duration) error {
	for _, name := range nodes {
		p, err := in.cluster.Node(name)
		if err != nil {
			return err
		}
		p.Pause()
		defer p.Resume()
	}
	wait.For(ctx, d)
	return nil
}
