package gamelogic

import (
	"context"
	"fmt"
	"slices"
)

// adviceActionBits is the number of low bits that hold the action ID in the result of
// edgereel_advise. The higher bits hold the choice.
const adviceActionBits = 5

// Advise returns the action and choice that the module's declared strategy takes in an
// open round. The studio's RTP figures assume this strategy.
//
// Advise reads the mode, stake, state and winnings from s, and ignores its action,
// choice and draws. offered is the previous step's Outcome.NextActions and must not be
// empty. If the module does not export edgereel_advise, or there is nothing to decide,
// Advise returns the first offered action and choice 0 without calling the module.
//
// Advise returns the same errors as Play. It returns a *TrapError if the module draws
// or picks an action that was not offered.
func (m *Module) Advise(ctx context.Context, s Step, offered []string) (action string, choice uint32, err error) {
	p, err := m.open(&s, offered)
	if err != nil {
		return "", 0, err
	}
	in, err := m.acquire(ctx)
	if err != nil {
		return "", 0, err
	}
	action, choice, err = m.advise(in, &s, p, offered)
	m.release(ctx, in, reusable(err))
	return action, choice, err
}

// Strategy is like Module.Advise, but accepts any Game and takes the offered actions
// as a bit mask of action IDs. A game that is not a module has no choices, so its
// strategy is always the first offered action.
func Strategy(ctx context.Context, g Game, s Step, offered uint32) (action Action, choice uint32, err error) {
	names := g.Manifest().actionNames(offered)
	if len(names) == 0 {
		return Action{}, 0, fmt.Errorf("%w: no action is offered", ErrUnknownAction)
	}
	name := names[0]
	if m, ok := g.(*Module); ok {
		if name, choice, err = m.Advise(ctx, s, names); err != nil {
			return Action{}, 0, err
		}
	}
	action, _ = g.Manifest().Action(name)
	return action, choice, nil
}

// Follows checks that a recorded action and choice are the ones that the game's
// declared player strategy would pick. It returns a description of the difference, or
// "" if they match.
func Follows(ctx context.Context, g Game, s Step, offered, action, choice uint32) (detail string) {
	a, c, err := Strategy(ctx, g, s, offered)
	switch {
	case err != nil:
		return "the declared strategy failed on replay: " + err.Error()
	case a.ID != action || c != choice:
		return fmt.Sprintf("the declared strategy takes action %d with choice %d, but the record has action %d with choice %d", a.ID, c, action, choice)
	}
	return ""
}

// Advise is like Module.Advise, but uses the Simulator's own instance.
func (s *Simulator) Advise(st Step, offered []string) (action string, choice uint32, err error) {
	if !s.m.decides(s.in, offered) { // the common case: there is nothing to decide
		return offered[0], 0, nil
	}
	p, err := s.m.open(&st, offered)
	if err != nil {
		return "", 0, err
	}
	if err := s.putBack(); err != nil {
		return "", 0, err
	}
	return s.m.advise(s.in, &st, p, offered)
}

// open validates the arguments of Advise.
func (m *Module) open(s *Step, offered []string) (p plan, err error) {
	if len(s.State) == 0 {
		return plan{}, fmt.Errorf("%w: advice requires the state of an open round", ErrBadState)
	}
	if len(offered) == 0 {
		return plan{}, fmt.Errorf("%w: no action is offered", ErrUnknownAction)
	}
	for _, name := range offered {
		if m.manifest.find(name) == nil {
			return plan{}, fmt.Errorf("%w: %q", ErrUnknownAction, name)
		}
	}
	w, err := m.wager(s.Mode, s.StakeMinor)
	if err != nil {
		return plan{}, err
	}
	err = m.position(&w, s, &p)
	return p, err
}

// decides reports whether the module's strategy must be consulted to pick among the
// offered actions.
func (m *Module) decides(in *instance, offered []string) bool {
	if in.advise == nil {
		return len(offered) == 0 // if nothing is offered, take the path that returns an error
	}
	if len(offered) != 1 {
		return true
	}
	a := m.manifest.find(offered[0])
	return a == nil || a.Choices > 1
}

// advise calls the module's player strategy on an instance that the caller owns. It
// does not reset the instance's memory afterwards.
func (m *Module) advise(in *instance, s *Step, p plan, offered []string) (string, uint32, error) {
	if !m.decides(in, offered) {
		return offered[0], 0, nil
	}
	asked := *s
	asked.Choice = 0
	block, ok := in.mem.Writable(in.io, uint32(headerSize+len(s.State)))
	if !ok {
		return "", 0, m.trap(KindTrap, "the I/O block is out of bounds", nil)
	}
	writeInput(block, &asked, &p)
	code, err := in.call(in.advise, headerSize+len(s.State), m.fuelPerStep)
	if err != nil {
		return "", 0, m.failedAdvice(s, offered, m.fault(in, err))
	}
	if code < 0 {
		return "", 0, m.failedAdvice(s, offered, m.refusal(code, 0))
	}
	action, choice, err := m.readAdvice(uint32(code), offered)
	if err != nil {
		return "", 0, m.failedAdvice(s, offered, err)
	}
	return action, choice, nil
}

// readAdvice decodes the result of edgereel_advise and checks that the action was
// offered and the choice is in range.
func (m *Module) readAdvice(code uint32, offered []string) (string, uint32, error) {
	id, choice := code&(1<<adviceActionBits-1), code>>adviceActionBits
	i := slices.IndexFunc(m.manifest.Actions, func(a Action) bool { return a.ID == id })
	if i < 0 || !slices.Contains(offered, m.manifest.Actions[i].Name) {
		return "", 0, m.trap(KindBadOutput, fmt.Sprintf("its strategy takes action %d, which is not offered", id), nil)
	}
	a := m.manifest.Actions[i]
	if err := a.CheckChoice(choice); err != nil {
		return "", 0, m.trap(KindBadOutput, "its strategy", err)
	}
	return a.Name, choice, nil
}
