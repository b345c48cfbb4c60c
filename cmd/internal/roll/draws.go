package roll

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

const firstWithCapRule3 = "0.7.0"

// CanSwitch returns an error if a running node is too old for [Roll.SwitchDraws], or for
// [Roll.SwitchCaps] with a rule, which may be 0.
func (r *Roll) CanSwitch(ctx context.Context, capRule uint32) error {
	all, _, err := r.awaitOneRelease(ctx)
	for _, status := range all.view() {
		if !status.GetVersionFromSource() {
			return fmt.Errorf("nothing was changed, because %s runs v%s or older: upgrade the cluster, or omit --draw-algorithm and --cap-rule", status.GetNode(), lastRenumbered)
		}
		if capRule >= 3 && precedes(status.GetVersion(), firstWithCapRule3) {
			return fmt.Errorf("nothing was changed, because %s runs v%s, which lacks cap rule 3: upgrade the cluster first", status.GetNode(), status.GetVersion())
		}
	}
	return err
}

// SwitchDraws switches an activated cluster's draw algorithm, and waits until every voter uses it.
func (r *Roll) SwitchDraws(ctx context.Context, algorithm uint32) error {
	return r.switchTo(ctx, "draw algorithm", algorithm, (*edgereelv1.StatusResponse).GetDrawAlgorithm, Caller.SwitchDraws)
}

// SwitchCaps is like [Roll.SwitchDraws], for the rule that decides capped jackpot tiers. It returns the
// cluster's rule, which can be a later one.
func (r *Roll) SwitchCaps(ctx context.Context, rule uint32) (inUse uint32, _ error) {
	ruleOf := func(status *edgereelv1.StatusResponse) uint32 {
		own := max(status.GetCapRule(), status.GetLaterCapRule())
		inUse = max(inUse, own)
		return own
	}
	err := r.switchTo(ctx, "cap rule", rule, ruleOf, Caller.SwitchCaps)
	return inUse, err
}

func (r *Roll) switchTo(ctx context.Context, what string, to uint32, inUse func(*edgereelv1.StatusResponse) uint32, request func(Caller, context.Context, uint32) error) error {
	asked := false // one request is always sent, because it also switches a pool that was set during an earlier one
	err := r.retry().until(ctx, func() error {
		all, err := r.ask(ctx)
		if err != nil {
			return err
		}
		for _, n := range all {
			if asked && inUse(n.StatusResponse) >= to || len(n.GetShards()) == 0 {
				continue
			}
			if err := request(n.caller, ctx, to); err != nil {
				return err
			}
			asked = true
			return fmt.Errorf("%s has not confirmed %s %d yet", n.GetNode(), what, to)
		}
		return all.serve()
	})
	if err != nil {
		return &client.Error{Effect: client.Unknown, Code: "partly_activated", Err: err, Hint: "The release is active. Run the command again to finish the switch."}
	}
	return nil
}
