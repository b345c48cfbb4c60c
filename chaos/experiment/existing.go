package experiment

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/chaos/experiment/outside"
	"github.com/edgereel/edgereel/chaos/faults"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/termtext"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/peers/reach"
)

// existing implements the stage interface for a cluster that is already running.
type existing struct {
	Existing
	run       *run
	claims    token.Claims
	cluster   string
	builds    []string
	progress  func(string)
	warnings  []string
	rehearsal *Rehearsal
	// startSeq has, for each shard, a sequence number that every replica had before the run.
	startSeq map[uint32]uint64
	// homeOf has each shard's home region.
	homeOf map[uint32]string
	// advertised has the nodes' TCP ports, and watched those that the run checks.
	advertised []reach.Port
	watched    []*watchedPort
	scope      scope
	// ask makes the calls that are not recorded in the history.
	ask *client.Client
	// hold is outside.Hold, except in tests that run in virtual time.
	hold func(context.Context, []string, outside.Step) (func(context.Context) error, error)
	// unhealed is set if a fault may have outlasted its healing.
	unhealed atomic.Bool

	// The begin method sets these fields.
	lock     *clusterLock
	runToken *edgereelv1.IssueTokenResponse
	observer *observer
	// overlapped has the ended faults whose healing is yet to be checked. It has room for all.
	overlapped chan *tracker
	// background lasts until close, even if the run is interrupted.
	background context.Context
	stop       context.CancelFunc
	work       sync.WaitGroup
	// takenBack describes the withdrawals at the end.
	takenBack string
}

// existing returns the run's stage, or nil if the run has started its own cluster.
func (r *run) existing() *existing {
	in, _ := r.stage.(*existing)
	return in
}

func (in *existing) warn(format string, args ...any) {
	in.warnings = append(in.warnings, fmt.Sprintf(format, args...))
}

// begin excludes other experiments, writes the run to the audit log and starts observing the nodes.
func (in *existing) begin(ctx context.Context) (err error) {
	if err := in.checkOtherBrands(ctx); err != nil {
		return err
	}
	if in.lock, err = newClusterLock(ctx, in.ask, in.Token, in.run.homes[0]); err != nil {
		return err
	}
	if err := in.lock.await(ctx, in.progress); err != nil {
		return err
	}
	background, stop := context.WithCancel(context.WithoutCancel(ctx))
	in.background, in.stop = background, stop
	if err := in.logStart(background); err != nil {
		return errors.Join(err, in.close())
	}
	in.work.Go(func() { in.lock.keep(background) })
	in.observer, in.overlapped = newObserver(), make(chan *tracker, len(in.rehearsal.Faults))
	for _, n := range in.Nodes {
		in.work.Go(func() { in.observer.poll(background, in.ask, n.Name, in.Token) })
	}
	for _, p := range in.watched {
		in.work.Go(func() { p.poll(background) })
	}
	return nil
}

// close releases the lock and takes the money back. The ledgers have been copied by now, so the
// history need not have these withdrawals.
func (in *existing) close() error {
	in.stop()
	in.work.Wait()
	in.takenBack = in.takeBack(context.WithoutCancel(in.background))
	in.progress(in.takenBack)
	return nil
}

func (in *existing) caller() faults.Caller {
	return faults.Caller{Token: in.Token, HTTP: http.DefaultClient}
}

// injectedByNode reports whether f is injected through the node's fault API.
func injectedByNode(f *scenario.Fault) bool { return slices.Contains(f.Needs, scenario.NeedFaults) }

