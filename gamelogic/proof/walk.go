package proof

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/bits"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/edgereel/edgereel/gamelogic"
)

// closed takes the place of the next state's index if a step ends the round.
const closed = -1

// position is a node in the graph of a round: a state and the actions offered in it.
type position struct {
	state    []byte
	offered  []string
	actions  []*action
	refusals []refusal // see settle
	// declared is the action that the module's own strategy picks here, as an index
	// into actions.
	declared int
}

// action is one combination of action and choice at a position, with its outcomes.
type action struct {
	position    int
	name        string
	choice      uint32
	refused     bool // the module rejects this choice at this position
	refusalFuel int64
	leaves      uint64 // number of draw sequences, or its lowest estimate until they are enumerated
	counts      map[outcome]uint64
	edges       []edge      // in no particular order
	parts       partsByOdds // nil unless the breakdown needs them

	hasChoices bool
	seen       []seenEdge // the outcomes after which the player's moves matter; see walk.observe
	reward     *big.Rat   // in a beliefGraph, the gain over the declared strategy; nil means 0
}

// String names the move.
func (a *action) String() string {
	if a.hasChoices {
		return fmt.Sprintf("%s %d", a.name, a.choice)
	}
	return a.name
}

// graph holds the positions of a round.
type graph struct{ positions []*position }

// edge is a transition between round states. It groups the draw sequences (leaves)
// that have the same next state, win and probability.
type edge struct {
	to     int // index of the next position, or the constant closed
	win    int64
	weight *big.Rat // total probability of those leaves; edges share it, so it must not be changed
}

// outcome is the map key under which equivalent draw sequences are counted. hi and lo
// hold the 128-bit product of a sequence's draw bounds. The sequence's probability is
// 1 divided by that product.
type outcome struct {
	to     int
	win    int64
	hi, lo uint64
}

// probability returns the total probability of n such draw sequences.
func (k outcome) probability(n uint64) *big.Rat {
	return new(big.Rat).SetFrac(new(big.Int).SetUint64(n), sum{k.hi, k.lo}.int())
}

// weights lets edges share their probabilities, of which most games have only a few.
type weights map[[3]uint64]*big.Rat

func (w weights) of(k outcome, n uint64) *big.Rat {
	key := [3]uint64{n, k.hi, k.lo}
	if w[key] == nil {
		w[key] = k.probability(n)
	}
	return w[key]
}

// walk holds the graph of round states during an enumeration. Each worker modifies
// only its own share of the work, and holds mu to look up a state.
type walk struct {
	m    *gamelogic.Module
	cfg  ExactConfig
	work *work // queue for the current batch of actions
	// sampledLeaves is the survey's lower bound on the number of draw sequences.
	sampledLeaves uint64
	observer      *observer     // nil unless presentations are recorded
	reader        *winReader    // nil without a breakdown
	moves         atomic.Uint64 // actions of all positions
	refusals      uint64        // those of them that the module refuses; it changes only between batches
	// begun is the size before an unfinished batch, or zero. How far that batch got depends on the workers.
	begun Size

	mu    sync.Mutex // guards what follows; held for map reads and writes only
	index map[string]int
	graph
	fresh  []*action // actions not enumerated yet
	leaves sum       // of all actions
	done   uint64    // draw sequences enumerated so far
	// The bytes that the breakdown has read, and the rows of its tallies.
	readBytes, partRows uint64

	telling sync.Mutex // serializes calls of Progress
	told    uint64
}

func newWalk(m *gamelogic.Module, cfg ExactConfig) *walk {
	w := &walk{m: m, cfg: cfg, index: map[string]int{}}
	w.positionOf(nil, []string{m.Manifest().Actions[0].Name})
	// A round always opens with choice 0.
	w.fresh, w.positions[0].actions = w.fresh[:1], w.positions[0].actions[:1]
	return w
}

