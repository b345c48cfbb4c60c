package verify

import (
	"cmp"
	"context"
	"fmt"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/wallet"
)

// session is an open game session. Its exported fields are part of a checkpoint.
//
// No step needs to be remembered to show that none was applied twice. It is enough that
// session numbers increase, step numbers increase, and only open sessions take steps.
type session struct {
	// OpenedSeq is 0 if the opening was not read. The steps cannot be replayed then.
	OpenedSeq  uint64
	Commitment wallet.Hash
	ClientSeed string
	Algorithm  uint32
	LastStep   uint64
	// RoundSeqs lists the records that a node needs to continue the open round.
	RoundSeqs []uint64
	Newest    stepLink

	unrevealed int // this session's share of auditor.unrevealed
}

// followSession checks an operation against its session, if it has one.
func (a *auditor) followSession(ctx context.Context, f *check.Fact, op wallet.Op, input []byte) error {
	switch o := op.(type) {
	case *wallet.OpenSession:
		if last := a.LastSession[o.Wallet]; o.Session <= last {
			a.faultIn(f, check.Duplicated, fmt.Sprintf("session %d is opened after session %d", o.Session, last))
		}
		a.LastSession[o.Wallet] = o.Session
		if a.Partial && a.FirstSession[o.Wallet] == 0 {
			a.FirstSession[o.Wallet] = o.Session
		}
		a.Sessions[wallet.Ref{Wallet: o.Wallet, Number: o.Session}] = &session{
			OpenedSeq: f.Seq, Commitment: o.Commitment, ClientSeed: o.ClientSeed, Algorithm: o.Algorithm,
		}
	case *wallet.Play:
		if o.Jackpot.Terms != "" {
			input = withCost(input, f.CostMinor)
		}
		return a.step(f, &o.PlayRequest, &o.Basis, input)
	case *wallet.Incident:
		return a.step(f, &o.PlayRequest, &o.Basis, input)
	case *wallet.PayJackpot:
		if ref, _ := wallet.ParseRef(f.Session); a.Sessions[ref] != nil && !f.RoundOpen {
			a.Sessions[ref].RoundSeqs = nil
		}
	case *wallet.Resolve:
		ref, _ := wallet.ParseRef(f.Session) // the zero value matches no session
		if s := a.Sessions[ref]; s != nil && f.Resolved {
			s.RoundSeqs = nil
			return a.steps.push(&s.Newest, storedStep{f.Seq, input})
		}
	case *wallet.CloseSession:
		return a.closeSession(ctx, f, o)
	}
	return nil
}

// sessionOf returns the session of an operation, and reports a fault unless it is open or
// may have been opened by an operation that was skipped.
func (a *auditor) sessionOf(f *check.Fact, ref wallet.Ref) *session {
	if a.Sessions[ref] == nil {
		if first, known := a.FirstSession[ref.Wallet]; !a.Partial || known && ref.Number >= first {
			a.faultIn(f, check.Order, fmt.Sprintf("session %d is not open", ref.Number))
		}
		a.Sessions[ref] = &session{}
	}
	return a.Sessions[ref]
}

func (a *auditor) step(f *check.Fact, req *wallet.PlayRequest, basis *wallet.Basis, input []byte) error {
	s := a.sessionOf(f, wallet.Ref{Wallet: req.Wallet, Number: req.Session})
	if req.Step <= s.LastStep {
		a.faultIn(f, check.Duplicated, fmt.Sprintf("step %d follows step %d of its session", req.Step, s.LastStep))
	}
	s.LastStep = max(s.LastStep, req.Step)
	if a.replayFrom == noReplay {
		return nil
	}
	if s.OpenedSeq == 0 {
		a.notReplayed++
		return nil
	}
	// Before ledger version 5, only the release recorded a round's fuel budget.
	if release := a.Releases[basis.Digest]; release != 0 && len(s.RoundSeqs) == 0 && basis.Meter == 0 && basis.Fuel == 0 {
		s.RoundSeqs = append(s.RoundSeqs, release)
	}
	if f.Seq >= a.replayFrom {
		s.unrevealed++
		a.unrevealed++
		a.remote.add(f.Seq, s)
	}
	if f.RoundOpen {
		s.RoundSeqs = append(s.RoundSeqs, f.Seq)
	} else {
		s.RoundSeqs = nil
	}
	return a.steps.push(&s.Newest, storedStep{f.Seq, input})
}

// closeSession replays a session's steps locally, now that its seed is public.
func (a *auditor) closeSession(ctx context.Context, f *check.Fact, o *wallet.CloseSession) error {
	ref := wallet.Ref{Wallet: o.Wallet, Number: o.Session}
	s := a.sessionOf(f, ref)
	delete(a.Sessions, ref)
	a.unrevealed -= s.unrevealed
	stored, err := a.steps.take(s.Newest)
	if err == nil && a.steps.wasteful() {
		err = a.steps.compact(a.Sessions)
	}
	if err != nil || s.OpenedSeq == 0 {
		return err
	}
	if wallet.SeedCommitment(o.Seed) != s.Commitment {
		a.faultIn(f, check.ReplayMismatch, "evaluated here: the revealed seed is not the one the session committed to")
		return nil
	}
	if f.Seq < a.replayFrom {
		return nil
	}
	steps := make([]recorded, len(stored))
	for i, step := range stored {
		steps[i].seq = step.seq
		input, costMinor := cutCost(step.input)
		if steps[i].op, err = wallet.DecodeOp(input); err != nil {
			return err
		}
		a.redraw(s, steps[i], costMinor, o.Seed)
	}
	if a.local == nil {
		if a.local, err = newEvaluator(ctx, a.modules, a.tables); err != nil {
			return err
		}
		a.local.from = a.replayFrom
		a.local.fault = func(seq uint64, detail string) { a.fault(check.ReplayMismatch, seq, "evaluated here: "+detail) }
	}
	a.local.replay(ctx, s, steps, o.Seed)
	return cmp.Or(a.local.failed, a.tables.err(), ctx.Err())
}
