package experiment

import (
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/chaos/scenario"
)

// injectDeadForwarder simulates the failure of a load balancer or port forwarder in
// front of each node. To confirm that the fault had an effect, the heal function first
// checks that a status call to the node fails. Counting the affected packets, as other
// network faults do, would not work for a closed port.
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
