// Package rounds connects the ledger to game modules. It builds a module's input from
// the ledger state, and converts the module's output to a ledger operation.
//
// The same ledger state and request produce the same operation on every node, because
// the outcome depends only on the sealed seed, the player's seed, the module and the
// wallet's counters (PROTOCOL 13). The package is stateless and makes no decisions
// about money.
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
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// Modules looks up loaded games by digest. Game returns nil if the game is not loaded
// on this node.
type Modules interface {
	Game(digest [32]byte) gamelogic.Game
}

// These errors mean that this node cannot evaluate a step, although another node may
// be able to.
var (
	ErrNoModule = errors.New("module is not loaded on this node")
	// ErrBudget means that the shard requires a meter version or fuel limit that this
	// node does not use.
	ErrBudget = errors.New("this node uses a different fuel budget for the module")
)

// Player is a function that evaluates a step. It is gamelogic.Game.Play for real play,
// and gamelogic.Game.Replay for verification.
type Player func(g gamelogic.Game, ctx context.Context, s gamelogic.Step) (gamelogic.Outcome, error)

// budgeted is implemented by games that run code. A fuel meter measures and limits the
// computation of each of their steps.
type budgeted interface {
	Budget() (meterVersion uint16, fuelPerStep uint64)
	// Meters reports whether the game supports a version of the fuel meter, and Under
	// returns the module instrumented with that version. These methods let a game keep
	// running with the meter that its release check used.
	Meters(meterVersion uint16) bool
	Under(ctx context.Context, meterVersion uint16) (*gamelogic.Module, error)
}

// checkBudget returns ErrBudget unless this node can apply the meter version and fuel
// limit that the shard requires. Games added before ledger version 2 have no such
// requirements, so they always pass.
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
		return fmt.Errorf("meter %d with %d fuel, but the shard requires meter %d with %d: %w", version, fuel, ev.MeterVersion, ev.FuelPerStep, ErrBudget)
	}
	return nil
}

// Evaluate plays one step and returns the *wallet.Play or *wallet.Incident to propose.
// A *wallet.Refusal means that the game does not allow the request in its current
// state. Any other error means that this node cannot evaluate the step.
func Evaluate(ctx context.Context, modules Modules, play Player, meta wallet.Meta, req wallet.PlayRequest, ev wallet.Evaluation, seed [32]byte) (wallet.Op, error) {
	if ev.NeedsBet {
		return nil, errors.New("the casino has not confirmed the round's bet")
	}
	module, err := admit(ctx, modules, &req, &ev)
	if err != nil {
		return nil, err
	}
	return evaluate(ctx, module, play, meta, req, ev, seed)
}

// CheckOpening returns the error that [Evaluate] would return for a round's first step before it
// runs the module.
func CheckOpening(ctx context.Context, modules Modules, req wallet.PlayRequest, ev wallet.Evaluation) error {
	_, err := admit(ctx, modules, &req, &ev)
	return err
}

// admit returns the module for a step that it allows. It fills in the move of a step that is
// taken on the player's behalf.
func admit(ctx context.Context, modules Modules, req *wallet.PlayRequest, ev *wallet.Evaluation) (gamelogic.Game, error) {
	module, err := find(ctx, modules, ev)
	if err != nil {
		return nil, err
	}
	if err := ev.CheckStateBudget(module.Manifest().MaxState > 0); err != nil {
		return nil, err
	}
	if req.Person != "" {
		if err := decide(ctx, module, req, ev); err != nil {
			return nil, err
		}
	}
	if err := checkAction(module.Manifest(), req, ev); err != nil {
		return nil, refusal(wallet.CodeActionNotAllowed, err)
	}
	if unit := module.Manifest().StakeMultipleMinor; opens(ev) && ev.StakeMinor%unit != 0 {
		return nil, refusal(wallet.CodeBadStake, fmt.Errorf("the stake is %d minor units; the game takes multiples of %d", ev.StakeMinor, unit))
	}
	for _, mode := range module.Manifest().Modes {
		if mode.ID == ev.ModeID && opens(ev) {
			if _, _, err := module.Manifest().Cost(mode, ev.StakeMinor); err != nil {
				return nil, refusal(wallet.CodeBadStake, err)
			}
		}
	}
	return module, nil
}

// Again replays a recorded step for verification. It skips Evaluate's checks of the
// action and stake, because the step has already settled and older nodes allowed any
// action to open a round.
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

// CodeNoStrategy means that the game has no strategy for continuing a round on the
// player's behalf.
const CodeNoStrategy wallet.Code = "no_strategy"

// decide chooses a move on the player's behalf. It sets the request's action and
// choice from the game's declared strategy. If decide fails, no random numbers have
// been drawn and the round is unchanged.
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

// position returns the round's current state as input for the game.
func position(module gamelogic.Game, ev *wallet.Evaluation) gamelogic.Step {
	step := gamelogic.Step{StakeMinor: ev.StakeMinor, WonMinor: ev.WonMinor, WonFraction: ev.WonFraction, State: ev.State}
	for _, m := range module.Manifest().Modes {
		if m.ID == ev.ModeID {
			step.Mode = m.Name
		}
	}
	return step
}

