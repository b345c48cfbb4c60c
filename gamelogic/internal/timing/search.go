package timing

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

const (
	// stepFuel is the host's work for a step.
	stepFuel = 200
	// From each start, the search follows the rounds that look alike a few times, with random moves.
	walks     = 3
	walkSteps = 256
	// Every choice of an action is tried if it has at most leastChoices, or as many as the search is wide.
	leastChoices = 64
	narrowWidth  = 4
	// startShare limits the part of the budget that one start can use.
	startShare = 8
)

// Start is a step that a round can reach, with the values that it drew.
type Start struct {
	gamelogic.Step
	Values []uint32
}

// Found is the result of Search.
type Found struct {
	Gap                           // a measurable one, or zero
	Round       roundscript.Round // ends with the gap's move in the slow state
	Comparisons int
}

// Search changes the draws of each start to find states that look alike, and makes the same moves in
// all of them. Any two such states go back to one step that drew differently, so the starts should
// come from every path. Earlier ones get more attention. The result depends only on the arguments.
func Search(ctx context.Context, m *gamelogic.Module, starts []Start, seed uint64, fuel int64) (Found, error) {
	// A narrow search reaches many starts, and a wide one finds a rare prize.
	return searchWith(ctx, m, starts, seed, fuel, []int{narrowWidth, 64, 4096})
}

// Skim is like Search, but spends all the fuel on a narrow search of many starts.
func Skim(ctx context.Context, m *gamelogic.Module, starts []Start, seed uint64, fuel int64) (Found, error) {
	return searchWith(ctx, m, starts, seed, fuel, []int{narrowWidth})
}

func searchWith(ctx context.Context, m *gamelogic.Module, starts []Start, seed uint64, fuel int64, widths []int) (Found, error) {
	sim, err := m.NewSimulator(ctx)
	if err != nil {
		return Found{}, err
	}
	defer sim.Close()
	s := &search{sim: sim, manifest: m.Manifest(), script: gamelogic.NewScript()}
	s.random = rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // it never affects a payout
	for i, width := range widths {
		end := fuel / int64(len(widths)) * int64(i+1)
		for _, start := range starts {
			if s.spent >= end || s.Measurable() || ctx.Err() != nil {
				break
			}
			s.width, s.start = width, start
			s.examine(fuel / startShare)
		}
	}
	return s.Found, context.Cause(ctx)
}

type search struct {
	Found
	sim      *gamelogic.Simulator
	manifest *gamelogic.Manifest
	script   *gamelogic.Script
	random   *rand.Rand
	start    Start
	width    int // the number of values that are tried for a draw

	spent, limit int64 // fuel
}

// round is a round after one of its steps.
type round struct {
	before  *round // nil before the start
	step    roundscript.Step
	draws   []gamelogic.Draw
	next    gamelogic.Step // without a move
	offered []string
	shown   string // all that the player learns from the step; empty for a refusal
	work    int64
}

// play makes a move. Draws that have no value in it depend only on the seed and on their index. It
// returns nil if the round ends, because nothing is left to decide then.
func (s *search) play(from *round, move roundscript.Step, seed uint64) *round {
	st, source := from.next, rand.NewPCG(seed, 0)
	st.Action, st.Choice = move.Action, move.Choice
	st.Draws = s.script.StepFunc(move.Source(func(bound uint32) uint32 { return uint32(source.Uint64() % uint64(bound)) }))
	out, err := s.sim.Play(st)
	r := &round{before: from, step: move, next: from.next, offered: from.offered, work: Work(s.sim.Fuel(), out.DrawCount)}
	s.spent += r.work + stepFuel
	switch {
	case errors.Is(err, gamelogic.ErrBadInput) && len(st.State) > 0:
		return r
	case err != nil || out.Closed: // other checks report an error
		return nil
	}
	r.step.Values, r.draws = st.Draws.Values(), slices.Clone(st.Draws.Log())
	r.next.State, r.offered, r.shown = out.State, out.NextActions, fmt.Sprint(out.WinMinor, out.WinFraction, out.NextActions)+string(out.Presentation)
	r.next.AddWin(out.WinMinor, out.WinFraction)
	return r
}

// examine spends about the given fuel on s.start.
func (s *search) examine(fuel int64) {
	first := s.play(&round{next: s.start.Step}, roundscript.Step{Action: s.start.Action, Choice: s.start.Choice, Values: s.start.Values}, 0)
	if first == nil || len(first.draws) == 0 {
		return
	}
	s.limit = s.spent + fuel/4
	alike := s.distinct(s.lookalikes(first))
	s.limit += fuel - fuel/4
	for range walks {
		for rounds, steps := alike, 0; len(rounds) > 1 && steps < walkSteps; steps++ {
			rounds = s.advance(rounds)
		}
	}
}

