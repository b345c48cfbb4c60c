package strategy

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

const (
	// maxStepOdds is the probability, as one in N, of the rarest outcome of a step that is enumerated.
	maxStepOdds = 1024
	// maxModelBytes limits a model's memory, and itemBytes is about the size of an option.
	maxModelBytes = 32 << 20
	itemBytes     = 160
	// leastOpen is the lowest chance of winning a gamble at which the next rung gets the same effort.
	leastOpen = 0.25
)

// model is a sample of the rest of a round. It holds every move of every decision state that was
// reached. A move is enumerated if its step is small, and is otherwise played many times up to the
// next decision. It is not safe for concurrent use.
//
// A sampled move leads to the next level, which has its own nodes and draws. No path therefore uses
// a sample twice, and the model's value of any fixed strategy is unbiased.
type model struct {
	Estimate
	*opener
	seed   uint64
	only   map[nodeKey]Move // if not nil, the only move that is tried besides the declared one
	index  map[nodeKey]*node
	levels [][]*node
	bytes  int
	tape   tape
	taped  func(bound uint32) uint32
}

type nodeKey struct {
	level          int
	offered, state string
}

// node is a decision, or the start of the steps that follow an enumerated move.
type node struct {
	key     nodeKey
	offered []string
	shown   string
	options []*option // the declared move comes first; empty if the node is too unlikely to matter
	weight
	passed weight  // what the successors have received
	offset float64 // where its stretch of the tape starts
	value  [plays]float64
}

// weight says how much a node matters. No strategy gets there with a probability above reach. share
// is its part of the effort, which a gamble does not reduce, because it raises the prize.
type weight struct{ reach, share float64 }

type option struct {
	Move
	sampled     bool
	steps       float64 // that draw, in an average rollout
	win, square float64 // means, in stakes
	edges       []edge
	hides       bool // two enumerated outcomes look the same, but have different states
}

type edge struct {
	to      *node
	chance  float64
	example uint64 // the tape's step at the start of a rollout that leads there
}

func (g *model) build(ctx context.Context) error {
	g.index, g.taped = map[nodeKey]*node{}, g.tape.draw
	g.node(0, g.From.state(), g.From.Offered, g.From.Shown).weight = weight{1, 1}
	for level := 0; level < len(g.levels); level++ {
		if level == gamelogic.MaxRoundSteps {
			return proof.ErrTooLarge
		}
		if g.negligible(g.levels[level]) {
			break
		}
		for i := 0; i < len(g.levels[level]); i++ {
			if err := g.expand(ctx, g.levels[level][i]); err != nil {
				return err
			}
		}
		spread(g.levels[level])
		if err := g.sampleLevel(ctx, g.levels[level]); err != nil {
			return err
		}
	}
	return nil
}

func (g *model) maxWinX() float64 {
	mode, _ := g.manifest.Mode(g.Mode)
	return float64(mode.MaxWinX)
}

func (g *model) negligible(nodes []*node) bool {
	reach := 0.0
	for _, n := range nodes {
		reach += n.reach
	}
	return reach*g.maxWinX() < negligibleStakes
}

func (g *model) withinLimits(ctx context.Context) error {
	if g.bytes > maxModelBytes || g.sample.Steps > g.MaxSteps {
		return proof.ErrTooLarge
	}
	return ctx.Err()
}

func (g *model) node(level int, state string, offered []string, shown string) *node {
	key := nodeKey{level, strings.Join(offered, ","), state}
	n := g.index[key]
	if n == nil {
		if level == len(g.levels) {
			g.levels = append(g.levels, nil)
		}
		n = &node{key: key, offered: offered, shown: shown}
		g.index[key], g.levels[level], g.bytes = n, append(g.levels[level], n), g.bytes+2*itemBytes+len(state)
	}
	return n
}

func (g *model) step(n *node, move Move) gamelogic.Step {
	return gamelogic.Step{Mode: g.Mode, StakeMinor: g.StakeMinor, State: []byte(n.key.state), Action: move.Action, Choice: move.Choice}
}

