package strategy

import (
	"cmp"
	"context"
	"math/bits"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
)

const (
	// ScoutParts is the number of parts in which a survey's openings are played.
	ScoutParts = 8
	// An opening step whose rarest outcome has at most smallOdds is enumerated.
	smallOdds = 4096
	// maxSurveyFaults ends a survey early, because a step that runs out of fuel is slow.
	maxSurveyFaults = 64
)

// Survey collects steps of all moves at one stake, so that they can be replayed at others. It
// remembers the states that it has reached, so a rare decision gets as many tries as a common one.
type Survey struct {
	Mode       string
	StakeMinor int64
	Seed       uint64
	Openings   uint64 // searched for rare outcomes
	Steps      int    // the most that the graph holds
	Few        int    // about the number of steps in its small selection
}

// Scouted lists the opening tries that had a new outcome.
type Scouted struct {
	tries   []uint64
	crowded bool // there was no room for some state
}

func (s Survey) openingSeed() uint64 { return word(s.Seed, 0) }

// Scout plays one of the ScoutParts parts of the openings. It ignores the module's faults, which a
// simulation of as many rounds reports.
func (s Survey) Scout(ctx context.Context, m *gamelogic.Module, part uint64) (found Scouted, err error) {
	p, err := newTrier(ctx, m)
	if err != nil {
		return found, err
	}
	defer p.sim.Close()
	st, move := gamelogic.Step{Mode: s.Mode, StakeMinor: s.StakeMinor}, Move{Action: p.manifest.Actions[0].Name}
	size := uint64(1)
	for try := uint64(0); try < size && size <= smallOdds && ctx.Err() == nil; try++ {
		_, _ = p.play(st, move, s.openingSeed(), try)
		size = max(size, p.odds)
	}
	if size > smallOdds {
		size = s.Openings
	}
	type outcome struct {
		winMinor int64
		offered  uint32
		state    string
	}
	seen, kinds, room := map[outcome]bool{}, map[[2]uint32]bool{}, map[bool]int{}
	for try, faults := size*part/ScoutParts, 0; try < size*(part+1)/ScoutParts && faults < maxSurveyFaults && ctx.Err() == nil; try++ {
		e, err := p.play(st, move, s.openingSeed(), try)
		if err != nil {
			faults, found.crowded = faults+1, true
		}
		if err != nil || e.winMinor == 0 && e.offered == 0 || seen[outcome{e.winMinor, e.offered, string(p.out.State)}] {
			continue
		}
		// Countless small wins or states must not crowd out a jackpot or another feature.
		kind, open := [2]uint32{e.offered, uint32(bits.Len64(uint64(e.winMinor)))}, e.offered != 0
		if kinds[kind] && (room[open] >= s.Steps/8/ScoutParts || len(seen)*len(p.out.State) > maxModelBytes/ScoutParts) {
			found.crowded = found.crowded || open
			continue
		}
		seen[outcome{e.winMinor, e.offered, string(p.out.State)}], kinds[kind] = true, true
		room[open]++
		found.tries = append(found.tries, try)
	}
	return found, context.Cause(ctx)
}

// Graph holds the steps of a Survey. It is safe for concurrent use.
type Graph struct {
	// Steps and Few are the numbers of all steps and of the selected ones.
	Steps, Few int
	// Complete is set if the graph has every outcome of every move after the scouted openings.
	Complete bool
	// Fault is the first error of the module. The graph lacks the steps that failed.
	Fault error

	survey Survey
	root   *place
}

// place is a state of an open round, or the start of a round.
type place struct {
	placeKey
	actions  []string
	advice   Move
	first    *link // the step that reached it first
	wonMinor int64 // on that way
	depth    int
	all, few []*link
}

type placeKey struct {
	offered uint32
	state   string
}

// arm is a move at a place.
type arm struct {
	Move
	from              *place
	seed, tries, odds uint64
	further           uint32 // the number of the action's choices that have no arm yet
}

// link is a step.
type link struct {
	*arm
	effect
	try      uint64
	to       *place // nil if the round is not followed further
	selected bool
}

// explorer builds a graph.
type explorer struct {
	*Graph
	p      *trier
	random *rand.Rand
	places map[placeKey]*place
	links  []*link
	// waiting lists the arms that have more outcomes, by the bit length of their number of tries.
	waiting               [64][]*arm
	played, faults, bytes int
}

// Explore builds the graph, which depends only on the module and s. It always continues with one of the
// moves that have had the fewest tries.
func (s Survey) Explore(ctx context.Context, m *gamelogic.Module, scouted []Scouted) (*Graph, error) {
	p, err := newTrier(ctx, m)
	if err != nil {
		return nil, err
	}
	defer p.sim.Close()
	x := &explorer{Graph: &Graph{Complete: true, survey: s, root: &place{}}, p: p, places: map[placeKey]*place{}}
	x.random = rand.New(rand.NewPCG(s.Seed, 1)) //nolint:gosec // it never affects a payout
	opening := &arm{Move: Move{Action: p.manifest.Actions[0].Name}, from: x.root, seed: s.openingSeed(), odds: 1}
	for _, part := range scouted {
		x.Complete = x.Complete && !part.crowded
		for _, try := range part.tries {
			x.try(opening, try)
		}
	}
	for a := opening; a != nil; a = x.next() {
		if x.played >= s.Steps || x.faults >= maxSurveyFaults || ctx.Err() != nil {
			x.Complete = false
			break
		}
		for end := max(1, 2*a.tries); a.tries < min(end, a.odds) && x.played < s.Steps && ctx.Err() == nil; a.tries++ {
			x.try(a, a.tries)
		}
		if a.further > 0 {
			x.addArm(a.from, Move{a.Action, (a.Choice + 1) % choices(p.manifest, a.Action)}, a.further-1)
			a.further = 0
		}
		if a.tries < a.odds && (a != opening || a.tries < uint64(s.Steps/8)) {
			x.wait(a)
		}
	}
	x.Steps = len(x.links)
	x.selectFew()
	return x.Graph, context.Cause(ctx)
}

