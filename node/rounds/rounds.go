// Package rounds turns what the ledger knows of a step into what a module is
// asked, and a module's answer into the operation the ledger applies.
//
// It promises that the same ledger state and request give the same operation on
// every node, whoever leads: the outcome is a function of the sealed seed, the
// player's seed, the module and the wallet's own counters (PROTOCOL 13). It
// keeps nothing and decides nothing about money.
package rounds

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/meter"
	"github.com/edgereel/edgereel/wallet"
)

// Modules finds a loaded game by digest; nil when this node lacks it.
type Modules interface {
	Game(digest [32]byte) gamelogic.Game
}

// Hosted finds the modules that a host has loaded.
type Hosted struct{ Host *gamelogic.Host }

// Game gives a loaded module, nil for any other digest.
func (h Hosted) Game(digest [32]byte) gamelogic.Game {
	if m := h.Host.Module(digest); m != nil {
		return m
	}
	return nil
}

// Why this node cannot evaluate a step now; another may.
var (
	ErrNoModule = errors.New("module is not loaded on this node")
	// ErrBudget: the shard holds the module to another meter or fuel than this
	// node would.
	ErrBudget = errors.New("this node would hold the module to another budget")
)

// Player evaluates a step: gamelogic.Game.Play for a player, Replay for a
// verifier.
type Player func(g gamelogic.Game, ctx context.Context, s gamelogic.Step) (gamelogic.Outcome, error)

// budgeted is a game whose steps pay for their work.
type budgeted interface {
	Budget() (meterVersion uint16, fuelPerStep uint64)
	// Meters and Under are for releases that were checked under an earlier meter.
	Meters(meterVersion uint16) bool
	Under(ctx context.Context, meterVersion uint16) (*gamelogic.Module, error)
}

// checkBudget compares what the shard holds the round's steps to with what this
// node would. Builds from before version 2 of the ledger name nothing.
func checkBudget(game gamelogic.Game, ev *wallet.Evaluation) error {
	if ev.MeterVersion == 0 && ev.FuelPerStep == 0 {
		return nil
	}
	var version uint16
	var fuel uint64
	b, ok := game.(budgeted)
	if ok {
		version, fuel = b.Budget()
	}
	if fuel != ev.FuelPerStep || version != ev.MeterVersion && (!ok || !b.Meters(ev.MeterVersion)) {
		return fmt.Errorf("meter %d with %d of fuel, the shard says meter %d with %d: %w", version, fuel, ev.MeterVersion, ev.FuelPerStep, ErrBudget)
	}
	return nil
}

// Evaluate plays one step and returns the *wallet.Play or *wallet.Incident to
// propose. A *wallet.Refusal means that the player asked for what the game does
// not have now; any other error that this node cannot evaluate.
func Evaluate(ctx context.Context, modules Modules, play Player, meta wallet.Meta, req wallet.PlayRequest, ev wallet.Evaluation, seed [32]byte) (wallet.Op, error) {
	module, err := find(ctx, modules, &ev)
	if err != nil {
		return nil, err
	}
	if req.Person != "" {
		if err := decide(ctx, module, &req, &ev); err != nil {
			return nil, err
		}
	}
	if err := checkAction(module.Manifest(), &req, &ev); err != nil {
		return nil, refusal(wallet.CodeActionNotAllowed, err)
	}
	if unit := module.Manifest().StakeMultipleMinor; opens(&ev) && ev.StakeMinor%unit != 0 {
		return nil, refusal(wallet.CodeBadStake, fmt.Errorf("the stake is %d; the game takes multiples of %d", ev.StakeMinor, unit))
	}
	return evaluate(ctx, module, play, meta, req, ev, seed)
}

// Again evaluates a step that the ledger has, for a verifier: whatever it asked
// for was settled. Older nodes opened rounds with any action of the game.
func Again(ctx context.Context, modules Modules, meta wallet.Meta, req wallet.PlayRequest, ev wallet.Evaluation, seed [32]byte) (wallet.Op, error) {
	module, err := find(ctx, modules, &ev)
	if err != nil {
		return nil, err
	}
	if req.Person != "" {
		if detail := gamelogic.Follows(ctx, module, position(module, &ev), ev.Offered, req.Action, req.Choice); detail != "" {
			return nil, errors.New(detail)
		}
	}
	return evaluate(ctx, module, gamelogic.Game.Replay, meta, req, ev, seed)
}

// CodeNoStrategy is for a game that cannot say how it would be played on.
const CodeNoStrategy wallet.Code = "no_strategy"

