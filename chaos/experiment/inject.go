package experiment

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment/processes"
	"github.com/edgereel/edgereel/chaos/faults"
	"github.com/edgereel/edgereel/chaos/links"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/timetext"
	"github.com/edgereel/edgereel/internal/wait"
)

// ErrNotHere means that a fault cannot be injected into a cluster of real processes.
var ErrNotHere = errors.New("cannot be injected into processes")

// effect is a handle to an injected fault. Its fields are:
//   - says: details to record in the timeline.
//   - heal: undoes the fault.
//   - watch: optional. It is polled during the fault and returns a description of a
//     violation, or "".
//   - packets: returns how many packets a network fault has affected.
//   - seen: optional. It is called after heal, and describes how the fault showed in the cluster.
//   - showed: set along with seen. It returns for how long the fault showed on every node.
//   - confirm: set along with seen. It returns an error unless the fault showed and has ended.
type effect struct {
	says    string
	heal    func(ctx context.Context) error
	watch   func(ctx context.Context) string
	packets func() uint64
	seen    func() string
	showed  func() time.Duration
	confirm func(ctx context.Context) error
}

// untilHealed runs the given function in a goroutine. Calling heal cancels the
// goroutine's context and waits for its result.
func untilHealed(ctx context.Context, work func(context.Context) error) (heal func(context.Context) error) {
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan error, 1)
	go func() { done <- work(ctx) }()
	return func(context.Context) error {
		stop()
		return <-done
	}
}

// injector injects one kind of fault into the given nodes. If it fails after
// terminating a node, it returns a heal function along with the error, so that the
// caller can restart the node.
type injector func(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error)

// injectors returns the implementation of each fault, by name.
func injectors() map[string]injector {
	m := map[string]injector{
		"kill": injectKill, "pause_kill": injectPauseKill, "crash_loop": injectCrashLoop, "pause": injectPause, "starve": injectStarve, "collector_down": injectCollectorDown, "stop": injectStop, "upgrade": injectStop,
		"overload": injectOverload, "lose_disk": injectLoseDisk, "flip_byte": injectFlipByte, "old_disk": injectOldDisk, "clone": injectClone,
		"certificate_expiry": injectExpiry, "double_submit": injectDouble, "module_swap": injectSwap,
		"join_twice": injectJoinTwice, "replaced_node": injectReplacedNode, "key_service_down": injectKeyServiceDown,
		"module_trap": injectBadGame, "module_runaway": injectBadGame, faultGrow: injectGrow, faultShrink: injectShrink,
	}
	for name := range linkRules() {
		m[name] = injectLink
	}
	m[faults.DiskHang] = injectHungDisk
	m[faultLoseArea] = injectLoseArea
	m["flap"] = injectFlap
	m[faultWallet] = injectUnreliableWallet
	m["dead_forwarder"] = injectDeadForwarder
	for _, name := range []string{faults.ClockJump, faults.ClockDrift, faults.DiskSlow, faults.DiskShort, faults.Snapshot, faults.MoveLeader} {
		m[name] = injectHooked
	}
	for _, name := range []string{faults.DiskFull, faults.FsyncError, faults.LoseUnsynced, faults.TornWrite} {
		m[name] = injectFatal
	}
	return m
}

func (in *spawned) make(ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	if keepsStopped(i.Fault.Name) || i.Fault.Name == "pause" {
		return injectHeld(in, ctx, i, nodes)
	}
	return injectors()[i.Fault.Name](in, ctx, i, nodes)
}

func (in *spawned) prepare(ctx context.Context, i scenario.Injection, nodes []string) error {
	if i.Fault.Name == "module_swap" {
		return in.pushNext(ctx)
	}
	return in.keepDisks(nodes)
}

