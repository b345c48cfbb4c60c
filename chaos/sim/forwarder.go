package sim

import (
	"context"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/transport/simnet"
)

// forwarderLimit returns how long a node may remain leader after the load balancer or
// port forwarder in front of it has failed.
func (c *Cluster) forwarderLimit() time.Duration { return 6*time.Second + 6*c.cfg.Heartbeat }

// deadForwarder simulates the failure of a load balancer or port forwarder in front of
// a node. It waits for forwarderLimit so that the cluster can move leadership away. It
// then checks, for the duration f.Hold, that the node leads no Raft group.
func (c *Cluster) deadForwarder(ctx context.Context, f Fault, target int) error {
	// Wait for recovery first. If the previous fault skipped that wait (Fault.Rush),
	// no other voter may be ready to take over yet.
	if err := c.Recovered(ctx, c.limit()); err != nil {
		return err
	}
	name, state := c.members[target].Name, simnet.Refusing
	if f.Persisted {
		state = simnet.Dropping
	}
	c.network.SetForwarder(name, state)
	defer c.network.SetForwarder(name, simnet.Forwarding)
	wait.For(ctx, c.forwarderLimit())
	for began := time.Now(); time.Since(began) < f.Hold && ctx.Err() == nil; wait.For(ctx, look) {
		if led := c.led(target); len(led) > 0 {
			return fmt.Errorf("it leads shards %v although its address is unreachable", led)
		}
		for _, status := range c.Statuses() {
			if status.GetRegistry().GetLeader() == name {
				return fmt.Errorf("%s follows it in the registry although its address is unreachable", status.GetNode())
			}
		}
	}
	return nil
}

// checkPlayContinued checks that players could keep playing during each DeadForwarder
// fault. It reports each wallet that sent spins during the fault but had none
// acknowledged before the fault was healed.
func (r *Result) checkPlayContinued(records []history.Record) {
	for _, f := range r.Faults {
		if f.Fault.Kind != DeadForwarder {
			continue
		}
		from, due, until := f.At.UnixNano(), f.Healed.Add(-f.Fault.Hold).UnixNano(), f.Healed.UnixNano()
		served := map[string]bool{}
		var waiting []string
		for i := range records {
			switch p := &records[i]; {
			case p.Kind != history.KindPlay || p.CallNS < from:
			case p.Effect == history.Applied && p.ReturnNS <= until:
				served[p.Wallet] = true
			case p.CallNS <= due && (p.Effect != history.NotApplied || p.ReturnNS > until):
				waiting = append(waiting, p.Wallet)
			}
		}
		for _, wallet := range waiting {
			if !served[wallet] {
				r.violation("wallet %s could not play while the forwarder of %s was dead", wallet, f.Node)
				served[wallet] = true // report it once
			}
		}
	}
}