// expand adds the moves that the module accepts.
func (g *model) expand(ctx context.Context, n *node) error {
	if !decides(g.manifest, n.offered) {
		n.options = []*option{{Move: Move{Action: n.offered[0]}, sampled: true}}
		return nil
	}
	action, choice, err := g.sim.Advise(g.step(n, Move{}), n.offered)
	if err != nil {
		return err
	}
	moves := []Move{{action, choice}}
	for _, action := range n.offered {
		for choice := range choices(g.manifest, action) {
			if move := (Move{action, choice}); move != moves[0] && (g.only == nil || move == g.only[n.key]) {
				moves = append(moves, move)
			}
		}
	}
	for i, move := range moves {
		o, err := g.enumerate(n, move)
		if i > 0 && errors.Is(err, gamelogic.ErrBadInput) && choices(g.manifest, move.Action) > 1 {
			continue
		}
		if err != nil {
			return fmt.Errorf("action %q, choice %d, in state %x: %w", move.Action, move.Choice, n.key.state, err)
		}
		n.options, g.bytes = append(n.options, o), g.bytes+itemBytes
		if err := g.withinLimits(ctx); err != nil {
			return err
		}
	}
	return nil
}

// enumerate plays every outcome of a move's step, or leaves the move to be sampled.
func (g *model) enumerate(n *node, move Move) (*option, error) {
	type outcome struct {
		state, shown string
		offered      []string
		chance       float64
	}
	var open []outcome
	var counter odometer
	var oneIn float64
	draw := func(bound uint32) uint32 {
		if oneIn *= float64(bound); oneIn > maxStepOdds {
			return g.dealer.random.Uint32N(bound) // a module may draw until it gets a new value
		}
		return counter.read(bound)
	}
	o, st, out, states := &option{Move: move}, g.step(n, move), &g.out, map[string]string{}
	for more := true; more; more = counter.advance() {
		g.sample.Steps++
		counter.turned, oneIn, st.Draws = 0, 1, g.script.StepFunc(draw)
		if err := g.sim.PlayInto(&st, out); err != nil {
			return nil, err
		}
		if oneIn > maxStepOdds {
			return &option{Move: move, sampled: true}, nil
		}
		if o.win += float64(out.WinMinor) / float64(g.StakeMinor) / oneIn; out.Closed {
			continue
		}
		sight, state := string(appendSight(nil, out)), string(out.State)
		other, seen := states[sight]
		o.hides, states[sight] = o.hides || seen && other != state, state
		open = append(open, outcome{state, proof.Excerpt(out.Presentation), out.NextActions, 1 / oneIn})
	}
	places := map[*node]int{}
	for _, x := range open {
		g.link(o, places, edge{to: g.node(n.key.level, x.state, x.offered, x.shown), chance: x.chance})
	}
	return o, nil
}

// link adds an edge, or merges it with the one that places lists for the same node.
func (g *model) link(o *option, places map[*node]int, e edge) {
	if i, ok := places[e.to]; ok {
		o.edges[i].chance += e.chance
		return
	}
	places[e.to] = len(o.edges)
	o.edges, g.bytes = append(o.edges, e), g.bytes+itemBytes/4
}

// spread passes weights along the enumerated moves of a level, which may form cycles.
func spread(nodes []*node) {
	for grew := true; grew; {
		grew = false
		for _, n := range nodes {
			if n.reach > 1.01*n.passed.reach {
				more := weight{n.reach - n.passed.reach, n.share - n.passed.share}
				grew, n.passed = true, n.weight
				n.pass(more, false)
			}
		}
	}
}

