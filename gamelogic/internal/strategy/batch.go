package strategy

import (
	"context"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/proof"
)

// Batch is a number of rounds in which strategies are compared. Its rounds share
// samples, so errors must be estimated from the variance between batches.
type Batch struct {
	Mode       string
	StakeMinor int64
	Rounds     uint64
	Draws      *gamelogic.Stream
	Strategies []Strategy
}

// Result is the outcome of a Batch.
type Result struct {
	Steps     uint64    // steps played
	Decisions Decisions // reached by the declared strategy
	Gains     []Gain    // parallel to Batch.Strategies
}

// Gain compares one strategy with the declared one.
type Gain struct {
	Stakes    float64   // mean gain per round
	Departs   bool      // it decided differently in at least one round
	Repeats   bool      // a rule applied more than once in a round
	Decisions Decisions // reached after it departed
}

// position is an open round, or a closed one if nothing is offered.
type position struct {
	state    []byte
	offered  []string
	wonMinor int64
}

// decision is a position with the move that the declared strategy made in it.
type decision struct {
	position
	move Move
}

// player plays one batch. It is not safe for concurrent use.
type player struct {
	Batch
	sim      *gamelogic.Simulator
	manifest *gamelogic.Manifest
	maxWinX  float64
	result   Result
	step     gamelogic.Step
	out      gamelogic.Outcome
	path     []decision // of the current round
	fans     map[fanKey]*fan
}

// Play plays the batch. The result depends only on the module and the batch.
func (b Batch) Play(ctx context.Context, m *gamelogic.Module) (*Result, error) {
	sim, err := m.NewSimulator(ctx)
	if err != nil {
		return nil, err
	}
	defer sim.Close()
	mode, _ := m.Manifest().Mode(b.Mode) // the first step reports an unknown mode
	p := &player{Batch: b, sim: sim, manifest: m.Manifest(), maxWinX: float64(mode.MaxWinX), fans: map[fanKey]*fan{}}
	p.result.Gains = make([]Gain, len(b.Strategies))
	for range b.Rounds {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		wonMinor, err := p.declaredRound()
		if err != nil {
			return nil, fmt.Errorf("the declared strategy: %w", err)
		}
		for i, s := range b.Strategies {
			if err := p.compare(s, &p.result.Gains[i], wonMinor); err != nil {
				return nil, fmt.Errorf("the strategy %q: %w", s, err)
			}
		}
	}
	result := p.result
	return &result, nil
}

// play makes a move. The new position's state is valid through the next step only.
func (p *player) play(at position, move Move) (position, error) {
	p.result.Steps++
	p.step = gamelogic.Step{
		Mode: p.Mode, StakeMinor: p.StakeMinor, State: at.state, WonMinor: at.wonMinor, Action: move.Action, Choice: move.Choice, Draws: p.Draws.Step(),
	}
	if err := p.sim.PlayInto(&p.step, &p.out); err != nil {
		return position{}, err
	}
	next := position{wonMinor: at.wonMinor + p.out.WinMinor}
	if !p.out.Closed {
		next.state, next.offered = p.out.State, p.out.NextActions
	}
	return next, nil
}

func (p *player) advise(at position) (move Move, err error) {
	move.Action, move.Choice, err = p.sim.Advise(gamelogic.Step{Mode: p.Mode, StakeMinor: p.StakeMinor, State: at.state, WonMinor: at.wonMinor}, at.offered)
	return move, err
}

func choices(m *gamelogic.Manifest, action string) uint32 {
	a, _ := m.Action(action)
	return max(1, a.Choices)
}

func decides(m *gamelogic.Manifest, offered []string) bool {
	return len(offered) > 1 || choices(m, offered[0]) > 1
}

// declaredRound plays a round with the declared strategy and records its decisions.
func (p *player) declaredRound() (wonMinor int64, err error) {
	p.path = p.path[:0]
	at, move := position{}, Move{Action: p.manifest.Actions[0].Name}
	for range gamelogic.MaxRoundSteps {
		if at, err = p.play(at, move); err != nil || at.offered == nil {
			return at.wonMinor, err
		}
		if move, err = p.advise(at); err != nil {
			return 0, err
		}
		if decides(p.manifest, at.offered) {
			at.state = slices.Clone(at.state)
			p.path = append(p.path, decision{at, move})
			p.result.Decisions.Add(at.offered)
		}
	}
	return 0, proof.ErrEndless
}

// follower applies a strategy during one round.
type follower struct {
	strategy Strategy
	applied  uint64 // one bit per rule
	gain     *Gain
	next     *Move // if not nil, the move at the next decision
}

// ruled returns the move of f's strategy, or nil if the declared strategy decides.
func (f *follower) ruled(at position) *Move {
	if move := f.next; move != nil {
		f.next = nil
		return move
	}
	i := f.strategy.Rule(at.offered)
	if i < 0 {
		return nil
	}
	rule, again := &f.strategy[i], f.applied>>i&1 == 1
	f.applied |= 1 << i
	f.gain.Repeats = f.gain.Repeats || again
	if again && rule.Once {
		return nil
	}
	return &rule.Move
}

// decide returns the move that f makes.
func (p *player) decide(f *follower, at position) (Move, error) {
	if move := f.ruled(at); move != nil {
		return *move, nil
	}
	return p.advise(at)
}

// compare adds what s gains in the current round, in which the declared strategy won
// declaredMinor.
func (p *player) compare(s Strategy, gain *Gain, declaredMinor int64) error {
	f := follower{strategy: s, gain: gain}
	for _, d := range p.path {
		if move := f.ruled(d.position); move != nil && *move != d.move {
			f.next = move
			wonMinor, err := p.finish(f, d.position)
			gain.Departs = true
			gain.Stakes += (wonMinor - float64(declaredMinor)) / float64(p.StakeMinor) / float64(p.Rounds)
			return err
		}
	}
	return nil
}

// negligibleStakes is the expected win below which the rest of a round is not played.
const negligibleStakes = 1e-7

// finish returns an unbiased estimate of the round's total win if f plays it from the
// given position.
func (p *player) finish(f follower, at position) (wonMinor float64, err error) {
	weight := 1.0 // probability that the round is still open
	for depth := range gamelogic.MaxRoundSteps {
		if at.offered == nil || weight*p.maxWinX < negligibleStakes {
			return wonMinor + weight*float64(at.wonMinor), nil
		}
		if !decides(p.manifest, at.offered) {
			if at, err = p.play(at, Move{Action: at.offered[0]}); err != nil {
				return 0, err
			}
			continue
		}
		f.gain.Decisions.Add(at.offered)
		move, err := p.decide(&f, at)
		if err != nil {
			return 0, err
		}
		outcomes, err := p.fanOf(at, move, depth)
		if err != nil {
			return 0, err
		}
		wonMinor += weight * outcomes.closedMinor / outcomes.samples
		weight *= float64(len(outcomes.open)) / outcomes.samples
		at = outcomes.next()
	}
	return 0, proof.ErrEndless
}