func (x *explorer) addArm(at *place, move Move, further uint32) {
	x.wait(&arm{Move: move, from: at, seed: x.random.Uint64(), odds: 1, further: further})
}

func (x *explorer) wait(a *arm) {
	list := &x.waiting[bits.Len64(a.tries)]
	*list = append(*list, a)
}

// next returns an arm with the fewest tries, or nil. It prefers the newest, so that rounds get to
// their end even if there are too many states.
func (x *explorer) next() *arm {
	for i, list := range x.waiting[:] {
		if last := len(list) - 1; last >= 0 {
			k := last
			if x.random.IntN(16) == 0 {
				k = x.random.IntN(len(list))
			}
			a := list[k]
			list[k], x.waiting[i] = list[last], list[:last]
			return a
		}
	}
	return nil
}

func (g *Graph) stepAt(at *place, state string, stakeMinor int64) gamelogic.Step {
	return gamelogic.Step{Mode: g.survey.Mode, StakeMinor: stakeMinor, State: []byte(state), WonMinor: at.wonMinor * (stakeMinor / g.survey.StakeMinor)}
}

func (x *explorer) fail(err error) {
	x.Fault, x.Complete, x.faults = cmp.Or(x.Fault, err), false, x.faults+1
}

// try plays a step and adds it to the graph.
func (x *explorer) try(a *arm, try uint64) {
	x.played++
	e, err := x.p.play(x.stepAt(a.from, a.from.state, x.survey.StakeMinor), a.Move, a.seed, try)
	if err != nil {
		x.fail(err)
		a.odds = 0
		return
	}
	if a.odds = max(a.odds, x.p.odds); x.p.rest > 0 && a.from != x.root {
		return
	}
	l := &link{arm: a, effect: e, try: try}
	x.links, a.from.all = append(x.links, l), append(a.from.all, l)
	if e.offered != 0 {
		l.to = x.reach(l)
	}
}

// reach returns the place that the last step has led to, or nil if it cannot be added.
func (x *explorer) reach(l *link) *place {
	key := placeKey{l.offered, string(x.p.out.State)}
	if at := x.places[key]; at != nil {
		return at
	}
	if x.bytes > maxModelBytes || l.from.depth == gamelogic.MaxRoundSteps {
		x.Complete = false
		return nil
	}
	at := &place{placeKey: key, actions: x.p.out.NextActions, first: l, wonMinor: l.from.wonMinor + l.winMinor, depth: l.from.depth + 1}
	var err error
	if at.advice.Action, at.advice.Choice, err = x.p.sim.Advise(x.stepAt(at, at.state, x.survey.StakeMinor), at.actions); err != nil {
		x.fail(err)
		return nil
	}
	x.places[key], x.bytes = at, x.bytes+(1+len(at.actions))*itemBytes+len(at.state)
	for _, action := range at.actions {
		n := choices(x.p.manifest, action)
		x.addArm(at, Move{action, x.random.Uint32N(n)}, n-1)
	}
	return at
}

// selectFew picks steps that differ as much as possible, together with those that lead to them. It
// groups the steps in three ways, and each way gets an equal share, which its groups fill in turn.
func (x *explorer) selectFew() {
	x.random.Shuffle(len(x.links), func(i, k int) { x.links[i], x.links[k] = x.links[k], x.links[i] })
	type group struct {
		before, after uint32
		move          Move
		winMinor      int64
	}
	byKind := turns(x.links, func(l *link) group {
		return group{l.from.offered, l.offered, Move{Action: l.Action}, min(l.winMinor, 1)}
	})
	byPrize := turns(x.links, func(l *link) group { return group{l.from.offered, 0, l.Move, l.winMinor} })
	byArm := turns(x.links, func(l *link) *arm { return l.arm })
	order := make([][2]int, len(x.links))
	for i := range order {
		order[i] = [2]int{min(byKind[i], byPrize[i], byArm[i]), i}
	}
	slices.SortFunc(order, func(a, b [2]int) int { return slices.Compare(a[:], b[:]) })
	for _, next := range order {
		l := x.links[next[1]]
		if x.Few >= x.survey.Few || l.from.depth > x.survey.Few {
			continue
		}
		for ; l != nil && !l.selected; l = l.from.first {
			l.selected, l.from.few, x.Few = true, append(l.from.few, l), x.Few+1
		}
	}
}

// turns returns for each step how many are taken before it, if all groups give one in turn.
func turns[K comparable](links []*link, groupOf func(*link) K) []int {
	list, sizes := make([]int, len(links)), map[K]int{}
	var groups []int // by turn, the number of groups that have a step for it
	for i, l := range links {
		group := groupOf(l)
		list[i] = sizes[group]
		if sizes[group]++; list[i] == len(groups) {
			groups = append(groups, 0)
		}
		groups[list[i]]++
	}
	next, sum := make([]int, len(groups)), 0
	for turn, n := range groups {
		next[turn], sum = sum, sum+n
	}
	for i, turn := range list {
		list[i] = next[turn]
		next[turn]++
	}
	return list
}
