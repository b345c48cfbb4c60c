package experiment

import (
	"context"
	"strconv"
	"sync"
	"time"

	"github.com/edgereel/edgereel/chaos/processes"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/wait"
)

// starveTurn is how long a starved process goes and stands still, together: what
// a scheduler with many others to serve makes of it.
const starveTurn = 100 * time.Millisecond

// makeStarve lets processes go and stand still in turn. It takes no control
// group, and so no root.
func makeStarve(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	share, err := strconv.ParseFloat(i.With["share"], 64)
	if err != nil {
		return effect{}, err
	}
	going := time.Duration(share / 100 * float64(starveTurn))
	loop, stop := context.WithCancel(context.WithoutCancel(ctx))
	var work sync.WaitGroup
	for _, name := range nodes {
		p, err := in.cluster.Node(name)
		if err != nil {
			stop()
			return effect{}, err
		}
		work.Go(func() { starve(loop, p, going) })
	}
	return effect{heal: func(context.Context) error {
		stop()
		work.Wait()
		return nil
	}}, nil
}

func starve(ctx context.Context, p *processes.Process, going time.Duration) {
	for again := true; again; again = again && wait.For(ctx, going) {
		p.Pause()
		again = wait.For(ctx, starveTurn-going)
		p.Resume()
	}
}
