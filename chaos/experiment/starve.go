package experiment

import (
	"context"
	"strconv"
	"sync"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment/processes"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/wait"
)

// starvePeriod is the length of one suspend-and-resume cycle. It imitates an
// overloaded scheduler.
const starvePeriod = 100 * time.Millisecond

// injectStarve alternately suspends and resumes the nodes. Unlike a cgroup limit, this
// needs no root privileges.
func injectStarve(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	share, err := strconv.ParseFloat(i.With["share"], 64)
	if err != nil {
		return effect{}, err
	}
	going := time.Duration(share / 100 * float64(starvePeriod))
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
		again = wait.For(ctx, starvePeriod-going)
		p.Resume()
	}
}
