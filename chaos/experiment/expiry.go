package experiment

import (
	"context"
	"errors"
	"time"

	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/timetext"
)

// injectExpiry restarts the nodes with certificates that soon expire. Once a node's
// certificate has expired, no peer may communicate with the node, even over an
// existing connection.
func injectExpiry(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	left, err := timetext.Duration(i.With["left"])
	if err != nil {
		return effect{}, err
	}
	restart := func(ctx context.Context, left time.Duration) error {
		errs := []error{in.killAll(ctx, nodes)}
		for _, name := range nodes {
			errs = append(errs, in.cluster.Certify(name, left))
		}
		return errors.Join(append(errs, in.startAll(nodes)(ctx))...)
	}
	return effect{heal: func(ctx context.Context) error { return restart(ctx, 0) }}, restart(ctx, left)
}
