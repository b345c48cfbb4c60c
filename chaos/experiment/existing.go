package experiment

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api/faults"
	"github.com/edgereel/edgereel/chaos/hooks"
	"github.com/edgereel/edgereel/chaos/outside"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/util/wait"
)

// existing implements the stage interface for a cluster that is already running.
type existing struct {
	Existing
	cluster  string
	builds   []string
	progress func(string)

	// These fields are used to acquire and renew the clusterLock, which prevents
	// concurrent experiments. The begin method sets them.
	ask  *client.Client
	stop context.CancelFunc
	work sync.WaitGroup
}

// begin acquires the lock that excludes other experiments on the cluster.
func (in *existing) begin(ctx context.Context) error {
	var err error
	if in.ask, err = client.New(ctx, client.Config{Nodes: in.Nodes, CA: in.Roots}); err != nil {
		return fmt.Errorf("reach the cluster: %w", err)
	}
	t, err := newClusterLock(ctx, in.ask, in.Token, in.Nodes[0].Region)
	if err == nil {
		err = t.await(ctx, in.progress)
	}
	if err != nil {
		return errors.Join(err, in.close())
	}
	keeping, stop := context.WithCancel(context.WithoutCancel(ctx))
	in.stop = stop
	in.work.Go(func() { t.keep(keeping) })
	return nil
}

func (in *existing) close() error {
	if in.stop != nil {
		in.stop()
	}
	in.work.Wait()
	if in.ask == nil {
		return nil
	}
	return in.ask.Close()
}

func (in *existing) caller() hooks.Caller {
	return hooks.Caller{Token: in.Token, HTTP: http.DefaultClient}
}

// injectedByNode reports whether f is injected through the node's fault API.
func injectedByNode(f *scenario.Fault) bool { return slices.Contains(f.Needs, scenario.NeedFaults) }

// plan returns the actions that each fault would take in the cluster's current state.
// It fails if a fault cannot be injected.
func (in *existing) plan(ctx context.Context, r *run) ([]Planned, error) {
	var plan []Planned
	members := r.members()
	for _, i := range r.cfg.Scenario.Plan() {
		p := Planned{AtSeconds: i.At.Seconds(), Seconds: i.For.Seconds(), Fault: i.Fault.Name}
		refuse := func(err error) error {
			return fmt.Errorf("%s:%d: fault %s: %w", r.cfg.Scenario.Name, i.Line, i.Fault.Name, err)
		}
		if !slices.Contains(i.Fault.Levels, scenario.Live) {
			return nil, refuse(errors.New("not supported on an existing cluster; use `edgereel-chaos run`"))
		}
		for _, m := range i.Whom.Choose(members) {
			does, err := in.describe(ctx, i, m.Node)
			if err != nil {
				return nil, refuse(err)
			}
			p.Nodes, p.Does = append(p.Nodes, m.Node), append(p.Does, does...)
		}
		if len(p.Nodes) == 0 {
			return nil, refuse(fmt.Errorf("selector %q matches no node now", i.Whom))
		}
		plan = append(plan, p)
	}
	return plan, nil
}

// describe returns the shell commands or HTTP calls for a fault on one node.
func (in *existing) describe(ctx context.Context, i scenario.Injection, node string) ([]string, error) {
	if !injectedByNode(i.Fault) {
		step, err := in.Adapter.Step(ctx, node, i.Fault.Name)
		if err != nil {
			return nil, err
		}
		if step.Heal == "" {
			return []string{step.Make}, nil
		}
		return []string{step.Make, step.Heal}, nil
	}
	admin := in.Admins[node]
	if admin == "" {
		return nil, fmt.Errorf("the cluster file has no admin address of %s", node)
	}
	if err := in.caller().Ask(ctx, admin); err != nil {
		return nil, err
	}
	return []string{fmt.Sprintf("PUT http://%s%s%s %v", admin, faults.Path, i.Fault.Name, i.With)}, nil
}

func (in *existing) prepare(context.Context, scenario.Injection, []string) error { return nil }

// make injects a fault into the nodes. The fault ends even if the runner dies. A fault
// injected by a shell command is undone by a separate process (see outside.Guard). A
// fault injected through a node's API expires when the runner stops renewing it.
func (in *existing) make(ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	var heals []func(context.Context) error
	made := effect{heal: func(ctx context.Context) error {
		errs := make([]error, len(heals))
		var healing sync.WaitGroup
		for n, heal := range heals {
			healing.Go(func() { errs[n] = heal(ctx) })
		}
		healing.Wait()
		return errors.Join(errs...)
	}}
	for _, node := range nodes {
		heal, err := in.one(ctx, i, node)
		if heal != nil {
			heals = append(heals, heal)
		}
		if err != nil {
			return made, err
		}
	}
	return made, nil
}

// one injects a fault into one node.
func (in *existing) one(ctx context.Context, i scenario.Injection, node string) (heal func(context.Context) error, err error) {
	if !injectedByNode(i.Fault) {
		step, err := in.Adapter.Step(ctx, node, i.Fault.Name)
		if err != nil {
			return nil, err
		}
		return outside.Hold(ctx, in.Guard, step)
	}
	f := faults.Fault{Name: i.Fault.Name, With: i.With}
	if !i.Fault.Lasts {
		return nil, in.caller().Put(ctx, in.Admins[node], f)
	}
	if !i.Fault.Downs {
		return in.caller().Hold(ctx, []string{in.Admins[node]}, f)
	}
	// This fault makes the node exit, so a separate process (see outside.Guard) has to
	// restart the node.
	step, err := in.Adapter.Step(ctx, node, outside.Kill)
	if err != nil {
		return nil, err
	}
	step.Make = ""
	if heal, err = outside.Hold(ctx, in.Guard, step); err != nil {
		return nil, err
	}
	if f.Name != faults.DiskHang {
		return heal, in.caller().Put(ctx, in.Admins[node], f)
	}
	// The node keeps running until its disk timeout, so the fault must be renewed and removed.
	restart := heal
	release, err := in.caller().Hold(ctx, []string{in.Admins[node]}, f)
	if err != nil {
		return restart, err
	}
	return func(ctx context.Context) error { return errors.Join(release(ctx), restart(ctx)) }, nil
}

// backLimit is how long a healed node may take to respond.
const backLimit = 15 * time.Second

// ended waits up to backLimit for all nodes to respond. It returns an error message
// for each node that does not, keyed by node name.
func (in *existing) ended() map[string]string {
	ctx, cancel := context.WithTimeout(context.Background(), backLimit)
	defer cancel()
	silent := map[string]string{}
	for _, n := range in.Nodes {
		node, err := in.ask.Node(n.Name, in.Token)
		if err != nil {
			continue
		}
		for {
			if _, err = node.Status(ctx); err == nil || !wait.For(ctx, pollInterval) {
				break
			}
		}
		if err != nil {
			silent[n.Name] = fmt.Sprintf("does not respond: %v", err)
		}
	}
	return silent
}