// Check returns an error for each fault in s that the process runner does not support.
func Check(s *scenario.Scenario) error {
	if len(s.Method) == 0 {
		return fmt.Errorf("%s has no method: add a step, or watch an existing cluster with `edgereel-chaos live`", s.Name)
	}
	var errs []error
	known := injectors()
	for _, i := range s.Plan() {
		if known[i.Fault.Name] == nil {
			why := "a simulation may support it"
			if len(i.Fault.Needs) > 0 {
				why = fmt.Sprintf("it needs %s", i.Fault.Needs[0])
			}
			errs = append(errs, fmt.Errorf("%s:%d: fault %s %w: %s", s.Name, i.Line, i.Fault.Name, ErrNotHere, why))
		}
	}
	return errors.Join(errs...)
}

// NeedsFaults reports whether s requires nodes built with -tags faults.
func NeedsFaults(s *scenario.Scenario) bool {
	return slices.ContainsFunc(s.Plan(), func(i scenario.Injection) bool {
		return i.AtWin != "" || slices.Contains(i.Fault.Needs, scenario.NeedFaults)
	})
}

func injectKill(in *spawned, ctx context.Context, _ scenario.Injection, nodes []string) (effect, error) {
	if err := in.killAll(ctx, nodes); err != nil {
		return effect{heal: in.restartAll(nodes)}, err
	}
	return effect{heal: in.startAll(nodes)}, nil
}

func (in *spawned) killAll(ctx context.Context, nodes []string) error {
	return in.endAll(ctx, nodes, (*processes.Process).Kill)
}

// endAll signals each node in turn and waits for it to exit.
func (in *spawned) endAll(ctx context.Context, nodes []string, signal func(*processes.Process)) error {
	for _, name := range nodes {
		p, err := in.cluster.Node(name)
		if err != nil {
			return err
		}
		signal(p)
		if err := p.Wait(ctx); err != nil {
			return err
		}
	}
	return nil
}

