package proof

import (
	"context"

	"github.com/edgereel/edgereel/gamelogic"
)

// player plays the steps of one worker. It is not safe for concurrent use.
type player interface {
	Play(st gamelogic.Step) (gamelogic.Outcome, error)
	// PlayInto is like Play, but stores the outcome in *out. The next step may
	// overwrite the outcome's slices.
	PlayInto(st *gamelogic.Step, out *gamelogic.Outcome) error
	// Advise returns the declared strategy's pick among the offered actions.
	Advise(st gamelogic.Step, offered []string) (action string, choice uint32, err error)
	Close()
}

func newPlayer(ctx context.Context, g gamelogic.Game) (player, error) {
	if m, ok := g.(*gamelogic.Module); ok {
		return m.NewSimulator(ctx)
	}
	return hostPlayer{ctx, g}, nil
}

// hostPlayer plays through Game.Play, without an instance of its own.
type hostPlayer struct {
	ctx context.Context
	g   gamelogic.Game
}

func (p hostPlayer) Play(st gamelogic.Step) (gamelogic.Outcome, error) { return p.g.Play(p.ctx, st) }

func (p hostPlayer) PlayInto(st *gamelogic.Step, out *gamelogic.Outcome) (err error) {
	*out, err = p.g.Play(p.ctx, *st)
	return err
}

// Advise returns the first offered action, because a game that is not a module gives
// the player no choice.
func (p hostPlayer) Advise(_ gamelogic.Step, offered []string) (action string, choice uint32, err error) {
	return offered[0], 0, nil
}

func (hostPlayer) Close() {}