// pass gives weight to the successors of the sampled or of the enumerated moves. The outcomes of one
// move get adjacent stretches of the tape, so that their luck averages out.
func (n *node) pass(w weight, sampled bool) {
	most := map[*node]weight{}
	for _, o := range n.options {
		if o.sampled != sampled {
			continue
		}
		open, offset := 0.0, n.offset
		for _, e := range o.edges {
			open += e.chance
		}
		for _, e := range o.edges {
			old, share := most[e.to], w.share*e.chance/max(open, leastOpen)
			if e.to.reach == 0 && old.reach == 0 {
				e.to.offset = offset
			}
			most[e.to], offset = weight{max(old.reach, w.reach*e.chance), max(old.share, share)}, offset+share
		}
	}
	for to, more := range most {
		to.weight = weight{min(1, to.reach+more.reach), min(1, to.share+more.share)}
	}
}

// sampleLevel gives all moves of a node the same number of steps. Each is played at least as often
// as any strategy would play it in Estimate.Rounds rounds.
func (g *model) sampleLevel(ctx context.Context, nodes []*node) error {
	length := 0.0 // of the tape
	g.tape = tape{seed: word(^g.seed, uint64(nodes[0].key.level))}
	for _, n := range nodes {
		for _, o := range n.sampled() {
			// Lengths are measured on other draws, because a sample that decides its own size is biased.
			tries, from, st := 1+int(math.Sqrt(g.Rounds*n.reach)), g.tape.step, g.step(n, o.Move)
			for range tries {
				if _, err := g.rollout(ctx, st); err != nil {
					return err
				}
			}
			if o.steps = max(1, float64(g.tape.step-from)/float64(tries)); n.share > 0 {
				length = max(length, g.Rounds*o.steps*n.reach/n.share)
			}
		}
	}
	for _, n := range nodes {
		for _, o := range n.sampled() {
			if err := g.sampleMove(ctx, n, o, length); err != nil {
				return err
			}
		}
		n.pass(n.weight, true)
	}
	return nil
}

func (n *node) sampled() []*option {
	return slices.DeleteFunc(slices.Clone(n.options), func(o *option) bool { return !o.sampled })
}

// wind prepares the tape for a rollout.
func (g *model) wind(n *node, o *option, step uint64) {
	g.tape = tape{seed: word(g.seed, uint64(n.key.level)), step: step, even: o.steps == 1}
}

func (g *model) sampleMove(ctx context.Context, n *node, o *option, length float64) error {
	times, from := max(1, math.Ceil(length*n.share/o.steps)), uint64(length*n.offset)
	st, out, places := g.step(n, o.Move), &g.out, map[*node]int{}
	for range uint64(times) {
		g.wind(n, o, from)
		win, err := g.rollout(ctx, st)
		if err != nil {
			return err
		}
		if o.win, o.square = o.win+win/times, o.square+win*win/times; !out.Closed {
			g.link(o, places, edge{g.node(n.key.level+1, string(out.State), out.NextActions, proof.Excerpt(out.Presentation)), 1 / times, from})
		}
		// A point of the lattice must not depend on how the previous one turned out.
		if from++; o.steps > 1 {
			from = g.tape.step
		}
	}
	return nil
}

// rollout plays from a step up to the next decision or the end of the round, and returns the win in
// stakes. The last outcome is left in g.out.
func (g *model) rollout(ctx context.Context, st gamelogic.Step) (float64, error) {
	for range gamelogic.MaxRoundSteps {
		g.sample.Steps++
		st.Draws = g.script.StepFunc(g.taped)
		if err := g.sim.PlayInto(&st, &g.out); err != nil {
			return 0, fmt.Errorf("action %q, choice %d, in state %x: %w", st.Action, st.Choice, st.State, err)
		}
		g.tape.endStep()
		if st.WonMinor += g.out.WinMinor; g.out.Closed || decides(g.manifest, g.out.NextActions) {
			return float64(st.WonMinor) / float64(g.StakeMinor), g.withinLimits(ctx)
		}
		st.State, st.Action, st.Choice = g.out.State, g.out.NextActions[0], 0
	}
	return 0, proof.ErrEndless
}
