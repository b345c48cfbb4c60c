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
	"github.com/edgereel/edgereel/internal/wait"
)

// existing makes faults on a cluster that somebody else runs.
type existing struct {
	Existing
	cluster  string
	builds   []string
	progress func(string)

	// turn is held from begin to close.
	ask  *client.Client
	stop context.CancelFunc
	work sync.WaitGroup
}

// begin keeps other experiments away.
func (in *existing) begin(ctx context.Context) error {
	var err error
	if in.ask, err = client.New(ctx, client.Config{Nodes: in.Nodes, CA: in.Roots}); err != nil {
		return fmt.Errorf("reach the cluster: %w", err)
	}
	t, err := newTurn(ctx, in.ask, in.Token, in.Nodes[0].Region)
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

// within says that the node itself makes a fault.
func within(f *scenario.Fault) bool { return slices.Contains(f.Needs, scenario.NeedFaults) }

// plan says what every fault would do now, and fails for one that cannot be made.
func (in *existing) plan(ctx context.Context, r *run) ([]Planned, error) {
	var plan []Planned
	members := r.members()
	for _, i := range r.cfg.Scenario.Plan() {
		p := Planned{AtSeconds: i.At.Seconds(), Seconds: i.For.Seconds(), Fault: i.Fault.Name}
		refuse := func(err error) error {
			return fmt.Errorf("%s:%d: fault %s: %w", r.cfg.Scenario.Name, i.Line, i.Fault.Name, err)
		}
		if !slices.Contains(i.Fault.Levels, scenario.Live) {
			return nil, refuse(errors.New("it is only for clusters of its own; see `edgereel-chaos run`"))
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

// describe gives the lines or calls of a fault of one node.
func (in *existing) describe(ctx context.Context, i scenario.Injection, node string) ([]string, error) {
	if !within(i.Fault) {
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

// make makes a fault at every node, each guarded by a process of its own or by
// the node's lease.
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

// one makes a fault at one node.
func (in *existing) one(ctx context.Context, i scenario.Injection, node string) (heal func(context.Context) error, err error) {
	if !within(i.Fault) {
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
	// The node ends by it, and somebody has to start it again.
	step, err := in.Adapter.Step(ctx, node, outside.Kill)
	if err != nil {
		return nil, err
	}
	step.Make = ""
	if heal, err = outside.Hold(ctx, in.Guard, step); err != nil {
		return nil, err
	}
	return heal, in.caller().Put(ctx, in.Admins[node], f)
}

// backLimit is how long a healed node may take to answer.
const backLimit = 15 * time.Second

// ended names the nodes that do not answer although everything is healed.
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
			if _, err = node.Status(ctx); err == nil || !wait.For(ctx, lookEvery) {
				break
			}
		}
		if err != nil {
			silent[n.Name] = fmt.Sprintf("does not answer: %v", err)
		}
	}
	return silent
}
