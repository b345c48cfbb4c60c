// Package roll takes a running cluster to another release, one node after the other.
//
// It promises that a node is restarted only while all others serve and agree, and that
// the cluster takes up no newer version before Activate. How a node gets its program is the
// caller's matter.
package roll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

const askEvery = 500 * time.Millisecond

// Caller asks one node, as a *client.NodeCaller does.
type Caller interface {
	Name() string
	Status(ctx context.Context) (*edgereelv1.StatusResponse, error)
	Telemetry(ctx context.Context) (*edgereelv1.GetTelemetryResponse, error)
	HashAt(ctx context.Context, shard uint32, seq uint64) (string, error)
	Hold(ctx context.Context, held bool) (pending []uint32, err error)
}

// Roll is one upgrade or rollback. It belongs to one goroutine.
type Roll struct {
	Nodes []Caller
	// To is the release that a node reports when it is done.
	To      string
	Restart func(ctx context.Context, node string) error
	// Drain has a node give its leaderships away, and take none until it starts again.
	Drain func(ctx context.Context, node string) error
	// Pause is how long the cluster is watched after each node, Within how long a node may take.
	Pause, Within time.Duration
	Tell          func(format string, args ...any)
}

// Order checks the cluster, and lists the nodes that are not done.
func (r *Roll) Order(ctx context.Context) (names []string, err error) {
	all, err := r.begin(ctx)
	for _, n := range all.todo(r.To) {
		names = append(names, n.GetNode())
	}
	return names, err
}

// Run gives the nodes that it has restarted, also beside an error.
func (r *Roll) Run(ctx context.Context) (restarted []string, err error) {
	all, err := r.begin(ctx)
	for err == nil && len(all.todo(r.To)) > 0 {
		next := all.todo(r.To)[0]
		// The first release cannot hold. While it runs on a voter nothing needs to.
		if _, err := all.hold(ctx, true); err != nil {
			return restarted, err
		}
		var drained bool
		if drained, err = next.ofFirstRelease(ctx); drained {
			all, err = r.drain(ctx, next.GetNode())
		}
		if err == nil {
			r.Tell("%s: restarting, from %s to %s", next.GetNode(), cmp.Or(next.GetVersion(), "standstill"), r.To)
			restarted = append(restarted, next.GetNode())
			all, err = r.one(ctx, next.GetNode(), all)
		}
		if err != nil && drained {
			err = fmt.Errorf("%w; %s was drained, and takes no players until it is restarted", err, next.GetNode())
		}
	}
	if err == nil && len(restarted) > 0 {
		_, err = all.hold(ctx, true)
	}
	return restarted, err
}

// ofFirstRelease tells a running node of the first release. One that is stopped while it leads
// can answer with wrong sequence numbers. Later releases stop safely by themselves.
func (n node) ofFirstRelease(ctx context.Context) (bool, error) {
	if n.isDown() {
		return false, nil
	}
	_, err := n.caller.Hold(ctx, true)
	if err != nil && !firstRelease(err) {
		return false, fmt.Errorf("%s: %w", n.GetNode(), err)
	}
	return err != nil, nil
}

// drain gives the cluster once a node leads nothing. That can take long, so it is checked again.
func (r *Roll) drain(ctx context.Context, name string) (nodes, error) {
	r.Tell("%s: draining", name)
	if err := r.patient().until(ctx, func() error { return r.Drain(ctx, name) }); err != nil {
		return nil, fmt.Errorf("drain %s: %w", name, err)
	}
	return r.calm(ctx, r.patient(), nodes.serve)
}

// begin gives the cluster as a roll may start from it.
func (r *Roll) begin(ctx context.Context) (nodes, error) {
	all, err := r.calm(ctx, r.patient(), func(all nodes) error { return all.serveButOne(r.To) })
	if err == nil {
		err = all.mayGoTo(r.To)
	}
	if err != nil {
		return nil, err
	}
	return all, nil
}