// decide completes a request with what the game's declared strategy does. Where the module
// has no answer nothing was drawn, and the round stays as it is.
func decide(ctx context.Context, module gamelogic.Game, req *wallet.PlayRequest, ev *wallet.Evaluation) error {
	action, choice, err := gamelogic.Strategy(ctx, module, position(module, ev), ev.Offered)
	if gamelogic.IncidentKind(err) != "" {
		return refusal(CodeNoStrategy, err)
	}
	if err != nil {
		return fmt.Errorf("ask the strategy of session %s: %w", ev.SessionRef, err)
	}
	req.Action, req.Choice = action.ID, choice
	return nil
}

// position is where a round stands, for a game.
func position(module gamelogic.Game, ev *wallet.Evaluation) gamelogic.Step {
	step := gamelogic.Step{StakeMinor: ev.StakeMinor, WonMinor: ev.WonMinor, State: ev.State}
	for _, m := range module.Manifest().Modes {
		if m.ID == ev.ModeID {
			step.Mode = m.Name
		}
	}
	return step
}

// Check says whether this node can evaluate steps of a module that a shard holds
// to a meter and fuel: nil, ErrNoModule or ErrBudget.
func Check(modules Modules, digest wallet.Hash, meterVersion uint16, fuelPerStep uint64) error {
	_, err := loaded(modules, &wallet.Evaluation{Basis: wallet.Basis{Digest: digest}, MeterVersion: meterVersion, FuelPerStep: fuelPerStep})
	return err
}

// find gives the module that a step runs on, held to the shard's budget.
func find(ctx context.Context, modules Modules, ev *wallet.Evaluation) (gamelogic.Game, error) {
	game, err := loaded(modules, ev)
	b, ok := game.(budgeted)
	if err != nil || !ok {
		return game, err
	}
	module, err := b.Under(ctx, cmp.Or(ev.MeterVersion, meter.Oldest)) // what names none is older than names
	if err != nil {
		return nil, fmt.Errorf("evaluate with module %s: %w", ev.Digest, err)
	}
	return module, nil
}

func loaded(modules Modules, ev *wallet.Evaluation) (gamelogic.Game, error) {
	module := modules.Game(ev.Digest)
	if module == nil {
		return nil, fmt.Errorf("evaluate with module %s: %w", ev.Digest, ErrNoModule)
	}
	if err := checkBudget(module, ev); err != nil {
		return nil, fmt.Errorf("evaluate with module %s: %w", ev.Digest, err)
	}
	return module, nil
}

// checkAction holds a request to what the game has. A round opens with the first
// action and choice 0 alone: its figures are proved for no other opening, and
// modules count on it. Which actions go on with a round the ledger checks.
func checkAction(m *gamelogic.Manifest, req *wallet.PlayRequest, ev *wallet.Evaluation) error {
	if opens(ev) {
		if first := m.Actions[0]; req.Action != first.ID && req.Action != 0 || req.Choice != 0 {
			return fmt.Errorf("a round opens with action %d (%s) and choice 0", first.ID, first.Name)
		}
		return nil
	}
	for _, a := range m.Actions {
		if a.ID == req.Action {
			return a.CheckChoice(req.Choice) //nolint:wrapcheck // it names action and choice
		}
	}
	return fmt.Errorf("the game has no action %d", req.Action)
}

// opens says whether a step is the first of its round: an open round has a state.
func opens(ev *wallet.Evaluation) bool { return len(ev.State) == 0 }

func evaluate(ctx context.Context, module gamelogic.Game, play Player, meta wallet.Meta, req wallet.PlayRequest, ev wallet.Evaluation, seed [32]byte) (wallet.Op, error) {
	step, action, err := stepOf(module, req, ev, seed)
	if err != nil {
		return nil, err
	}
	out, err := play(module, ctx, step)
	trap := (*gamelogic.TrapError)(nil)
	switch {
	case err == nil:
	case errors.As(err, &trap):
		return incident(meta, req, ev, trap.Kind, out), nil
	case errors.Is(err, gamelogic.ErrBadState):
		// The state is the module's own: refusing it would lock the player in.
		return incident(meta, req, ev, gamelogic.KindBadState, out), nil
	case !opens(&ev) && (takesBack(action, err) || req.Person != "" && errors.Is(err, gamelogic.ErrBadInput)):
		// So would refusing what the module itself offered or advised.
		return incident(meta, req, ev, gamelogic.KindRefusedOffer, out), nil
	case errors.Is(err, gamelogic.ErrBadInput), errors.Is(err, gamelogic.ErrUnknownAction):
		return nil, refusal(wallet.CodeActionNotAllowed, err)
	case errors.Is(err, gamelogic.ErrBadStake):
		return nil, refusal(wallet.CodeBadStake, err)
	case errors.Is(err, gamelogic.ErrUnknownMode):
		return nil, refusal(wallet.CodeUnknownMode, err)
	default:
		return nil, fmt.Errorf("evaluate step %d of session %s: %w", req.Step, ev.SessionRef, err)
	}
	return &wallet.Play{
		Meta: meta, PlayRequest: req, Basis: ev.Basis,
		WinMinor: out.WinMinor, Closed: out.Closed, NextActions: maskOf(module, out.NextActions), State: out.State,
		DrawsDigest: out.DrawsDigest, Draws: uint32(out.DrawCount), Presentation: out.Presentation,
	}, nil
}

