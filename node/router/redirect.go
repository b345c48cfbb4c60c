package router

import (
	"context"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/internal/wait"
)

// cutOffCheck is how often a waiting attempt checks whether this node has been cut off.
const cutOffCheck = 200 * time.Millisecond

// Redirect returns an error that names a shard's voters if this node is cut off from their area,
// and otherwise nil. The caller may well reach them, so waiting here would not help it.
func (r *Router) Redirect(shard uint32) error { return r.redirect(shard, false) }

// redirect is Redirect for a call of which an earlier attempt may have taken effect.
func (r *Router) redirect(shard uint32, uncertain bool) error {
	if r.cfg.CutOff == nil {
		return nil
	}
	area, voters := r.cfg.CutOff(shard)
	if len(voters) == 0 {
		return nil
	}
	code := "not_here"
	if uncertain {
		code = "unresolved"
	}
	return api.RefuseAndRedirect(voters, code, "node %s is cut off from area %s, where shard %d is served by %s", r.cfg.Node, area, shard, strings.Join(voters, ", "))
}

// cancelWhenCutOff ends an attempt as soon as this node is cut off from the shard's area, and watches
// until ctx is done.
func (r *Router) cancelWhenCutOff(ctx context.Context, shard uint32, cancel func()) (stop func() bool) {
	return time.AfterFunc(cutOffCheck, func() {
		defer cancel()
		for r.Redirect(shard) == nil {
			if !wait.For(ctx, cutOffCheck) {
				return
			}
		}
	}).Stop
}