// positionOf returns the index of a position, adding it if it is new. A position is
// identified by both its state and its offered actions.
func (w *walk) positionOf(state []byte, actions []string) int {
	key := strings.Join(actions, ",") + "\x00" + string(state)
	w.mu.Lock()
	defer w.mu.Unlock()
	if at, ok := w.index[key]; ok {
		return at
	}
	at := len(w.positions)
	p := &position{state: slices.Clone(state), offered: actions}
	for _, name := range actions {
		for choice := range choices(w.m, name) {
			a := &action{position: at, name: name, choice: choice, hasChoices: choices(w.m, name) > 1}
			p.actions = append(p.actions, a)
			w.fresh = append(w.fresh, a)
		}
	}
	w.moves.Add(uint64(len(p.actions)))
	w.index[key] = at
	w.positions = append(w.positions, p)
	return at
}

// choices returns the number of choices of an action, which is at least 1.
func choices(m *gamelogic.Module, action string) uint32 {
	a, _ := m.Manifest().Action(action)
	return max(1, a.Choices)
}

// size returns the numbers of states and draw sequences known so far. It uses
// estimates for actions that have not been enumerated.
func (w *walk) size() Size {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.leaves.hi > 0 {
		return Size{uint64(len(w.positions)), math.MaxUint64}
	}
	return Size{uint64(len(w.positions)), w.leaves.lo}
}

// setLeaves replaces the number of an action's draw sequences.
func (w *walk) setLeaves(a *action, leaves uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	lo, borrow := bits.Sub64(w.leaves.lo, a.leaves, 0)
	w.leaves, a.leaves = sum{w.leaves.hi - borrow, lo}, leaves
	w.leaves.add(0, leaves)
}

func saturate(a, b uint64) uint64 {
	if a+b < a {
		return 1<<64 - 1
	}
	return a + b
}

// stateOf returns the state in which an action is taken.
func (w *walk) stateOf(a *action) []byte {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.positions[a.position].state
}

// walked adds to the count of enumerated draw sequences and reports progress.
func (w *walk) walked(leaves uint64) (done uint64) {
	w.mu.Lock()
	w.done += leaves
	done = w.done
	w.mu.Unlock()
	if w.cfg.Progress != nil {
		w.telling.Lock()
		defer w.telling.Unlock()
		w.told = max(w.told, done) // workers may arrive out of order
		w.cfg.Progress(w.told, max(w.told, w.size().Leaves))
	}
	return done
}

// collect adds the outcome counts from a worker's finished unit of work to the
// action's totals.
func (w *walk) collect(a *action, counts map[outcome]uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if a.counts == nil {
		a.counts = make(map[outcome]uint64, len(counts))
	}
	for k, n := range counts {
		a.counts[k] += n
	}
}

// all enumerates the draws of every action, in batches, until it discovers no new
// actions.
func (w *walk) all(ctx context.Context) error {
	workers, err := w.workers(ctx)
	defer workers.close()
	if err != nil {
		return err
	}
	for {
		w.mu.Lock()
		batch := w.fresh
		w.fresh = nil
		w.mu.Unlock()
		if err := w.tooManyMoves(); err != nil || len(batch) == 0 {
			return err
		}
		for _, a := range batch {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if err := workers[0].probe(a); err != nil {
				return err
			}
			if a.refused {
				w.refusals++
			}
		}
		if err := workers[0].affordable(ctx, batch); err != nil {
			return err
		}
		if err := w.tooLarge(Size{w.size().States, w.sampledLeaves}); err != nil {
			return err
		}
		w.begun = w.size()
		if err := w.actions(ctx, workers, batch); err != nil {
			return err
		}
		w.begun = Size{}
	}
}

type crew []*walker

func (w *walk) workers(ctx context.Context) (crew, error) {
	var c crew
	for range w.cfg.Workers {
		sim, err := w.m.NewSimulator(ctx)
		if err != nil {
			return c, err
		}
		c = append(c, w.newWalker(sim))
	}
	return c, nil
}

func (c crew) close() {
	for _, x := range c {
		x.sim.Close()
	}
}