// takesBack tells a module that refuses an action it offered from one that
// refuses a choice: an action that picks something may have fewer things left
// than the manifest says, and the player picks another.
func takesBack(a gamelogic.Action, err error) bool {
	return errors.Is(err, gamelogic.ErrUnknownAction) || errors.Is(err, gamelogic.ErrBadInput) && a.Choices <= 1
}

func stepOf(module gamelogic.Game, req wallet.PlayRequest, ev wallet.Evaluation, seed [32]byte) (gamelogic.Step, gamelogic.Action, error) {
	draws, err := gamelogic.NewDraws(seed, gamelogic.DrawContext{
		Algorithm: gamelogic.Algorithm(ev.Algorithm), ClientSeed: []byte(ev.ClientSeed),
		Module: module.Digest(), RoundID: ev.Round, StepNonce: ev.Nonce,
	})
	if err != nil {
		return gamelogic.Step{}, gamelogic.Action{}, fmt.Errorf("derive draws: %w", err)
	}
	step := position(module, &ev)
	step.Choice, step.Draws = req.Choice, draws
	for i, a := range module.Manifest().Actions {
		// Action 0 opens a round with the action every round begins with.
		if a.ID == req.Action || i == 0 && req.Action == 0 && opens(&ev) {
			step.Action = a.Name
			return step, a, nil
		}
	}
	return gamelogic.Step{}, gamelogic.Action{}, refusal(wallet.CodeActionNotAllowed, fmt.Errorf("the game has no action %d", req.Action))
}

func incident(meta wallet.Meta, req wallet.PlayRequest, ev wallet.Evaluation, kind gamelogic.TrapKind, out gamelogic.Outcome) *wallet.Incident {
	return &wallet.Incident{
		Meta: meta, PlayRequest: req, Basis: ev.Basis, Trap: string(kind), DrawsDigest: out.DrawsDigest, Draws: uint32(out.DrawCount),
	}
}

func maskOf(module gamelogic.Game, names []string) uint32 {
	var mask uint32
	for _, name := range names {
		for _, a := range module.Manifest().Actions {
			if a.Name == name {
				mask |= 1 << a.ID
			}
		}
	}
	return mask
}

// refusal is for a player, who knows no packages.
func refusal(code wallet.Code, err error) *wallet.Refusal {
	return &wallet.Refusal{Effect: wallet.NotApplied, Code: code, Detail: strings.ReplaceAll(err.Error(), "gamelogic: ", "")}
}

// Catalogue gives the catalogue entry of a loaded game, with the limits this
// cluster sets.
func Catalogue(module gamelogic.Game, maxStakeMinor int64) *wallet.Catalogue {
	m := module.Manifest()
	c := &wallet.Catalogue{Game: m.ID, Version: m.Release, Digest: module.Digest(), Enabled: true, Modes: Modes(m)}
	c.MinStakeMinor, c.MaxStakeMinor = StakeLimits(m, maxStakeMinor)
	return c
}

// Build gives the build of a loaded game, as a release names it.
func Build(module gamelogic.Game) wallet.Build {
	m := module.Manifest()
	b := wallet.Build{Version: m.Release, Digest: module.Digest(), Modes: Modes(m)}
	if metered, ok := module.(budgeted); ok {
		b.MeterVersion, b.FuelPerStep = metered.Budget()
	}
	return b
}

// Modes gives a manifest's modes in the ledger's form.
func Modes(m *gamelogic.Manifest) []wallet.Mode {
	var modes []wallet.Mode
	for _, mode := range m.Modes {
		modes = append(modes, wallet.Mode{
			ID: mode.ID, Name: mode.Name, CostX100: uint32(mode.CostX100), MaxWinX: uint64(mode.MaxWinX),
		})
	}
	return modes
}

// StakeLimits gives a game's least and greatest stake in minor units, where the
// cluster allows up to maxStakeMinor. Where the game asks for more, the limit alone is
// left, which its module does not take.
func StakeLimits(m *gamelogic.Manifest, maxStakeMinor int64) (minMinor, maxMinor int64) {
	return min(m.StakeMultipleMinor, maxStakeMinor), maxStakeMinor
}