// plan returns the actions that each fault would take in the cluster's current state.
// It fails if a fault cannot be injected.
func (in *existing) plan(ctx context.Context, r *run) ([]Planned, error) {
	plan := []Planned{}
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

// step returns the shell commands for a fault on one node. The variables are part of their text,
// so that the commands of a dry run can be pasted into a shell.
func (in *existing) step(ctx context.Context, i scenario.Injection, node string) (outside.Step, error) {
	if in.Inject == "" {
		return in.Adapter.Step(ctx, node, i.Fault.Name)
	}
	region := in.Nodes[slices.IndexFunc(in.Nodes, func(n client.Node) bool { return n.Name == node })].Region
	export := fmt.Sprintf("export NODE=%s REGION=%s FAULT=%s FAULT_SECONDS=%.0f; ",
		termtext.ShellWord(node), termtext.ShellWord(region), i.Fault.Name, math.Ceil(i.For.Seconds()))
	return outside.Step{Make: export + in.Inject, Heal: export + in.Heal}, nil
}

// describe returns the shell commands or HTTP calls for a fault on one node.
func (in *existing) describe(ctx context.Context, i scenario.Injection, node string) ([]string, error) {
	if !injectedByNode(i.Fault) {
		step, err := in.step(ctx, i, node)
		if err != nil {
			return nil, err
		}
		if step.Heal == "" {
			return []string{step.Make}, nil
		}
		return []string{step.Make, step.Heal}, nil
	}
	if in.Inject != "" {
		return nil, errors.New("only a test build can inject this fault, not --inject; name the fault that the other nodes will see, such as kill")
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

// healLimit is how long the run waits for a heal command and its retries.
const healLimit = 5 * time.Minute

// make injects a fault into all its nodes at once. The fault ends even if the runner dies.
// A fault injected by a shell command is undone by a separate process (see outside.Guard). A
// fault injected through a node's API expires when the runner stops renewing it.
func (in *existing) make(ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	var made effect
	in.scope.add(nodes)
	stopTracking := func() {}
	if in.needsEvidence(i) {
		t := in.track(i, nodes)
		made.seen, made.showed, made.confirm, stopTracking = t.describe, t.showed, t.confirm, t.stop
	}
	heals := make([]func(context.Context) error, len(nodes))
	made.heal = func(ctx context.Context) error {
		stopTracking()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), healLimit)
		defer cancel()
		err := allAtOnce(len(nodes), func(n int) error {
			if heals[n] == nil {
				return nil
			}
			return in.withoutOutput("--heal", nodes[n], heals[n](ctx))
		})
		if err != nil {
			in.unhealed.Store(true)
		}
		return err
	}
	return made, allAtOnce(len(nodes), func(n int) (err error) {
		heals[n], err = in.one(ctx, i, nodes[n])
		return in.withoutOutput("--inject", nodes[n], err)
	})
}

// withoutOutput shows the error of a user's command, and returns one that is fit for the report.
// The command's output may have secrets, such as a key in a URL.
func (in *existing) withoutOutput(flag, node string, err error) error {
	if err == nil || in.Inject == "" {
		return err
	}
	in.progress(fmt.Sprintf("%s for %s: %v", flag, node, err))
	return fmt.Errorf("the command of %s did not succeed for %s; the run printed the reason, but did not save it", flag, node)
}

// allAtOnce calls do concurrently for each index below count, and joins the errors.
func allAtOnce(count int, do func(int) error) error {
	errs := make([]error, count)
	var work sync.WaitGroup
	for n := range count {
		work.Go(func() { errs[n] = do(n) })
	}
	work.Wait()
	return errors.Join(errs...)
}

// one injects a fault into one node.
func (in *existing) one(ctx context.Context, i scenario.Injection, node string) (heal func(context.Context) error, err error) {
	if !injectedByNode(i.Fault) {
		step, err := in.step(ctx, i, node)
		if err != nil {
			return nil, err
		}
		return in.hold(ctx, in.Guard, step)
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
	if heal, err = in.hold(ctx, in.Guard, step); err != nil {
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

// backLimit is how long a healed node may take to respond, unless heal.within is longer.
const backLimit = 15 * time.Second

// patience is how long the cluster may take to become healthy.
func (in *existing) patience() time.Duration {
	return max(backLimit, time.Duration(in.run.cfg.Scenario.Heal.Within))
}

// await polls until problem returns "" or the patience runs out, and returns the last result.
func (in *existing) await(ctx context.Context, problem func(statuses) string) string {
	ctx, cancel := context.WithTimeout(ctx, in.patience())
	defer cancel()
	for {
		if text := problem(in.observer.view()); text == "" || !wait.For(ctx, pollInterval) {
			return text
		}
	}
}

// ended waits for all nodes to respond, and returns those that do not.
func (in *existing) ended() map[string]string {
	silent := map[string]string{}
	in.await(in.background, func(now statuses) (problem string) {
		clear(silent)
		for _, n := range in.Nodes {
			if now[n.Name] == nil {
				problem = "does not respond"
				silent[n.Name] = problem
			}
		}
		return problem
	})
	return silent
}