// signalAll sends every node a signal.
func (in *spawned) signalAll(nodes []string, signal func(*processes.Process)) error {
	var errs []error
	for _, name := range nodes {
		p, err := in.cluster.Node(name)
		if err == nil {
			signal(p)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (in *spawned) startAll(nodes []string) func(context.Context) error {
	return func(context.Context) error {
		var errs []error
		for _, name := range nodes {
			errs = append(errs, in.cluster.Start(name))
		}
		return errors.Join(errs...)
	}
}

// restartAll returns a heal function that kills the nodes and then starts them. It is
// used when terminating the nodes failed partway, which may have left some of them
// running.
func (in *spawned) restartAll(nodes []string) func(context.Context) error {
	return func(ctx context.Context) error { return errors.Join(in.killAll(ctx, nodes), in.startAll(nodes)(ctx)) }
}

// injectStop shuts the nodes down gracefully. For an upgrade, they restart with
// Config.OtherBuild if it is set.
func injectStop(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	if err := in.endAll(ctx, nodes, (*processes.Process).Stop); err != nil {
		return effect{heal: in.restartAll(nodes)}, err
	}
	if i.Fault.Name == "upgrade" && in.run.cfg.OtherBuild != "" {
		in.cluster.Use(in.run.cfg.OtherBuild, nodes...)
	}
	return effect{heal: in.startAll(nodes)}, nil
}

func injectPause(in *spawned, _ context.Context, _ scenario.Injection, nodes []string) (effect, error) {
	resume := func(context.Context) error { return in.signalAll(nodes, (*processes.Process).Resume) }
	return effect{heal: resume}, in.signalAll(nodes, (*processes.Process).Pause)
}

// injectCrashLoop kills and restarts the nodes at a fixed interval.
func injectCrashLoop(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	every, err := timetext.Duration(i.With["every"])
	if err != nil {
		return effect{}, err
	}
	return effect{heal: untilHealed(ctx, func(loop context.Context) error {
		for {
			// Healing must not interrupt a kill, because a node can restart only after
			// it has exited.
			limited, cancel := context.WithTimeout(context.WithoutCancel(loop), faultLimit)
			err := in.killAll(limited, nodes)
			cancel()
			if err != nil {
				return err
			}
			if err := in.startAll(nodes)(loop); err != nil || !wait.For(loop, every) {
				return err
			}
		}
	})}, nil
}

// linkRules maps each link fault to a function that builds its rule from the
// parameters.
func linkRules() map[string]func(with map[string]string) links.Rule {
	share := func(with map[string]string) float64 {
		f, _ := strconv.ParseFloat(with["percent"], 64)
		return f / 100
	}
	span := func(with map[string]string, name string) time.Duration {
		d, _ := timetext.Duration(with[name])
		return d
	}
	cut := func(map[string]string) links.Rule { return links.Rule{Cut: true} }
	return map[string]func(map[string]string) links.Rule{
		"cut": cut, "black_hole": cut, "block_udp": cut, "mute": cut, "deaf": cut, "flap": cut,
		"delay": func(w map[string]string) links.Rule {
			return links.Rule{Delay: span(w, "by"), Jitter: span(w, "jitter")}
		},
		"loss":      func(w map[string]string) links.Rule { return links.Rule{Loss: share(w)} },
		"duplicate": func(w map[string]string) links.Rule { return links.Rule{Duplicate: share(w)} },
		"reorder":   func(w map[string]string) links.Rule { return links.Rule{Reorder: share(w), ReorderBy: span(w, "by")} },
		"corrupt":   func(w map[string]string) links.Rule { return links.Rule{Corrupt: share(w)} },
		"narrow": func(w map[string]string) links.Rule {
			kbit, _ := strconv.Atoi(w["kbit"])
			return links.Rule{BytesPerSecond: kbit * 125}
		},
	}
}

// injectLink applies a rule to the links of the given nodes.
func injectLink(in *spawned, _ context.Context, i scenario.Injection, nodes []string) (effect, error) {
	rule := linkRules()[i.Fault.Name](i.With)
	pairs := in.pairs(i, nodes)
	before := in.linkFaults.changed(pairs)
	id := in.linkFaults.set(rule, pairs)
	return effect{packets: func() uint64 { return in.linkFaults.changed(pairs) - before }, heal: func(context.Context) error {
		in.linkFaults.unset(id)
		return nil
	}}, nil
}

// injectFlap alternately cuts and restores the nodes' links.
func injectFlap(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	every, err := timetext.Duration(i.With["every"])
	if err != nil {
		return effect{}, err
	}
	pairs := in.pairs(i, nodes)
	before := in.linkFaults.changed(pairs)
	heal := untilHealed(ctx, func(loop context.Context) error {
		for {
			id := in.linkFaults.set(links.Rule{Cut: true}, pairs)
			again := wait.For(loop, every)
			in.linkFaults.unset(id)
			if !again || !wait.For(loop, every) {
				return nil
			}
		}
	})
	return effect{packets: func() uint64 { return in.linkFaults.changed(pairs) - before }, heal: heal}, nil
}

// pairs returns the links that a fault affects, as (from, to) pairs. They connect the
// given nodes with the peers that i.Peer selects, or with all other nodes if i.Peer is
// not set.
func (in *spawned) pairs(i scenario.Injection, nodes []string) [][2]string {
	chosen := map[string]bool{}
	for _, n := range nodes {
		chosen[n] = true
	}
	var peers []string
	if i.Fault.Name == "block_udp" {
		peers = nil // traffic between nodes is unaffected
	} else if i.Peer.IsZero() {
		peers = in.cluster.Names()
	} else {
		for _, m := range i.Peer.Choose(in.run.members()) {
			peers = append(peers, m.Node)
		}
	}
	if i.Fault.Players {
		peers = append(peers, links.Players)
	}
	var pairs [][2]string
	for _, n := range nodes {
		for _, p := range peers {
			if p == n {
				continue
			}
			if i.Fault.Name != "deaf" {
				pairs = append(pairs, [2]string{n, p})
			}
			if i.Fault.Name != "mute" && !chosen[p] {
				pairs = append(pairs, [2]string{p, n})
			}
		}
	}
	return pairs
}
