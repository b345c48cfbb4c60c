package wallet

import "math"

// Place pairs a step of a session with the sequence of its journal record. Step 0 is
// the opening of the session.
type Place struct{ Step, Seq uint64 }

// StepSpan is the part of the journal that contains a step: later than After and no
// later than Before. If the shard still knows the step's sequence, both fields are the
// step itself. If Before.Step is math.MaxUint64, Before is just some position after
// all of the session's steps.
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
		// The session is no longer retained, so it closed before all retained ones.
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
