package sim

import (
	"context"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/mesh/membership"
	"github.com/edgereel/edgereel/transport/simnet"
)

// farthest is the longest round-trip time at which members must still consider each
// other alive.
const farthest = 400 * time.Millisecond

// far delays a node's links as if the node were on another continent. It returns an
// error unless all members continue to be reported as alive.
func (c *Cluster) far(ctx context.Context, f Fault, target int) error {
	defer c.degrade(func(p *simnet.Path) { *p = simnet.Path{Delay: farthest / 2} }, target)()
	for began := time.Now(); time.Since(began) < f.Hold && ctx.Err() == nil; wait.For(ctx, look) {
		for _, status := range c.Statuses() {
			for _, m := range status.GetMembers() {
				if m.GetState() != string(membership.StateAlive) {
					return fmt.Errorf("%s reports %s as %s although it is only far away", status.GetNode(), m.GetNode(), m.GetState())
				}
			}
		}
	}
	return nil
}
