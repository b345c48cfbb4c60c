package roll

import (
	"context"
	"slices"

	"github.com/edgereel/edgereel/cmd/internal/admin"
)

func (all nodes) view() (v admin.View) {
	for _, n := range all {
		if n.down == nil {
			v = append(v, n.StatusResponse)
		}
	}
	return v
}

// Stopped returns the edges that were not running at the last check.
func (r *Roll) Stopped() []string { return r.stopped }

// markStopped marks the edges that are not running, as an autoscaler leaves them. An edge that
// this run has restarted must keep running, because the new release may be at fault.
func (r *Roll) markStopped(all nodes) {
	v := all.view()
	knowsVoters := len(v.Shards()) > 0 && len(v.Unseen()) == 0
	var stopped []string
	for i, n := range all {
		name := n.GetNode()
		if n.down == nil || !knowsVoters || v.Votes(name) || v.Member(name).GetState() == "alive" || slices.Contains(r.touched, name) {
			continue
		}
		if !slices.Contains(r.stopped, name) {
			r.Tell("%s is stopped and has no vote: make sure that it has the cluster's release when it starts", name)
		}
		all[i].stopped, stopped = true, append(stopped, name)
	}
	r.stopped = stopped
}

// rollBackStopped runs the restart command for the stopped edges during a rollback, because the
// new release may be what stopped them. It returns those for which the command succeeded.
func (r *Roll) rollBackStopped(ctx context.Context, all nodes) (restarted []string) {
	if !all.goBackTo(r.To) || !slices.ContainsFunc(all, node.GetHeld) {
		return nil
	}
	for _, name := range r.stopped {
		r.Tell("%s: restarting, from stopped to %s", name, r.To)
		limited, cancel := context.WithTimeout(ctx, r.Within)
		if err := r.Restart(limited, name); err != nil {
			r.Tell("%s stays stopped: %v", name, err)
		} else {
			restarted = append(restarted, name)
		}
		cancel()
	}
	return restarted
}
