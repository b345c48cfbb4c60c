package experiment

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/transport"
)

// cloneExitLimit is how long a copy of a running voter may run.
const cloneExitLimit = 20 * time.Second

// injectClone starts the disks that keepDisks copied beside their running nodes, again and again
// as a supervisor would. Each copy must exit, and say why.
func injectClone(in *spawned, _ context.Context, _ scenario.Injection, nodes []string) (effect, error) {
	watch := func(ctx context.Context) string {
		for _, name := range nodes {
			if problem := in.runClone(ctx, name); problem != "" && ctx.Err() == nil {
				return problem
			}
		}
		wait.For(ctx, time.Second)
		return ""
	}
	return effect{watch: watch, heal: func(context.Context) error { return nil }}, nil
}

func (in *spawned) runClone(ctx context.Context, name string) (problem string) {
	ctx, cancel := context.WithTimeout(ctx, cloneExitLimit)
	defer cancel()
	output, err := in.cluster.RunCopy(ctx, name, in.keptDisk(name))
	switch {
	case err != nil:
		return err.Error()
	case ctx.Err() != nil:
		return fmt.Sprintf("the copy of %s was still running after %s", name, cloneExitLimit)
	case !strings.Contains(output, transport.ErrRunsElsewhere.Error()):
		output = strings.TrimSpace(output)
		return fmt.Sprintf("the copy of %s did not report that the node runs elsewhere: %s", name, output[strings.LastIndex(output, "\n")+1:])
	}
	return ""
}
