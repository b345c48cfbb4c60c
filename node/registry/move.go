package registry

import (
	"slices"
	"strings"
)

// movesFrom returns the phases from which a Move to the given phase is allowed.
func movesFrom(to Phase) []Phase {
	switch to {
	case Approved:
		return []Phase{Checked, NeedsReview, RolledBack, Retired}
	case Canary:
		return []Phase{Approved, Canary}
	case Live:
		return []Phase{Approved, Canary}
	case RolledBack:
		return []Phase{Canary, Live}
	case Retired:
		return []Phase{Checked, Approved, Live}
	case Rejected:
		return []Phase{Draft, NeedsReview}
	case Draft, Checked, NeedsReview:
		return nil
	}
	return nil
}

func (e *editing) move(op *Move) *Refusal {
	if r := e.ReleaseOrRevision(op.Game, op.Version); r != nil && r.Revises() != "" {
		return e.moveRevision(op, r)
	}
	r, refusal := e.edit(op.Game, op.Version)
	if refusal != nil {
		return refusal
	}
	if !op.IfModule.IsZero() && op.IfModule != r.Module {
		return refuse(CodeStale, "Check the release's current status.", "%s %s is module %s, not %s", op.Game, op.Version, r.Module, op.IfModule)
	}
	if !slices.Contains(movesFrom(op.To), r.Phase) && (op.To != Retired || !e.canWithdrawReplaced(r)) {
		return refuse(CodeWrongState, wrongStateHint(op.To), "%s %s is %s and cannot become %s", op.Game, op.Version, r.Phase, op.To)
	}
	if op.To == Approved || op.To == Canary || op.To == Live {
		if refusal := e.forward(r); refusal != nil {
			return refusal
		}
	}
	g := e.Game(op.Game)
	switch op.To {
	case Approved:
		return e.approve(r)
	case Rejected:
		e.step(r, Rejected)
		return nil
	case Canary:
		return e.canary(g, r, op.ShareX10000)
	case Live:
		return e.promote(g, r)
	case RolledBack:
		return e.rollBack(g, r)
	default:
		return e.retire(g, r)
	}
}

func wrongStateHint(to Phase) string {
	switch to {
	case Approved:
		return "A release can be approved only if its check has passed or needs review."
	case Rejected:
		return "Only a draft or a release that needs review can be rejected. Retire any other."
	case Canary, Live:
		return "A second person has to approve it first."
	case RolledBack:
		return "Only a canary or a live version can be rolled back."
	default:
		return "Look at the release's history."
	}
}

// forward checks that a release may advance towards live: its signing key must still
// be active and its theoretical return unchanged.
func (e *editing) forward(r *Release) *Refusal {
	if r.KeyID != "" {
		if refusal := e.signer(r.Studio, r.KeyID); refusal != nil {
			return refusal
		}
	}
	return e.sameReturn(r)
}

func (e *editing) approve(r *Release) *Refusal {
	if e.byToken {
		if refusal := e.checkSecondSubject(r); refusal != nil {
			return refusal
		}
	} else if samePerson(r.Pusher, e.op.Person) || e.rules >= 2 && e.pushed(r, e.op.Person) {
		return refuse(CodeSamePerson, "Let somebody else approve it.", "%s pushed %s %s and cannot approve it", e.op.Person, r.Game, r.Version)
	}
	if refusal := e.checkAcceptance(r); refusal != nil {
		return refusal
	}
	if e.outdated(r) {
		e.acceptComparison(r)
	}
	r.ShareX10000 = 0
	e.step(r, Approved)
	if r.Unproved {
		r.History[len(r.History)-1].Accepted = e.op.Move.Accept
	}
	return nil
}

// pushed reports whether the person has ever pushed this release. Checking only the
// latest push would let the original pusher approve the release after someone else
// pushes it again.
//
// Spaces are normalised for the comparison, because older builds recorded names
// exactly as typed.
func (e *editing) pushed(r *Release, person string) bool {
	return slices.ContainsFunc(e.pushes(r), func(s Step) bool { return samePerson(singleSpaced(s.Person), singleSpaced(person)) })
}

// pushes returns the pushes whose authors cannot approve r, ending with its own latest one. Files
// that are pushed again can become another revision, so all revisions with the same files count.
func (s *State) pushes(r *Release) (steps []Step) {
	if r.Revises() != "" {
		for _, x := range s.Release(r.Game, r.Revises()).Revisions {
			if x.Version != r.Version && x.ParSheet == r.ParSheet && x.FrontEnd == r.FrontEnd {
				steps = append(steps, x.History...)
			}
		}
	}
	return slices.DeleteFunc(append(steps, r.History...), func(step Step) bool { return step.Phase != Draft })
}

// singleSpaced collapses each run of white space to one space. It uses a fixed list of
// space characters instead of Go's Unicode tables, so that every build computes the
// same result.
func singleSpaced(name string) string {
	return strings.Join(strings.FieldsFunc(name, func(r rune) bool {
		return strings.ContainsRune(" \u00a0\u1680\u2028\u2029\u202f\u205f\u3000", r) || '\u2000' <= r && r <= '\u200a'
	}), " ")
}

// samePerson compares names, ignoring case and surrounding spaces. It folds only ASCII
// letters, because every build must reach the same result and Unicode tables change
// between Go versions.
func samePerson(a, b string) bool {
	fold := func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}
	return strings.Map(fold, strings.Trim(a, " ")) == strings.Map(fold, strings.Trim(b, " "))
}

func (e *editing) canary(g *Game, r *Release, share uint32) *Refusal {
	if other := g.in(Canary); other != nil && other != r {
		return otherCanary(g, other)
	}
	r.ShareX10000, r.Played, g.ChangedSeq = share, true, e.seq
	e.step(r, Canary)
	return nil
}

func otherCanary(g *Game, other *Release) *Refusal {
	return refuse(CodeWrongState, "Promote it or roll it back first.", "version %s of %s is in canary", other.Version, g.ID)
}

// promote makes a release live and retires the previous live release. The retired
// release stays available, so that its open rounds can finish and a rollback can
// restore it.
func (e *editing) promote(g *Game, r *Release) *Refusal {
	if other := g.in(Canary); other != nil && other != r {
		return otherCanary(g, other)
	}
	if old := g.in(Live); old != nil {
		old = g.own(old)
		e.step(old, Retired)
		old.Replaced = true
	}
	r.ShareX10000, r.Played, r.LiveSeq, g.ChangedSeq = 0, true, e.seq, e.seq
	e.step(r, Live)
	return nil
}

// rollBack rolls back a release. If it was live, the previous version becomes live
// again.
func (e *editing) rollBack(g *Game, r *Release) *Refusal {
	wasLive, before := r.Phase == Live, g.before()
	if wasLive && before == nil && e.rules >= 2 {
		return refuse(CodeWrongState, "Promote another version, or retire this one to switch the game off.",
			"there is no version of %s to go back to from %s", g.ID, r.Version)
	}
	r.ShareX10000, g.ChangedSeq = 0, e.seq
	e.step(r, RolledBack)
	if wasLive && before != nil {
		before = g.own(before)
		before.LiveSeq, before.ShareX10000 = e.seq, 0
		e.step(before, Live)
	}
	return nil
}

// retire withdraws a release. Retiring the live release disables the game.
func (e *editing) retire(g *Game, r *Release) *Refusal {
	if r.Phase == Live {
		if c := g.in(Canary); c != nil {
			return otherCanary(g, c)
		}
	}
	if r.Phase == Live || e.canWithdrawReplaced(r) {
		g.ChangedSeq = e.seq
	}
	e.step(r, Retired)
	return nil
}