// Check returns nil if this node can run the module with the given meter version and
// fuel limit. Otherwise the error wraps ErrNoModule or ErrBudget.
func Check(modules Modules, digest wallet.Hash, meterVersion uint16, fuelPerStep uint64) error {
	_, err := loaded(modules, &wallet.Evaluation{Basis: wallet.Basis{Digest: digest}, MeterVersion: meterVersion, FuelPerStep: fuelPerStep})
	return err
}

// find returns the module for a step, instrumented with the fuel meter version that
// the shard requires.
func find(ctx context.Context, modules Modules, ev *wallet.Evaluation) (gamelogic.Game, error) {
	game, err := loaded(modules, ev)
	b, ok := game.(budgeted)
	if err != nil || !ok {
		return game, err
	}
	module, err := b.Under(ctx, cmp.Or(ev.MeterVersion, meter.Oldest)) // 0 means that no meter version was recorded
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

// checkAction validates the request's action and choice against the manifest. A round
// must open with the manifest's first action and choice 0. The release check tests no
// other opening, and modules assume that no other occurs. For later steps, the ledger
// checks that the action was offered.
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

// opens reports whether the step starts a new round. It relies on a round in progress
// always having non-empty game state.
func opens(ev *wallet.Evaluation) bool { return len(ev.State) == 0 }

func evaluate(ctx context.Context, module gamelogic.Game, play Player, meta wallet.Meta, req wallet.PlayRequest, ev wallet.Evaluation, seed [32]byte) (wallet.Op, error) {
	step, action, err := stepOf(module, req, ev, seed)
	if err != nil {
		return nil, err
	}
	out, err := play(module, ctx, step)
	trap, trapped := errors.AsType[*gamelogic.TrapError](err)
	switch {
	case err == nil:
	case trapped:
		return incident(meta, req, ev, trap.Kind, out), nil
	case errors.Is(err, gamelogic.ErrBadState):
		// The module rejected a state that it produced itself. Record an incident,
		// because a refusal would leave the player stuck in the round.
		return incident(meta, req, ev, gamelogic.KindBadState, out), nil
	case !opens(&ev) && (rejectsOffer(action, err) || req.Person != "" && errors.Is(err, gamelogic.ErrBadInput)):
		// The module rejected an action that it offered or recommended. A refusal
		// would leave the player stuck here too.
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
		UnitStake: module.Manifest().UnitStake, WinFraction: out.WinFraction,
		Jackpot: jackpot.Draw(ev.Pool, seed, ev.ClientSeed, ev.Nonce, ev.CostMinor),
	}, nil
}

// rejectsOffer reports whether err means that the module rejected a whole action, as
// opposed to one of the action's options. A module may legitimately reject an option
// that is no longer available, because the player can pick another.
func rejectsOffer(a gamelogic.Action, err error) bool {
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
		// When a round opens, action 0 is shorthand for the game's first action.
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

// refusal converts err to a refusal for the player, removing the Go package prefix
// from its text.
func refusal(code wallet.Code, err error) *wallet.Refusal {
	return &wallet.Refusal{Effect: wallet.NotApplied, Code: code, Detail: strings.ReplaceAll(err.Error(), "gamelogic: ", "")}
}

// Catalogue returns the catalogue entry of a loaded game, with the cluster's stake
// limit.
func Catalogue(module gamelogic.Game, maxStakeMinor int64) *wallet.Catalogue {
	m := module.Manifest()
	c := &wallet.Catalogue{Game: m.ID, Version: m.Release, Digest: module.Digest(), Enabled: true, Modes: Modes(m)}
	c.MinStakeMinor, c.MaxStakeMinor = StakeLimits(m, maxStakeMinor)
	return c
}

// Build describes a loaded game in the form that a wallet.Release uses.
func Build(module gamelogic.Game) wallet.Build {
	m := module.Manifest()
	b := wallet.Build{Version: m.Release, Digest: module.Digest(), Modes: Modes(m)}
	if metered, ok := module.(budgeted); ok {
		b.MeterVersion, b.FuelPerStep = metered.Budget()
	}
	return b
}

// Modes converts a manifest's modes to the ledger's type.
func Modes(m *gamelogic.Manifest) []wallet.Mode {
	var modes []wallet.Mode
	for _, mode := range m.Modes {
		modes = append(modes, wallet.Mode{
			ID: mode.ID, Name: mode.Name, CostX100: uint32(mode.CostX100), MaxWinX: uint64(mode.MaxWinX),
		})
	}
	return modes
}

// StakeLimits returns a game's minimum and maximum stake in minor units, given the
// cluster's maximum. If the game's minimum exceeds maxStakeMinor, both results are
// maxStakeMinor. The module rejects that stake, so the game cannot be played.
func StakeLimits(m *gamelogic.Manifest, maxStakeMinor int64) (minMinor, maxMinor int64) {
	return min(m.StakeMultipleMinor, maxStakeMinor), maxStakeMinor
}
