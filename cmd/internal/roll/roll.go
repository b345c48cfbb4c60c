// Package roll performs rolling upgrades and rollbacks, one node at a time.
//
// A node is restarted only while all other voters are healthy and their replicas agree.
// The cluster does not switch to a newer ledger version until Activate is called. The
// caller is responsible for installing the binary on each node.
package roll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

const askEvery = 500 * time.Millisecond

// Caller makes calls to one node. *client.NodeCaller implements it.
type Caller interface {
	Name() string
	Status(ctx context.Context) (*edgereelv1.StatusResponse, error)
	Telemetry(ctx context.Context) (*edgereelv1.GetTelemetryResponse, error)
	HashAt(ctx context.Context, shard uint32, seq uint64) (string, error)
	Hold(ctx context.Context, held bool) (pending []uint32, err error)
	Activate(ctx context.Context) (pending []uint32, err error)
}

// Roll is one upgrade or rollback. It is not safe for concurrent use.
type Roll struct {
	Nodes []Caller
	// To is the target release, as nodes report it in their status.
	To      string
	Restart func(ctx context.Context, node string) error
	// Check, if not nil, must succeed for every node but the stopped edges before any is restarted.
	Check func(ctx context.Context, node string) error
	// Pause is how long to monitor the cluster after each restart. Within is the
	// timeout for restarting a node. It applies again to the wait for the cluster to
	// become healthy.
	Pause, Within time.Duration
	Tell          func(format string, args ...any)
	// WaitWhileGaining starts the wait for a healthy cluster again whenever the replicas' lag
	// reaches a new low.
	WaitWhileGaining bool

	// touched lists the nodes that this run has restarted, and stopped the edges that it ignores.
	touched, stopped []string
}

// Order checks the cluster and returns the nodes that still need a restart, in restart
// order.
func (r *Roll) Order(ctx context.Context) (names []string, err error) {
	all, err := r.begin(ctx)
	for _, n := range all.todo(r.To) {
		names = append(names, n.GetNode())
	}
	return names, err
}

// Run restarts every node that is not on the target release. It returns the nodes
// restarted so far, even on error.
func (r *Roll) Run(ctx context.Context) (restarted []string, err error) {
	all, err := r.begin(ctx)
	restarted = r.rollBackStopped(ctx, all)
	for err == nil && len(all.todo(r.To)) > 0 {
		next := all.todo(r.To)[0]
		if err := all.hold(ctx); err != nil {
			return restarted, err
		}
		r.Tell("%s: restarting, from %s to %s", next.GetNode(), cmp.Or(next.GetVersion(), "stopped"), r.To)
		restarted = append(restarted, next.GetNode())
		all, err = r.restartNode(ctx, next.GetNode(), all)
	}
	if err == nil && len(restarted) > 0 {
		err = all.hold(ctx)
	}
	return restarted, err
}

// begin waits until the restarts can start safely and returns the state of the
// cluster.
func (r *Roll) begin(ctx context.Context) (nodes, error) {
	r.touched = nil
	if precedes(r.To, oldestRelease) {
		return nil, fmt.Errorf("no node was restarted, because a cluster cannot roll to v%s, which is older than v%s", r.To, oldestRelease)
	}
	if err := r.checkHosts(ctx); err != nil {
		return nil, err
	}
	all, err := r.awaitHealthy(ctx, r.retry(), func(all nodes) error { return all.serveButOne(r.To) })
	if err == nil {
		err = all.mayGoTo(r.To)
	}
	if err == nil {
		err = all.checkActivated(ctx)
	}
	if err != nil {
		return nil, err
	}
	return all, nil
}

// checkHosts runs Check, and names every node for which it fails.
func (r *Roll) checkHosts(ctx context.Context) error {
	if r.Check == nil {
		return nil
	}
	var all nodes
	if err := r.retry().until(ctx, func() (err error) { all, err = r.ask(ctx); return err }); err != nil {
		return err
	}
	var failed []string
	for _, n := range slices.DeleteFunc(all, func(n node) bool { return n.stopped }) {
		limited, cancel := context.WithTimeout(ctx, r.Within)
		if err := r.Check(limited, n.GetNode()); err != nil {
			failed = append(failed, fmt.Sprintf("%s (%v)", n.GetNode(), err))
		}
		cancel()
	}
	if len(failed) > 0 {
		return fmt.Errorf("no node was restarted, because --check failed for %s: fix that, and run the command again", strings.Join(failed, ", "))
	}
	return nil
}

// restartNode restarts one node and returns the new status of all nodes. It detects
// new failures by comparing with their status from before the restart.
func (r *Roll) restartNode(ctx context.Context, name string, before nodes) (nodes, error) {
	r.touched = append(r.touched, name)
	limited, cancel := context.WithTimeout(ctx, r.Within)
	defer cancel()
	if err := r.Restart(limited, name); err != nil {
		if errors.Is(limited.Err(), context.DeadlineExceeded) {
			err = fmt.Errorf("the command did not finish within %s (%w): make sure that it is no longer running, and allow more time with --timeout", r.Within, err)
		}
		return nil, fmt.Errorf("restart %s: %w", name, err)
	}
	after, err := r.awaitHealthy(ctx, r.retry(), func(all nodes) error { return all.serveWith(name, r.To) })
	if err == nil {
		err = after.failedSince(before.forget(name), ownFaults)
	}
	if err != nil {
		return nil, err
	}
	r.Tell("%s: serving again; watching for %s", name, r.Pause)
	return r.watch(ctx, name, after)
}

