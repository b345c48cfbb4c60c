package proof

import (
	"bytes"
	"context"
	"math/bits"
	"math/rand/v2"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

// Limits of the search for the steps that lead to a state. It takes about a second at most.
const (
	searchSteps = 1_000_000
	searchFuel  = 2_000_000_000
	searchBytes = 32 << 20
)

// FailingRound prepares the script of a failure for `edgereel studio try --repeat`. It returns ""
// if the script does not fail when it is played on its own.
//
// Enumerations and comparisons of moves jump between states, so their scripts begin in the middle
// of a round. FailingRound adds steps that lead there, if it finds any.
func FailingRound(ctx context.Context, g gamelogic.Game, script string) string {
	round, err := roundscript.Parse(script)
	if err != nil {
		return ""
	}
	p, err := newPlayer(ctx, g)
	if err != nil {
		return ""
	}
	defer p.Close()
	s := &stateSearch{
		player: p, manifest: g.Manifest(), end: round, draws: gamelogic.NewScript(),
		random: rand.New(rand.NewPCG(1, 1)), //nolint:gosec // it never affects a payout
	}
	if s.fault = s.faultOf(round); s.fault == "" {
		return ""
	}
	if len(round.State) > 0 {
		round = s.wholeRound(ctx)
	}
	return round.String()
}

// stateSearch looks for the beginning of a round whose end is known.
type stateSearch struct {
	player
	manifest *gamelogic.Manifest
	end      roundscript.Round
	fault    gamelogic.TrapKind // of end
	draws    *gamelogic.Script
	random   *rand.Rand
	reached  []*reachedState // the first is the opening

	steps int
	fuel  int64
}

type reachedState struct {
	from     *reachedState
	by       roundscript.Step
	next     gamelogic.Step // without a move
	offered  []string
	distance int // from the wanted state, in bits
}

func (s *stateSearch) play(st *gamelogic.Step, step roundscript.Step) (gamelogic.Outcome, error) {
	st.Action, st.Choice, st.Draws = step.Action, step.Choice, s.draws.StepFunc(step.Source(s.random.Uint32N))
	out, err := s.Play(*st)
	s.steps, s.fuel, st.State = s.steps+1, s.fuel+out.Fuel, out.State
	st.AddWin(out.WinMinor, out.WinFraction)
	return out, err
}

// faultOf plays a script and returns how it fails, or "".
func (s *stateSearch) faultOf(r roundscript.Round) gamelogic.TrapKind {
	st, offered := gamelogic.Step{Mode: r.Mode, StakeMinor: r.StakeMinor, State: r.State, WonMinor: r.WonMinor}, r.Offered
	for _, step := range r.Steps {
		out, err := s.play(&st, step)
		if err != nil || out.Closed {
			return gamelogic.IncidentKind(err)
		}
		offered = out.NextActions
	}
	if len(r.Steps) >= gamelogic.MaxRoundSteps {
		return "endless"
	}
	_, _, err := s.Advise(st, offered)
	return gamelogic.IncidentKind(err)
}

// wholeRound makes random moves from the states reached so far. It returns s.end if none of them
// leads to that.
func (s *stateSearch) wholeRound(ctx context.Context) roundscript.Round {
	s.reached = []*reachedState{{next: gamelogic.Step{Mode: s.end.Mode, StakeMinor: s.end.StakeMinor}, distance: bitDistance(nil, s.end.State)}}
	seen, usedBytes := map[string]bool{}, 0
	for s.steps < searchSteps && s.fuel < searchFuel && usedBytes < searchBytes && ctx.Err() == nil {
		from := s.pick()
		st := from.next
		out, err := s.play(&st, s.move(from))
		if err != nil || out.Closed || seen[string(out.State)] {
			continue
		}
		to := &reachedState{from, scriptStep(&st), st, out.NextActions, bitDistance(out.State, s.end.State)}
		if !bytes.Equal(out.State, s.end.State) {
			seen[string(out.State)], s.reached = true, append(s.reached, to)
			usedBytes += 256 + 2*len(out.State) + len(out.Presentation) + 4*out.DrawCount
		} else if len(s.end.Steps) == 0 || slices.Contains(to.offered, s.end.Steps[0].Action) {
			if round := s.through(to); s.faultOf(round) == s.fault {
				return round
			}
		}
	}
	return s.end
}

// pick returns the opening, or the closest of a few random states.
func (s *stateSearch) pick() *reachedState {
	best := s.reached[0]
	for range []int{0, 1, 4, 32}[s.random.IntN(4)] {
		if other := s.reached[s.random.IntN(len(s.reached))]; best.from == nil || other.distance < best.distance {
			best = other
		}
	}
	return best
}

func (s *stateSearch) move(at *reachedState) roundscript.Step {
	if at.from == nil {
		return roundscript.Step{Action: s.manifest.Actions[0].Name}
	}
	a, _ := s.manifest.Action(at.offered[s.random.IntN(len(at.offered))])
	return roundscript.Step{Action: a.Name, Choice: s.random.Uint32N(max(1, a.Choices))}
}

// through returns the round that leads to a state and then ends like s.end.
func (s *stateSearch) through(at *reachedState) roundscript.Round {
	var steps []roundscript.Step
	for ; at.from != nil; at = at.from {
		steps = append(steps, at.by)
	}
	slices.Reverse(steps)
	return roundscript.Round{Mode: s.end.Mode, StakeMinor: s.end.StakeMinor, Steps: append(steps, s.end.Steps...)}
}

func bitDistance(a, b []byte) int {
	common := min(len(a), len(b))
	n := 8 * (max(len(a), len(b)) - common)
	for i := range common {
		n += bits.OnesCount8(a[i] ^ b[i])
	}
	return n
}
