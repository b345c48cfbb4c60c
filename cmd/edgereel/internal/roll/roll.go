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

	"github.com/edgereel/edgereel/client"
)

const askEvery = 500 * time.Millisecond

// Roll is one upgrade or rollback. It belongs to one goroutine.
type Roll struct {
	Nodes []*client.NodeCaller
	// To is the release that a node reports when it is done.
	To      string
	Restart func(ctx context.Context, node, region string) error
	// Pause is how long the cluster is watched after each node, Within how long a node may take.
	Pause, Within time.Duration
	Tell          func(format string, args ...any)
}

// Order checks the cluster, and lists the nodes that are not done.
func (r *Roll) Order(ctx context.Context) (names []string, err error) {
	all, err := r.calm(ctx, "")
	for _, n := range all.todo(r.To) {
		names = append(names, n.GetNode())
	}
	return names, err
}

// Run gives the nodes that it has restarted, also beside an error.
func (r *Roll) Run(ctx context.Context) (restarted []string, err error) {
	all, err := r.calm(ctx, "")
	for err == nil && len(all.todo(r.To)) > 0 {
		next := all.todo(r.To)[0]
		// The first release cannot hold. While it runs on a voter nothing needs to.
		if _, err := r.hold(ctx, true); err != nil {
			return restarted, err
		}
		r.Tell("%s: restarting, from %s to %s", next.GetNode(), next.GetVersion(), r.To)
		restarted = append(restarted, next.GetNode())
		all, err = r.one(ctx, next)
	}
	if err == nil && len(restarted) > 0 {
		_, err = r.hold(ctx, true)
	}
	return restarted, err
}

func (r *Roll) one(ctx context.Context, n node) (nodes, error) {
	limited, cancel := context.WithTimeout(ctx, r.Within)
	defer cancel()
	if err := r.Restart(limited, n.GetNode(), n.GetRegion()); err != nil {
		return nil, fmt.Errorf("restart %s: %w", n.GetNode(), err)
	}
	before, err := r.calm(ctx, n.GetNode())
	if err != nil {
		return nil, err
	}
	r.Tell("%s: serves again; watching for %s", n.GetNode(), r.Pause)
	if err := pause(ctx, r.Pause); err != nil {
		return nil, err
	}
	after, err := r.calm(ctx, n.GetNode())
	if err != nil {
		return nil, err
	}
	return after, after.refusedSince(before)
}

// Activate ends the hold on every node, and waits until all groups have the new version.
func (r *Roll) Activate(ctx context.Context) (release string, err error) {
	all, err := r.calm(ctx, "")
	if err != nil {
		return "", err
	}
	release = all[0].GetVersion()
	if others := all.todo(release); len(others) > 0 {
		return "", fmt.Errorf("%s runs %s and %s runs %s: end `edgereel cluster upgrade` first", all[0].GetNode(), release, others[0].GetNode(), others[0].GetVersion())
	}
	err = r.until(ctx, func() error {
		pending, err := r.hold(ctx, false)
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
func (r *Roll) hold(ctx context.Context, held bool) (pending []string, err error) {
	for _, n := range r.Nodes {
		groups, err := n.Hold(ctx, held)
		if err != nil && !firstRelease(err) {
			return nil, fmt.Errorf("%s: %w", n.Name(), err)
		}
		if len(groups) > 0 {
			pending = append(pending, n.Name())
		}
	}
	return pending, nil
}

// firstRelease tells a node that does not know a call.
func firstRelease(err error) bool { return client.CodeOf(err) == "unknown_procedure" }

// finalError is a reason to stop that waiting does not end.
type finalError struct{ error }

// until repeats a look until it finds nothing, and says what it waits for.
func (r *Roll) until(ctx context.Context, look func() error) error {
	for end := time.Now().Add(r.Within); ; {
		err := look()
		if final, ok := errors.AsType[finalError](err); ok {
			return final.error
		}
		if call, ok := errors.AsType[*client.Error](err); err == nil || ok && call.Effect == client.NotApplied {
			return err
		}
		if time.Now().After(end) {
			return fmt.Errorf("after %s: %w", r.Within, err)
		}
		r.Tell("waiting: %v", err)
		if err := pause(ctx, askEvery); err != nil {
			return err
		}
	}
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// todo lists the nodes of another release: edges first, those that lead most last.
func (all nodes) todo(release string) nodes {
	rest := slices.DeleteFunc(slices.Clone(all), func(n node) bool { return n.GetVersion() == release })
	slices.SortStableFunc(rest, func(a, b node) int {
		return cmp.Or(cmp.Compare(a.leads(), b.leads()), cmp.Compare(len(a.GetShards()), len(b.GetShards())))
	})
	return rest
}