// Release returns the release that all nodes run. It fails if [Roll.Activate] would not begin.
func (r *Roll) Release(ctx context.Context) (string, error) {
	_, release, err := r.awaitOneRelease(ctx)
	return release, err
}

func (r *Roll) awaitOneRelease(ctx context.Context) (all nodes, release string, err error) {
	if all, err = r.awaitHealthy(ctx, r.retry(), nodes.serve); err != nil {
		return nil, "", err
	}
	first := all.view()[0]
	release = first.GetVersion()
	if others := all.todo(release); len(others) > 0 {
		return nil, "", fmt.Errorf("%s runs %s and %s runs %s: finish `edgereel cluster upgrade` first", first.GetNode(), release, others[0].GetNode(), others[0].GetVersion())
	}
	return all, release, nil
}

// Activate allows every node to switch to the new rules, and waits until all Raft groups use
// them. The caller must first show the RTPs that fall; see [Switches].
func (r *Roll) Activate(ctx context.Context) (release string, err error) {
	all, release, err := r.awaitOneRelease(ctx)
	if err != nil {
		return "", err
	}
	err = r.retry().until(ctx, func() error {
		pending, err := all.release(ctx)
		if err == nil && len(pending) > 0 {
			err = fmt.Errorf("groups of %q still use the earlier version", pending)
		}
		return err
	})
	if err != nil {
		return "", &client.Error{Effect: client.Unknown, Code: "partly_activated", Err: err, Hint: "Run the command again. Do not roll back: some shards may already use the new version."}
	}
	return release, nil
}

// hold sets the upgrade hold on every node that is up, which is enough to keep the cluster from
// activating newer rules during the restarts.
func (all nodes) hold(ctx context.Context) error {
	for _, n := range all {
		if n.down != nil {
			continue
		}
		pending, err := n.caller.Hold(ctx, true)
		if err != nil {
			return fmt.Errorf("%s: %w", n.GetNode(), err)
		}
		if len(pending) > 0 && n.runsOldest() {
			return notActivated(n.GetNode())
		}
	}
	return nil
}

// release lets every node that is up activate, and returns those whose groups have not done so yet.
func (all nodes) release(ctx context.Context) (pending []string, err error) {
	for _, n := range all {
		if n.down != nil {
			continue
		}
		groups, err := n.caller.Activate(ctx)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", n.GetNode(), err)
		}
		if len(groups) > 0 {
			pending = append(pending, n.GetNode())
		}
	}
	return pending, nil
}

// refused reports whether err is a permanent rejection, such as an invalid token.
func refused(err error) bool {
	call, ok := errors.AsType[*client.Error](err)
	return ok && call.Effect == client.NotApplied
}

// finalError marks an error that must not be retried.
type finalError struct{ error }

// gainingError marks a failed check after which a snapshot or the replicas have got further than before.
type gainingError struct{ error }

func (e gainingError) Unwrap() error { return e.error }

// retryPolicy holds the timeout and the progress callback of a wait.
type retryPolicy struct {
	within time.Duration
	tell   func(format string, args ...any)
	// whileGaining starts the timeout again after each gainingError.
	whileGaining bool
}

func (r *Roll) retry() retryPolicy { return retryPolicy{r.Within, r.Tell, r.WaitWhileGaining} }

// until retries a check until it succeeds, it fails permanently, or the timeout
// expires. It reports each temporary failure as a progress message.
func (w retryPolicy) until(ctx context.Context, look func() error) error {
	for end := time.Now().Add(w.within); ; {
		err := look()
		if final, ok := errors.AsType[finalError](err); ok {
			return final.error
		}
		if err == nil || refused(err) {
			return err
		}
		if w.whileGaining && errors.As(err, new(gainingError)) {
			end = time.Now().Add(w.within)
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

// todo returns the nodes that do not yet run the given release, in restart order. A
// node that is down comes first, because no other node can be restarted until it is
// back. Edge nodes come next, and the nodes that lead the most shards come last.
func (all nodes) todo(release string) nodes {
	rest := slices.DeleteFunc(slices.Clone(all), func(n node) bool { return n.stopped || n.GetVersion() == release })
	slices.SortStableFunc(rest, func(a, b node) int {
		return cmp.Or(cmp.Compare(a.leads(), b.leads()), cmp.Compare(len(a.GetShards()), len(b.GetShards())))
	})
	if i := slices.IndexFunc(rest, node.isDown); i >= 0 {
		return slices.Concat(rest[i:i+1], rest[:i], rest[i+1:])
	}
	return rest
}
