package experiment

import (
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/chaos/scenario"
)

// injectDeadForwarder simulates the failure of a load balancer or port forwarder in
// front of each node. Other network faults prove that they had an effect by counting
// packets, but a closed port receives none. Instead, the heal function first checks
// that a status call to the node fails.
func injectDeadForwarder(in *spawned, _ context.Context, i scenario.Injection, nodes []string) (effect, error) {
	heal := func(ctx context.Context) error {
		var errs []error
		for _, name := range nodes {
			if _, err := in.run.status(ctx, name); err == nil {
				errs = append(errs, fmt.Errorf("the fault had no effect: %s responded although its forwarder was dead", name))
			}
			errs = append(errs, in.cluster.Links().RestoreForwarder(name))
		}
		return errors.Join(errs...)
	}
	var errs []error
	for _, name := range nodes {
		errs = append(errs, in.cluster.Links().BreakForwarder(name, i.With["mode"] == "refuse"))
	}
	return effect{heal: heal}, errors.Join(errs...)
}