// lookalikes returns r, and the rounds that show the same although its last step drew other values.
// It measures only rounds that differ in as few draws as possible, because one draw may decide the
// prize and another, independent one the work.
func (s *search) lookalikes(r *round) []*round {
	list := []*round{r}
	try := func(from *round, change func(values []uint32)) (added bool) {
		if s.spent >= s.limit {
			return false
		}
		move := from.step
		move.Values = slices.Clone(move.Values)
		change(move.Values)
		other := s.play(r.before, move, s.random.Uint64())
		if added = other != nil && other.shown == r.shown; added {
			list = append(list, other)
		}
		return added
	}
	changesAlone := map[int]bool{}
	for i, d := range slices.Backward(r.draws) { // prizes are usually drawn last
		known := len(list)
		for _, value := range s.otherValues(d) {
			try(r, func(values []uint32) { values[i] = value })
		}
		changesAlone[i] = len(list) > known
		s.measure(append([]*round{r}, list[known:]...))
	}
	// One draw may cover up the change of another, as the noise in a hint does.
	for range min(s.width, 64) * 4 {
		from := list[s.random.IntN(len(list))]
		if len(from.draws) < 2 {
			continue
		}
		i, j := s.random.IntN(len(from.draws)), s.random.IntN(len(from.draws))
		added := try(from, func(values []uint32) {
			values[i], values[j] = s.random.Uint32N(from.draws[i].Bound), s.random.Uint32N(from.draws[j].Bound)
		})
		if independent := i != j && changesAlone[i] && changesAlone[j]; added && !independent {
			s.measure([]*round{from, list[len(list)-1]})
		}
	}
	return list
}

// otherValues returns all other values of a small draw. For a large one, it returns neighbours of
// the value and random ones.
func (s *search) otherValues(d gamelogic.Draw) (values []uint32) {
	for n := range min(d.Bound-1, uint32(s.width)) {
		offset := 1 + n
		switch {
		case d.Bound-1 <= uint32(s.width):
		case n%2 == 1:
			offset = s.random.Uint32N(d.Bound)
		case n%4 == 0:
			offset = 1 + n/4
		default:
			offset = d.Bound - 1 - n/4
		}
		values = append(values, uint32((uint64(d.Value)+uint64(offset))%uint64(d.Bound)))
	}
	return values
}

// advance compares every move in rounds that look alike. It returns some that still do after a random move.
func (s *search) advance(rounds []*round) (next []*round) {
	candidates := 0
	for _, move := range s.moves(rounds[0].offered) {
		seed, byShown := s.random.Uint64(), map[string][]*round{}
		var sights []string
		for _, from := range rounds {
			if s.spent >= s.limit {
				break
			}
			if r := s.play(from, move, seed); r != nil {
				if byShown[r.shown] == nil {
					sights = append(sights, r.shown)
				}
				byShown[r.shown] = append(byShown[r.shown], r)
			}
		}
		for _, shown := range sights {
			s.measure(byShown[shown])
			if alike := s.distinct(byShown[shown]); len(alike) > 1 && shown != "" {
				if candidates++; s.random.IntN(candidates) == 0 {
					next = alike
				}
			}
		}
	}
	return next
}

// moves returns the offered moves in a random order. The cluster refuses others without asking the module.
func (s *search) moves(offered []string) (list []roundscript.Step) {
	for _, name := range offered {
		a, _ := s.manifest.Action(name)
		choices := max(1, a.Choices)
		tried, first := min(choices, uint32(max(s.width, leastChoices))), s.random.Uint32N(choices)
		for n := range tried {
			list = append(list, roundscript.Step{Action: name, Choice: (first + n) % choices})
		}
	}
	s.random.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

// distinct returns one of the rounds for each state, and counts them as compared.
func (s *search) distinct(rounds []*round) (distinct []*round) {
	seen := map[string]bool{}
	for _, r := range rounds {
		if !seen[string(r.next.State)] {
			seen[string(r.next.State)], distinct = true, append(distinct, r)
		}
	}
	s.Comparisons += len(distinct) - 1
	return distinct
}

// measure notes the gap between the last steps of rounds that look alike.
func (s *search) measure(rounds []*round) {
	byWork := func(a, b *round) int { return cmp.Compare(a.work, b.work) }
	slow := slices.MaxFunc(rounds, byWork)
	others := slices.DeleteFunc(slices.Clone(rounds), func(r *round) bool { return bytes.Equal(r.next.State, slow.next.State) })
	if len(others) == 0 {
		return
	}
	fast := slices.MinFunc(others, byWork)
	gap := Gap{Fuel: slow.work - fast.work, Refused: slow.shown == "", Move: slow.step.Move(), Slow: hex.EncodeToString(slow.next.State), Fast: hex.EncodeToString(fast.next.State)}
	if gap.Measurable() && gap.Exceeds(s.Gap) && s.decisionFollows(slow) {
		s.Gap, s.Round = gap, slow.script()
	}
}

// decisionFollows reports whether the player can still make use of a secret.
func (s *search) decisionFollows(r *round) bool {
	for steps := 0; r != nil && steps < gamelogic.MaxRoundSteps; steps++ {
		if a, _ := s.manifest.Action(r.offered[0]); len(r.offered) > 1 || a.Choices > 1 {
			return true
		}
		r = s.play(r, roundscript.Step{Action: r.offered[0]}, s.random.Uint64())
	}
	return false
}

func (r *round) script() roundscript.Round {
	var steps []roundscript.Step
	for ; r.before != nil; r = r.before {
		steps = append(steps, r.step)
	}
	slices.Reverse(steps)
	return roundscript.Round{Mode: r.next.Mode, StakeMinor: r.next.StakeMinor, State: r.next.State, WonMinor: r.next.WonMinor, Steps: steps}
}