// one restarts a node of the cluster as it was before, and gives the cluster afterwards.
func (r *Roll) one(ctx context.Context, name string, before nodes) (nodes, error) {
	limited, cancel := context.WithTimeout(ctx, r.Within)
	defer cancel()
	if err := r.Restart(limited, name); err != nil {
		if errors.Is(limited.Err(), context.DeadlineExceeded) {
			err = fmt.Errorf("the command has not ended after %s (%w): see that nothing of it still runs, and give it more with --within", r.Within, err)
		}
		return nil, fmt.Errorf("restart %s: %w", name, err)
	}
	after, err := r.calm(ctx, r.patient(), func(all nodes) error { return all.serveWith(name, r.To) })
	if err == nil {
		err = after.failedSince(before.forget(name), ownFaults)
	}
	if err != nil {
		return nil, err
	}
	r.Tell("%s: serves again; watching for %s", name, r.Pause)
	return r.watch(ctx, name, after)
}

// Activate ends the hold on every node, and waits until all groups have the new version.
func (r *Roll) Activate(ctx context.Context) (release string, err error) {
	all, err := r.calm(ctx, r.patient(), nodes.serve)
	if err != nil {
		return "", err
	}
	release = all[0].GetVersion()
	if others := all.todo(release); len(others) > 0 {
		return "", fmt.Errorf("%s runs %s and %s runs %s: end `edgereel cluster upgrade` first", all[0].GetNode(), release, others[0].GetNode(), others[0].GetVersion())
	}
	err = r.patient().until(ctx, func() error {
		pending, err := all.hold(ctx, false)
		if err == nil && len(pending) > 0 {
			err = fmt.Errorf("groups of %q follow the earlier version", pending)
		}
		return err
	})
	if err != nil {
		return "", &client.Error{Effect: client.Unknown, Code: "partly_activated", Err: err, Hint: "Repeat the command. Do not go back: some shards may have the new version."}
	}
	return release, nil
}

// hold gives the nodes with groups that follow an older version.
func (all nodes) hold(ctx context.Context, held bool) (pending []string, err error) {
	for _, n := range all {
		if n.down != nil {
			continue // the others hold for it
		}
		groups, err := n.caller.Hold(ctx, held)
		if err != nil && !firstRelease(err) {
			return nil, fmt.Errorf("%s: %w", n.GetNode(), err)
		}
		if len(groups) > 0 {
			pending = append(pending, n.GetNode())
		}
	}
	return pending, nil
}

// firstRelease tells a node that does not know a call.
func firstRelease(err error) bool { return client.CodeOf(err) == "unknown_procedure" }

// refused tells a call that repeating does not help, such as one with a wrong token.
func refused(err error) bool {
	call, ok := errors.AsType[*client.Error](err)
	return ok && call.Effect == client.NotApplied
}

// finalError is a reason to stop that waiting does not end.
type finalError struct{ error }

// patience is how long a state is waited for, and who hears of that.
type patience struct {
	within time.Duration
	tell   func(format string, args ...any)
}

func (r *Roll) patient() patience { return patience{r.Within, r.Tell} }

// until repeats a look until it finds nothing, and says what it waits for.
func (w patience) until(ctx context.Context, look func() error) error {
	for end := time.Now().Add(w.within); ; {
		err := look()
		if final, ok := errors.AsType[finalError](err); ok {
			return final.error
		}
		if err == nil || refused(err) {
			return err
		}
		if time.Now().After(end) {
			return fmt.Errorf("after %s: %w", w.within, err)
		}
		w.tell("waiting: %v", err)
		if !wait.For(ctx, askEvery) {
			return ctx.Err()
		}
	}
}

// todo lists the nodes of another release: edges first, those that lead most last.
// One that is down goes before all, since no other can be spared until it is back.
func (all nodes) todo(release string) nodes {
	rest := slices.DeleteFunc(slices.Clone(all), func(n node) bool { return n.GetVersion() == release })
	slices.SortStableFunc(rest, func(a, b node) int {
		return cmp.Or(cmp.Compare(a.leads(), b.leads()), cmp.Compare(len(a.GetShards()), len(b.GetShards())))
	})
	if i := slices.IndexFunc(rest, node.isDown); i >= 0 {
		return slices.Concat(rest[i:i+1], rest[:i], rest[i+1:])
	}
	return rest
}
