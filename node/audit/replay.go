package audit

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// maxContextRecords limits ReplayRequest.context_seqs.
const maxContextRecords = 8192

// Replay re-evaluates the game steps in a range of the journal. Each step runs in a
// fresh module instance, with the inputs and the session seed that the journal
// recorded.
func (s *Service) Replay(ctx context.Context, req *edgereelv1.ReplayRequest) (*edgereelv1.ReplayResponse, error) {
	r, err := s.replica(req.GetShard())
	if err != nil {
		return nil, err
	}
	from, to := bounds(r.Journal, req.GetFromSeq(), req.GetToSeq())
	p := NewReplayer(awaiting(ctx, s.Modules), s.Seeds)
	p.scope = s.scopeOf(ctx, r)
	res := &edgereelv1.ReplayResponse{RangeOnly: req.GetRangeOnly()}
	start := firstNeeded(r.Journal, from)
	if start > 1 {
		p.skipUnopenedBefore = from
	}
	if start > 1 && start == BoundaryOf(r.Journal).Seq+1 { // the openings of some sessions have been pruned
		p.skipUnopenedBefore = to + 1
	}
	if req.GetRangeOnly() {
		start, p.skipUnopenedBefore = from, to+1
		if err := p.readContext(ctx, r.Journal, req.GetContextSeqs(), min(from-1, to)); err != nil {
			return nil, err
		}
	}
	err = scan(r.Journal, start, to, func(rec journal.Record) error {
		check, err := p.Next(rec.Seq, rec.Input, rec.Result)
		if err != nil {
			return err
		}
		if check == nil || rec.Seq < from {
			return ctx.Err()
		}
		if detail := check(ctx); detail != "" {
			res.Mismatches = append(res.Mismatches, &edgereelv1.ReplayMismatch{ShardSeq: rec.Seq, Detail: detail})
		}
		res.Replayed++
		return ctx.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("replay shard %d: %w", req.GetShard(), err)
	}
	res.Unrevealed = p.Unrevealed(from)
	return res, nil
}

// modulesFunc adapts a function to rounds.Modules.
type modulesFunc func(digest [32]byte) gamelogic.Game

func (f modulesFunc) Game(digest [32]byte) gamelogic.Game { return f(digest) }

// awaiting makes lookups wait for a game that the node is still loading. Its steps would
// otherwise be reported as mismatches.
func awaiting(ctx context.Context, modules rounds.Modules) rounds.Modules {
	loader, ok := modules.(interface {
		AwaitGame(ctx context.Context, digest [32]byte) gamelogic.Game
	})
	if !ok {
		return modules
	}
	return modulesFunc(func(digest [32]byte) gamelogic.Game { return loader.AwaitGame(ctx, digest) })
}

// firstNeeded returns where to start reading for a replay that begins at fromSeq: behind
// the last written-off range before it, or else behind the pruned records.
func firstNeeded(j Journal, fromSeq uint64) uint64 {
	first := min(BoundaryOf(j).Seq+1, fromSeq)
	if j, ok := j.(interface{ WrittenOff() journal.Ranges }); ok {
		for _, lost := range j.WrittenOff() {
			if lost.Last < fromSeq {
				first = max(first, lost.Last+1)
			}
		}
	}
	return first
}

// readContext reads the records that precede a range and that its steps depend on.
func (p *Replayer) readContext(ctx context.Context, j Journal, seqs []uint64, lastSeq uint64) error {
	if len(seqs) > maxContextRecords {
		return api.Refuse("invalid", "context_seqs has %d entries, but the limit is %d: replay a shorter range", len(seqs), maxContextRecords)
	}
	var previous uint64
	for _, seq := range seqs {
		if seq <= previous || seq > lastSeq {
			return api.Refuse("invalid", "context_seqs must be ascending sequence numbers that precede the range")
		}
		previous = seq
		rec, err := j.Get(seq)
		if err != nil {
			return ReadError(seq, err)
		}
		if _, err := p.Next(seq, rec.Input, rec.Result); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// Replayer reads a journal from its first record and can re-evaluate every game step.
// It is not safe for concurrent use.
type Replayer struct {
	modules  rounds.Modules
	seeds    Seeds
	sessions map[wallet.Ref]*session // those that are not closed yet
	// skipUnopenedBefore is 0 if the journal is read from its start. Otherwise steps before
	// this sequence number are skipped if their session's opening was not read.
	skipUnopenedBefore uint64
	// budgets holds the meter version and fuel limit of each released module. It is
	// the fallback for rounds played before ledger version 5, which did not record
	// these values themselves.
	budgets map[wallet.Hash]budget
	// scope selects the wallets whose steps are replayed.
	scope scope
}

type budget struct {
	meter uint16
	fuel  uint64
}

// session is the state of a game session that replay needs.
type session struct {
	clientSeed string
	sealed     []byte
	keyID      string
	algorithm  uint32
	epoch      uint32
	round      *round
	steps      []uint64
}

type round struct {
	budget      budget
	mode        wallet.Mode
	stake       int64
	won         int64
	wonFraction int64
	next        uint32
	state       []byte
}

// NewReplayer returns a Replayer that expects the journal's first record next.
func NewReplayer(modules rounds.Modules, seeds Seeds) *Replayer {
	return &Replayer{modules: modules, seeds: seeds, sessions: map[wallet.Ref]*session{}, budgets: map[wallet.Hash]budget{}}
}

// Unrevealed counts the game steps whose session seed has not been revealed yet. It
// ignores steps before the given journal sequence number.
func (p *Replayer) Unrevealed(from uint64) uint64 {
	var n uint64
	for _, s := range p.sessions {
		for _, seq := range s.steps {
			if seq >= from {
				n++
			}
		}
	}
	return n
}

// Next consumes the next journal record. If the record is a game step, Next returns a
// function that replays it; otherwise it returns nil. The function returns a
// description of the mismatch, or "" if the replay matches the record.
func (p *Replayer) Next(seq uint64, input, result []byte) (func(context.Context) string, error) {
	op, err := wallet.DecodeOp(input)
	if err != nil {
		return nil, fmt.Errorf("record %d: %w", seq, err)
	}
	res, err := wallet.DecodeResult(result)
	if err != nil {
		return nil, fmt.Errorf("record %d: %w", seq, err)
	}
	if !res.Wallet.IsZero() && !p.scope.hasWallet(res.Wallet) {
		return nil, nil
	}
	switch o := op.(type) {
	case *wallet.OpenSession:
		p.sessions[wallet.Ref{Wallet: o.Wallet, Number: o.Session}] = &session{
			clientSeed: o.ClientSeed, sealed: o.Sealed, keyID: o.KeyID, algorithm: o.Algorithm, epoch: o.Epoch,
		}
	case *wallet.CloseSession:
		delete(p.sessions, wallet.Ref{Wallet: o.Wallet, Number: o.Session})
	case *wallet.Resolve:
		if s := p.sessions[wallet.Ref{Wallet: o.Wallet, Number: res.Session}]; s != nil && res.Resolved {
			s.round = nil
		}
	case *wallet.Release:
		for _, b := range o.AllBuilds() {
			p.budgets[b.Digest] = budget{b.MeterVersion, b.FuelPerStep}
		}
	case *wallet.Play:
		check, err := p.step(seq, o.PlayRequest, o.Basis, op, o, res.CostMinor)
		if check != nil && o.Round != res.Round { // the draws would not show it
			check = func(context.Context) string { return "the step and its result name different rounds" }
		}
		return check, err
	case *wallet.Incident:
		return p.step(seq, o.PlayRequest, o.Basis, op, nil, 0)
	}
	return nil, nil
}

// step advances the round's state past one recorded game step. It returns a function
// that re-evaluates the step and describes any mismatch.
func (p *Replayer) step(seq uint64, req wallet.PlayRequest, basis wallet.Basis, recorded wallet.Op, play *wallet.Play, costMinor int64) (func(context.Context) string, error) {
	ref := wallet.Ref{Wallet: req.Wallet, Number: req.Session}
	s := p.sessions[ref]
	switch {
	case s != nil:
	case seq < p.skipUnopenedBefore:
		return nil, nil
	case p.skipUnopenedBefore != 0:
		return nil, api.Refuse("history_missing", "sequence %d cannot be replayed, because its session is older than the end of a written-off range", seq)
	default:
		return nil, fmt.Errorf("record %d: step of session %s, which is not open", seq, ref)
	}
	s.steps = append(s.steps, seq)
	r := s.round
	if r == nil {
		r = &round{stake: req.StakeMinor, budget: p.budgets[basis.Digest]}
		if basis.Meter != 0 || basis.Fuel != 0 {
			r.budget = budget{basis.Meter, basis.Fuel}
		}
		if m := p.modules.Game(basis.Digest); m != nil {
			for _, mode := range m.Manifest().Modes {
				if mode.Name == req.Mode {
					r.mode = wallet.Mode{ID: mode.ID, Name: mode.Name}
				}
			}
		}
	}
	ev := wallet.Evaluation{
		Basis: basis, ModeID: r.mode.ID, StakeMinor: r.stake, WonMinor: r.won, WonFraction: r.wonFraction, Offered: r.next, State: r.state, ClientSeed: s.clientSeed,
		Sealed: s.sealed, KeyID: s.keyID, Algorithm: s.algorithm, SessionRef: ref,
		MeterVersion: r.budget.meter, FuelPerStep: r.budget.fuel, CostMinor: costMinor,
	}
	if play != nil {
		s.round = nil
		if !play.Closed {
			total := gamelogic.Step{WonMinor: r.won, WonFraction: r.wonFraction}
			total.AddWin(play.WinMinor, play.WinFraction)
			s.round = &round{budget: r.budget, mode: r.mode, stake: r.stake, won: total.WonMinor, wonFraction: total.WonFraction, next: play.NextActions, state: play.State}
		}
	}
	return func(ctx context.Context) string {
		if detail := p.check(ctx, s.epoch, req, ev, recorded); detail != "" {
			return fmt.Sprintf("round %s: %s", wallet.Ref{Wallet: req.Wallet, Number: basis.Round}, detail)
		}
		return ""
	}, nil
}

// check evaluates a step again and compares everything the module decided.
func (p *Replayer) check(ctx context.Context, epoch uint32, req wallet.PlayRequest, ev wallet.Evaluation, recorded wallet.Op) string {
	if wallet.StateHash(ev.State) != ev.StateHash {
		return "the recorded state of the round is not the one the step was evaluated on"
	}
	seed, err := p.seeds.Open(ev.Sealed, ev.KeyID, req.Wallet, req.Session, epoch)
	if err != nil {
		return "cannot unseal the session's seed: " + err.Error()
	}
	var meta wallet.Meta
	switch o := recorded.(type) {
	case *wallet.Play:
		meta = o.Meta
		if o.Jackpot.Terms != "" {
			if ev.Pool, err = o.Jackpot.Terms.Pool(); err != nil {
				return "cannot repeat the jackpot draw: " + err.Error()
			}
		}
	case *wallet.Incident:
		meta = o.Meta
	}
	again, err := rounds.Again(ctx, p.modules, meta, req, ev, seed)
	if errors.Is(err, table.ErrUnreadable) { // the next lookup waits for an intact copy
		again, err = rounds.Again(ctx, p.modules, meta, req, ev, seed)
	}
	if err != nil {
		return "cannot re-evaluate the step: " + err.Error()
	}
	if !bytes.Equal(wallet.EncodeOp(again), wallet.EncodeOp(recorded)) {
		return difference(recorded, again)
	}
	return ""
}

// difference describes the first mismatch between a recorded and a replayed operation.
func difference(recorded, again wallet.Op) string {
	a, okA := recorded.(*wallet.Play)
	b, okB := again.(*wallet.Play)
	switch {
	case !okA || !okB:
		return fmt.Sprintf("recorded as %s, evaluates to %s", recorded.Kind(), again.Kind())
	case a.DrawsDigest != b.DrawsDigest || a.Draws != b.Draws:
		return "the draws differ"
	case a.Jackpot != b.Jackpot:
		return "the jackpot draw differs"
	case a.WinMinor != b.WinMinor:
		return fmt.Sprintf("the win is %d, recorded %d", b.WinMinor, a.WinMinor)
	case a.WinFraction != b.WinFraction || a.UnitStake != b.UnitStake:
		return "the fraction of the win or the unit stake differs"
	case !bytes.Equal(a.State, b.State) || a.Closed != b.Closed || a.NextActions != b.NextActions:
		return "the round's state differs"
	}
	return "the presentation differs"
}
