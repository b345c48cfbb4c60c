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

// How a machine that is about to fail behaves: it stands still for about as long as
// the others wait before they elect, goes on for a moment, and then it is gone.
const (
	leastPause, mostPause = 200 * time.Millisecond, 400 * time.Millisecond
	mostGoing             = 300 * time.Millisecond
)

// drawPauses gives the pauses of a failing node, one or three of them, each with how
// long it goes on afterwards.
func drawPauses(chance *rand.Rand) (pauses, going []time.Duration) {
	for range 1 + 2*chance.IntN(2) {
		pauses = append(pauses, leastPause+time.Duration(chance.Int64N(int64(mostPause-leastPause))))
		going = append(going, time.Duration(chance.Int64N(int64(mostGoing))))
	}
	return pauses, going
}

// newChance decides a fault by the seed and by the fault's place in the scenario.
func newChance(seed uint64, at time.Duration) *rand.Rand {
	return rand.New(rand.NewPCG(seed, uint64(at))) //nolint:gosec // chances of faults, no secret
}

// makePauseKill stops the nodes once or thrice before it kills them.
func makePauseKill(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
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
	made.says = "after it stood still for " + strings.Join(said, ", ")
	return made, in.killAll(ctx, nodes)
}

// stand lets nodes stand still for a while.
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