// settle runs after the enumeration. It sets aside the choices that the module rejected,
// and records which action the module's strategy picks in each state.
func (w *walk) settle(ctx context.Context) error {
	sim, err := w.m.NewSimulator(ctx)
	if err != nil {
		return err
	}
	defer sim.Close()
	for _, p := range w.positions {
		for _, a := range p.actions {
			if a.refused {
				p.refusals = append(p.refusals, refusal{a.name, a.choice, a.refusalFuel})
			}
		}
		p.actions = slices.DeleteFunc(p.actions, func(a *action) bool { return a.refused })
		if len(p.actions) == 0 {
			return fmt.Errorf("%w: the module accepts none of the actions %q that it offers in state %x", ErrEndless, p.offered, p.state)
		}
		if len(p.state) == 0 {
			continue // the strategy does not apply to the first step
		}
		st := gamelogic.Step{Mode: w.cfg.Mode, StakeMinor: w.cfg.StakeMinor, State: p.state}
		name, choice, err := sim.Advise(st, p.offered)
		if err != nil {
			return fmt.Errorf("ask for the strategy in state %x: %w", p.state, err)
		}
		p.declared = slices.IndexFunc(p.actions, func(a *action) bool { return a.name == name && a.choice == choice })
		if p.declared < 0 {
			return fmt.Errorf("%w: the strategy takes action %q, choice %d, in state %x, and the module refuses it", ErrEndless, name, choice, p.state)
		}
	}
	return nil
}

// refusedChoice reports whether err means that the choice is unavailable in this
// state, which is not a fault. Only an action with several choices may be rejected
// after it was offered.
func refusedChoice(m *gamelogic.Module, st gamelogic.Step, err error) bool {
	return errors.Is(err, gamelogic.ErrBadInput) && choices(m, st.Action) > 1
}

// actions enumerates all draw sequences of a batch of actions. The workers share one
// work queue.
func (w *walk) actions(ctx context.Context, workers crew, batch []*action) error {
	var open []branch
	for _, a := range slices.Backward(batch) { // the queue is last in, first out
		if !a.refused {
			open = append(open, branch{a: a})
		}
	}
	w.work = newWork(open)
	errs := make([]error, len(workers))
	var group sync.WaitGroup
	for i, x := range workers {
		group.Go(func() {
			for errs[i] == nil {
				b, ok := w.work.take()
				if !ok {
					break
				}
				if err := x.branch(ctx, b); err != nil {
					errs[i] = fmt.Errorf("walk action %q, choice %d, in state %x: %w", b.a.name, b.a.choice, w.stateOf(b.a), err)
				}
				w.work.done(errs[i])
			}
		})
	}
	group.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}
	for _, x := range workers {
		if err := x.report(ctx); err != nil {
			return err
		}
	}
	shared := weights{}
	for _, a := range batch {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if !a.refused {
			if err := w.addEdges(a, shared); err != nil {
				return fmt.Errorf("walk action %q, choice %d, in state %x: %w", a.name, a.choice, w.stateOf(a), err)
			}
		}
	}
	return w.tooLarge(w.size())
}

// addEdges converts an action's outcome counts into graph edges with exact
// probabilities.
func (w *walk) addEdges(a *action, shared weights) error {
	var total products
	one, leaves := big.NewRat(1, 1), uint64(0)
	a.edges = slices.Grow(a.edges, len(a.counts))
	for k, n := range a.counts {
		e := edge{k.to, k.win, shared.of(k, n)}
		total.add(e.weight, one)
		leaves += n
		a.edges = append(a.edges, e)
	}
	a.counts = nil
	w.setLeaves(a, leaves)
	// The probabilities sum to 1, provided that each draw's bound depends only on the
	// earlier draws.
	if whole := total.sum(); whole.Cmp(one) != 0 {
		return fmt.Errorf("%w: the probabilities of its outcomes sum to %s", ErrHiddenState, whole.FloatString(9))
	}
	return nil
}
