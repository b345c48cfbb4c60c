package strategy

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
)

// maxVariants limits the states that are followed for one place. Steps that lead to the same state at
// the surveyed stake may lead to different ones at another.
const maxVariants = 4

// Replayed describes the first differences between a graph and its replays. Its fields are empty if
// there is none.
type Replayed struct {
	Step   string // with the round attached
	Advice string // of the declared strategy
}

// visit is a place with its state at another stake.
type visit struct {
	at    *place
	state string
	from  *visit
	by    *link
}

// Replay plays all steps, or only the selected few, with the same draws at multiples of the surveyed
// stake. Each must pay in proportion, draw among the same values and offer the same actions.
func (g *Graph) Replay(ctx context.Context, m *gamelogic.Module, stakes []int64, few bool) (r Replayed, err error) {
	p, err := newTrier(ctx, m)
	if err != nil {
		return r, err
	}
	defer p.sim.Close()
	for i := 0; i < len(stakes) && r.Step == ""; i++ {
		next := g.replay(ctx, p, stakes[i], few)
		r = Replayed{next.Step, cmp.Or(r.Advice, next.Advice)}
	}
	return r, context.Cause(ctx)
}

func (g *Graph) replay(ctx context.Context, p *trier, stakeMinor int64, few bool) (r Replayed) {
	queue, seen := []*visit{{at: g.root}}, map[*place][]string{}
	for i := 0; i < len(queue); i++ {
		v := queue[i]
		st, links := g.stepAt(v.at, v.state, stakeMinor), v.at.all
		if few {
			links = v.at.few
		}
		if v.at != g.root {
			action, choice, err := p.sim.Advise(st, v.at.actions)
			if err != nil {
				r.Step = g.withRound(p, v, stakeMinor, fmt.Errorf("the declared strategy fails at a stake of %d, but not at %d: %w", stakeMinor, g.survey.StakeMinor, err))
				return r
			}
			if move := (Move{action, choice}); move != v.at.advice && r.Advice == "" {
				r.Advice = fmt.Sprintf("it takes %s at a stake of %d, but %s at a stake of %d", p.name(v.at.advice), g.survey.StakeMinor, p.name(move), stakeMinor)
			}
		}
		for _, l := range links {
			if ctx.Err() != nil {
				return r
			}
			got, err := p.play(st, l.Move, l.seed, l.try)
			if err = g.difference(l, stakeMinor, got, err); err != nil {
				r.Step = g.withRound(p, &visit{from: v, by: l}, stakeMinor, fmt.Errorf("%s %w", p.name(l.Move), err))
				return r
			}
			if l.to == nil {
				continue
			}
			if states := seen[l.to]; len(states) < maxVariants && !slices.Contains(states, string(p.out.State)) {
				next := &visit{l.to, string(p.out.State), v, l}
				seen[l.to], queue = append(states, next.state), append(queue, next)
			}
		}
	}
	return r
}

func (p *trier) name(move Move) string {
	if choices(p.manifest, move.Action) > 1 {
		return fmt.Sprintf("action %q, choice %d,", move.Action, move.Choice)
	}
	return fmt.Sprintf("action %q", move.Action)
}

// difference says how the replay of a step differs from it, or returns nil.
func (g *Graph) difference(l *link, stakeMinor int64, got effect, fault error) error {
	surveyed := g.survey.StakeMinor
	switch want := l.winMinor * (stakeMinor / surveyed); {
	case fault != nil:
		return fmt.Errorf("fails at a stake of %d, but not at %d: %w", stakeMinor, surveyed, fault)
	case got.refused != l.refused:
		return fmt.Errorf("is available at only one of the stakes %d and %d", surveyed, stakeMinor)
	case got.bounds != l.bounds:
		return fmt.Errorf("has other odds at a stake of %d than at %d", stakeMinor, surveyed)
	case got.winMinor != want:
		return fmt.Errorf("pays %d at a stake of %d, which scales to %d at a stake of %d, but that stake pays %d", l.winMinor, surveyed, want, stakeMinor, got.winMinor)
	case got.offered != l.offered:
		return fmt.Errorf("offers other actions at a stake of %d than at %d", stakeMinor, surveyed)
	}
	return nil
}

// withRound returns the text of a difference, with the round that ends in the visit.
func (g *Graph) withRound(p *trier, v *visit, stakeMinor int64, difference error) string {
	round := roundscript.Round{Mode: g.survey.Mode, StakeMinor: stakeMinor}
	for ; v.from != nil; v = v.from {
		_, _ = p.play(g.stepAt(v.from.at, v.from.state, stakeMinor), v.by.Move, v.by.seed, v.by.try) // only its draws are needed
		round.Steps = append(round.Steps, roundscript.Step{Action: v.by.Action, Choice: v.by.Choice, Values: p.step.Draws.Values()})
	}
	slices.Reverse(round.Steps)
	return roundscript.Attach(difference, round).Error()
}
