package experiment

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/edgereel/edgereel/api/faults"
	"github.com/edgereel/edgereel/chaos/links"
	"github.com/edgereel/edgereel/chaos/processes"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/wait"
)

// ErrNotHere means that this level cannot make a fault.
var ErrNotHere = errors.New("cannot be made on processes")

// effect is a fault that was made. heal undoes it; watch, where there is one,
// is asked every moment while it lasts and says what must not be. packets counts
// those that a fault of links has met. says is what was drawn, for the timeline.
type effect struct {
	says    string
	heal    func(ctx context.Context) error
	watch   func(ctx context.Context) string
	packets func() uint64
}

// untilHealed runs work beside the fault. The heal that it returns ends work's context and
// waits for its result.
func untilHealed(ctx context.Context, work func(context.Context) error) (heal func(context.Context) error) {
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan error, 1)
	go func() { done <- work(ctx) }()
	return func(context.Context) error {
		stop()
		return <-done
	}
}

// maker makes one sort of fault on the chosen nodes. Once it has ended a node it gives a
// heal, also with an error.
type maker func(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error)

// makers lists the faults that processes can have.
func makers() map[string]maker {
	m := map[string]maker{
		"kill": makeKill, "pause_kill": makePauseKill, "crash_loop": makeCrashLoop, "pause": makePause, "starve": makeStarve, "collector_down": makeSilence, "stop": makeStop, "upgrade": makeStop,
		"overload": makeOverload, "lose_disk": makeLoseDisk, "flip_byte": makeFlipByte, "old_disk": makeOldDisk,
		"certificate_expiry": makeExpiry, "double_submit": makeDouble, "module_swap": makeSwap,
		"join_twice": makeJoinTwice, "replaced_node": makeReplacedNode, "key_service_down": makeKeyServiceDown,
		"module_trap": makeBadGame, "module_runaway": makeBadGame,
	}
	for name := range linkRules() {
		m[name] = makeLink
	}
	m["flap"] = makeFlap
	m["dead_forwarder"] = makeDeadForwarder
	for _, name := range []string{faults.ClockJump, faults.ClockDrift, faults.DiskSlow, faults.DiskShort, faults.Snapshot, faults.MoveLeader} {
		m[name] = makeHooked
	}
	for _, name := range []string{faults.DiskHang, faults.DiskFull, faults.FsyncError, faults.LoseUnsynced, faults.TornWrite} {
		m[name] = makeFatal
	}
	return m
}

func (in *spawned) make(ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	return makers()[i.Fault.Name](in, ctx, i, nodes)
}

func (in *spawned) prepare(ctx context.Context, i scenario.Injection, nodes []string) error {
	if i.Fault.Name == "module_swap" {
		return in.pushNext(ctx)
	}
	return in.keepDisks(nodes)
}

// Check says which faults of a scenario cannot be made on processes; nothing is
// started then.
func Check(s *scenario.Scenario) error {
	var errs []error
	known := makers()
	for _, i := range s.Plan() {
		if known[i.Fault.Name] == nil {
			why := "the simulation may have it"
			if len(i.Fault.Needs) > 0 {
				why = fmt.Sprintf("it needs %s", i.Fault.Needs[0])
			}
			errs = append(errs, fmt.Errorf("%s:%d: fault %s %w: %s", s.Name, i.Line, i.Fault.Name, ErrNotHere, why))
		}
	}
	return errors.Join(errs...)
}

// NeedsFaults says that a scenario has faults that only builds with the tag
// faults take.
func NeedsFaults(s *scenario.Scenario) bool {
	return slices.ContainsFunc(s.Plan(), func(i scenario.Injection) bool { return slices.Contains(i.Fault.Needs, scenario.NeedFaults) })
}

func makeKill(in *spawned, ctx context.Context, _ scenario.Injection, nodes []string) (effect, error) {
	if err := in.killAll(ctx, nodes); err != nil {
		return effect{heal: in.restartAll(nodes)}, err
	}
	return effect{heal: in.startAll(nodes)}, nil
}

func (in *spawned) killAll(ctx context.Context, nodes []string) error {
	return in.endAll(ctx, nodes, (*processes.Process).Kill)
}

// endAll sends one node after the other a signal, and waits until it has ended.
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

// restartAll is the heal of a fault that failed while it ended nodes: some may run still.
func (in *spawned) restartAll(nodes []string) func(context.Context) error {
	return func(ctx context.Context) error { return errors.Join(in.killAll(ctx, nodes), in.startAll(nodes)(ctx)) }
}

// makeStop ends the nodes as planned. The other build of an upgrade is the
// same program unless the run was given another one.
func makeStop(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	if err := in.endAll(ctx, nodes, (*processes.Process).Stop); err != nil {
		return effect{heal: in.restartAll(nodes)}, err
	}
	if i.Fault.Name == "upgrade" && in.run.cfg.OtherBuild != "" {
		in.cluster.Use(in.run.cfg.OtherBuild, nodes...)
	}
	return effect{heal: in.startAll(nodes)}, nil
}

func makePause(in *spawned, _ context.Context, _ scenario.Injection, nodes []string) (effect, error) {
	resume := func(context.Context) error { return in.signalAll(nodes, (*processes.Process).Resume) }
	return effect{heal: resume}, in.signalAll(nodes, (*processes.Process).Pause)
}

// makeCrashLoop kills the nodes as often as asked for; in between they start.
func makeCrashLoop(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	every, err := time.ParseDuration(i.With["every"])
	if err != nil {
		return effect{}, err
	}
	return effect{heal: untilHealed(ctx, func(loop context.Context) error {
		for {
			// The heal does not cut a kill short: a node starts only once its process has ended.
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

// linkRules are the faults of links, made from their parameters.
func linkRules() map[string]func(with map[string]string) links.Rule {
	share := func(with map[string]string) float64 {
		f, _ := strconv.ParseFloat(with["percent"], 64)
		return f / 100
	}
	span := func(with map[string]string, name string) time.Duration {
		d, _ := time.ParseDuration(with[name])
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

// makeLink sets a rule on the ways of the chosen nodes.
func makeLink(in *spawned, _ context.Context, i scenario.Injection, nodes []string) (effect, error) {
	rule := linkRules()[i.Fault.Name](i.With)
	pairs := in.pairs(i, nodes)
	before := in.ways.changed(pairs)
	id := in.ways.set(rule, pairs)
	return effect{packets: func() uint64 { return in.ways.changed(pairs) - before }, heal: func(context.Context) error {
		in.ways.unset(id)
		return nil
	}}, nil
}

// makeFlap cuts and heals in turn.
func makeFlap(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	every, err := time.ParseDuration(i.With["every"])
	if err != nil {
		return effect{}, err
	}
	pairs := in.pairs(i, nodes)
	before := in.ways.changed(pairs)
	heal := untilHealed(ctx, func(loop context.Context) error {
		for {
			id := in.ways.set(links.Rule{Cut: true}, pairs)
			again := wait.For(loop, every)
			in.ways.unset(id)
			if !again || !wait.For(loop, every) {
				return nil
			}
		}
	})
	return effect{packets: func() uint64 { return in.ways.changed(pairs) - before }, heal: heal}, nil
}

// pairs are the one-way ways a fault of links is on: between the nodes and
// their peers, or everybody.
func (in *spawned) pairs(i scenario.Injection, nodes []string) [][2]string {
	chosen := map[string]bool{}
	for _, n := range nodes {
		chosen[n] = true
	}
	var peers []string
	if i.Fault.Name == "block_udp" {
		peers = nil // nodes hear each other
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
