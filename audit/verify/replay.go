package verify

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/wallet"
)

// evaluator replays game steps locally from the journal. A closed session's server
// seed is public, so the replay does not have to trust the nodes. The evaluator skips
// a step if it lacks the game module, and such steps are replayed by a node instead.
// It is not safe for concurrent use.
type evaluator struct {
	host *gamelogic.Host
	// games holds the available modules by digest. loaded caches those in use.
	games  map[wallet.Hash][]byte
	loaded map[wallet.Hash]gamelogic.Game
	failed error
	// fault is called for each step whose replay differs from the journal.
	fault func(seq uint64, detail string)
	// Steps before the sequence number from are not replayed. done counts those that were.
	from uint64
	done int
	// unknownModuleSteps counts the steps whose seed is public but whose module is
	// unavailable.
	unknownModuleSteps int
}

// recorded is one operation as the journal holds it.
type recorded struct {
	seq uint64
	op  wallet.Op
}

// newEvaluator returns an evaluator for the built-in reference games and the given
// additional game modules.
func newEvaluator(ctx context.Context, others [][]byte, opened tables) (*evaluator, error) {
	all := slices.Clone(others) // copied, because all shards share the caller's slice
	for _, game := range games.All() {
		all = append(all, game.Wasm)
	}
	e := &evaluator{games: map[wallet.Hash][]byte{}, loaded: map[wallet.Hash]gamelogic.Game{}}
	for _, g := range opened {
		e.loaded[g.Digest()] = g
	}
	cfg := gamelogic.HostConfig{}
	for _, wasm := range all {
		digest := sha256.Sum256(wasm)
		e.games[digest] = wasm
		cfg.Allow = append(cfg.Allow, digest)
	}
	var err error
	if e.host, err = gamelogic.NewHost(ctx, cfg); err != nil {
		return nil, fmt.Errorf("prepare to replay: %w", err)
	}
	return e, nil
}

// module returns the game with the given digest and loads it on first use. It returns
// nil if the game is unknown, or if loading failed, in which case e.failed is set.
func (e *evaluator) module(ctx context.Context, digest wallet.Hash) gamelogic.Game {
	if module := e.loaded[digest]; module != nil || e.games[digest] == nil || e.failed != nil {
		return module
	}
	var module gamelogic.Game
	var err error
	if file := e.games[digest]; table.Is(file) {
		module, err = table.OpenBytes(file)
	} else {
		module, err = e.host.Load(ctx, file)
	}
	if err != nil {
		e.failed = fmt.Errorf("prepare to replay module %s: %w", digest, err)
		return nil
	}
	e.loaded[digest] = module
	return module
}

func (e *evaluator) close() error { return e.host.Close() }

// replay evaluates the steps of a session whose seed is revealed. Besides game steps,
// steps holds each Resolve operation that ended a round.
func (e *evaluator) replay(ctx context.Context, s *session, steps []recorded, seed [32]byte) {
	round, offered := gamelogic.Step{}, uint32(0)
	// A step starts a new round if the game ended the previous round or approvers
	// ended it manually.
	enter := func(req *wallet.PlayRequest) {
		if len(round.State) == 0 {
			round = gamelogic.Step{Mode: req.Mode, StakeMinor: req.StakeMinor}
		}
	}
	for _, step := range steps {
		switch op := step.op.(type) {
		case *wallet.Resolve:
			round.State = nil
		case *wallet.Play:
			enter(&op.PlayRequest)
			e.step(ctx, s, step.seq, round, offered, op.PlayRequest, op.Basis, seed, func(out gamelogic.Outcome, err error) string {
				return compare(e.loaded[op.Digest].Manifest(), op, out, err)
			})
			round.State, offered = op.State, op.NextActions
			round.AddWin(op.WinMinor, op.WinFraction)
		case *wallet.Incident:
			enter(&op.PlayRequest)
			e.step(ctx, s, step.seq, round, offered, op.PlayRequest, op.Basis, seed, func(out gamelogic.Outcome, err error) string {
				if string(gamelogic.IncidentKind(err)) != op.Trap || out.DrawsDigest != op.DrawsDigest {
					return fmt.Sprintf("recorded as the incident %s, evaluates to %v", op.Trap, err)
				}
				return ""
			})
		}
	}
}

// step replays one game step and passes the outcome to the judge callback. The
// callback returns a description of the mismatch, or "" if the outcome matches the
// journal.
func (e *evaluator) step(ctx context.Context, s *session, seq uint64, round gamelogic.Step, offered uint32, req wallet.PlayRequest, basis wallet.Basis,
	seed [32]byte, judge func(gamelogic.Outcome, error) string,
) {
	if seq < e.from {
		return
	}
	module := e.module(ctx, basis.Digest)
	if module == nil {
		e.unknownModuleSteps++
		return
	}
	fault := func(detail string) {
		e.fault(seq, fmt.Sprintf("round %s: %s", wallet.Ref{Wallet: req.Wallet, Number: basis.Round}, detail))
	}
	if want := gamelogic.AlgorithmOf(seed); s.Algorithm != uint32(want) {
		fault(fmt.Sprintf("the draws are of algorithm %d, but the seed commits to algorithm %d", s.Algorithm, want))
		return
	}
	draws, err := gamelogic.NewDraws(seed, gamelogic.DrawContext{
		Algorithm: gamelogic.Algorithm(s.Algorithm), ClientSeed: []byte(s.ClientSeed),
		Module: basis.Digest, RoundID: basis.Round, StepNonce: basis.Nonce,
	})
	if err != nil {
		fault(err.Error())
		return
	}
	round.Draws, round.Choice = draws, req.Choice
	for i, action := range module.Manifest().Actions {
		// At the start of a round, action 0 means the manifest's first action.
		if action.ID == req.Action || i == 0 && req.Action == 0 && len(round.State) == 0 {
			round.Action = action.Name
			break
		}
	}
	e.done++
	if req.Person != "" {
		if detail := gamelogic.Follows(ctx, module, round, offered, req.Action, req.Choice); detail != "" {
			fault(detail)
			return
		}
	}
	if detail := judge(module.Play(ctx, round)); detail != "" {
		fault(detail)
	}
}

// compare describes the first difference between a replayed outcome and the journal,
// or returns "".
func compare(m *gamelogic.Manifest, op *wallet.Play, out gamelogic.Outcome, err error) string {
	var offered uint32
	for _, name := range out.NextActions {
		if a, ok := m.Action(name); ok {
			offered |= 1 << a.ID
		}
	}
	switch {
	case err != nil:
		return "the step fails on replay: " + err.Error()
	case out.DrawsDigest != op.DrawsDigest:
		return "the draws differ"
	case out.WinMinor != op.WinMinor:
		return fmt.Sprintf("the win is %d, recorded %d", out.WinMinor, op.WinMinor)
	case out.WinFraction != op.WinFraction || m.UnitStake != op.UnitStake:
		return "the fraction of the win or the unit stake differs"
	case out.Closed != op.Closed || !bytes.Equal(out.State, op.State):
		return "the round's state differs"
	case offered != op.NextActions:
		return fmt.Sprintf("the offered actions are %#x, recorded %#x", offered, op.NextActions)
	case !bytes.Equal(out.Presentation, op.Presentation):
		return "the presentation differs"
	}
	return ""
}
