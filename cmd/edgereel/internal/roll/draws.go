package roll

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/client"
)

// CanSwitchDraws returns an error if a running node is too old for [Roll.SwitchDraws].
func (r *Roll) CanSwitchDraws(ctx context.Context) error {
	all, _, err := r.awaitOneRelease(ctx)
	for _, status := range all.view() {
		if !status.GetVersionFromSource() {
			return fmt.Errorf("nothing was changed, because %s runs v%s or older: upgrade the cluster, or omit --draw-algorithm", status.GetNode(), lastRenumbered)
		}
	}
	return err
}

// SwitchDraws switches an activated cluster's draw algorithm, and waits until every voter uses it.
func (r *Roll) SwitchDraws(ctx context.Context, algorithm uint32) error {
	err := r.retry().until(ctx, func() error {
		all, err := r.ask(ctx)
		if err != nil {
			return err
		}
		for _, n := range all {
			if n.GetDrawAlgorithm() == algorithm || len(n.GetShards()) == 0 {
				continue
			}
			if err := n.caller.SwitchDraws(ctx, algorithm); err != nil {
				return err
			}
			return fmt.Errorf("%s has not confirmed draw algorithm %d yet", n.GetNode(), algorithm)
		}
		return all.serve()
	})
	if err != nil {
		return &client.Error{Effect: client.Unknown, Code: "partly_activated", Err: err, Hint: "The release is active. Run the command again to finish the switch."}
	}
	return nil
}
