package wallet

import "math"

// Place pairs a step of a session with the sequence of its journal record. Step 0 is
// the opening of the session.
type Place struct{ Step, Seq uint64 }

// StepSpan is the range of the journal that contains a step's record. The range
// excludes After and includes Before, except that both fields hold the step's exact
// position if the shard still knows it. If Before.Step is math.MaxUint64, Before.Seq
// is not a step of the session, but only an upper bound on all of its steps.
type StepSpan struct{ After, Before Place }

// FindStep returns the part of the journal in which to search for a step, or a refusal
// if the step was never committed.
func (s *Shard) FindStep(wallet ID, session, step uint64) (StepSpan, error) {
	a := s.account(wallet)
	if a == nil {
		return StepSpan{}, refuse(CodeUnknownWallet, "no wallet %s", wallet)
	}
	ref := Ref{wallet, session}
	if session == 0 || session > a.lastSession {
		return StepSpan{}, refuse(CodeUnknownSession, "no session %s", ref)
	}
	ses, _ := a.find(session)
	if ses == nil {
		// The wallet keeps only its most recently closed sessions, and this session is
		// not among them. All of its steps therefore precede the closing of the oldest
		// session that is still kept.
		span := StepSpan{Before: Place{math.MaxUint64, s.seq + 1}}
		for _, younger := range a.closedSessions() {
			if younger.closing.seq != 0 {
				span.Before.Seq = younger.closing.seq
				break
			}
		}
		return span, nil
	}
	if step == 0 || step > ses.decided {
		return StepSpan{}, refuse(CodeUnknownStep, "step %d of session %s was not decided", step, ref)
	}
	span := StepSpan{After: Place{0, ses.opened.seq}, Before: Place{math.MaxUint64, s.seq + 1}}
	for _, d := range ses.recent {
		at := Place{d.step, d.saved.seq}
		if d.step <= step {
			span.After = at
		}
		if d.step >= step {
			span.Before = at
			break
		}
	}
	return span, nil
}
