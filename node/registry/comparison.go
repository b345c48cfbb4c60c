package registry

import (
	"crypto/sha256"
	"fmt"
)

// recordsComparisons reports whether the rules for outdated revisions are active.
func (s *State) recordsComparisons() bool { return s.rules >= compareRules }

// ComparedWith returns the release or revision that the revision r was last compared with.
func (s *State) ComparedWith(r *Release) *Release {
	if against := s.ReleaseOrRevision(r.Game, r.Against); against != nil {
		return against
	}
	// Earlier rules did not record it, so find what was in force at the time of the push.
	base, pushedMS := s.Release(r.Game, r.Revises()), r.History[0].AtMS
	for _, x := range base.Revisions {
		var phase Phase
		for _, step := range x.History {
			if step.AtMS < pushedMS {
				phase = step.Phase
			}
		}
		if phase == Live {
			return x
		}
	}
	return base
}

// outdated reports whether r is a revision that could come into force, but whose open points came
// from a comparison with other files than those that it would replace.
func (s *State) outdated(r *Release) bool {
	if !s.recordsComparisons() || r.Revises() == "" || r.Phase == Live || r.Phase == Rejected {
		return false
	}
	was, is := s.ComparedWith(r), s.Release(r.Game, r.Revises()).InForce()
	return was.ParSheet != is.ParSheet || was.FrontEnd != is.FrontEnd
}

// NewComparison returns zero unless r is an outdated revision. The digest identifies r together with
// the files in force, so that nobody accepts another comparison than the one that they have read.
func (s *State) NewComparison(r *Release) Digest {
	if !s.outdated(r) {
		return Digest{}
	}
	inForce := s.Release(r.Game, r.Revises()).InForce()
	return sha256.Sum256(fmt.Appendf(nil, "%s@%s %s %s", r.Game, r.Version, inForce.ParSheet, inForce.FrontEnd))
}

// CurrentRevisionWith returns the revision of base that offers these files, or nil. It skips outdated
// revisions, so that pushing their files again creates a new one.
func (s *State) CurrentRevisionWith(base *Release, keyID string, parSheet, frontEnd Digest) *Release {
	for _, x := range base.Revisions {
		if x.offers(keyID, parSheet, frontEnd) && !s.outdated(x) {
			return x
		}
	}
	return nil
}

func (s *State) refuseOutdated(r *Release) *Refusal {
	return refuse(CodeStale, "Read what it changes now with edgereel studio show. Then run the approval that it prints, or push the files again.",
		"%s %s needs a new review: it was compared with %s, but players now get %s",
		r.Game, r.Version, s.ComparedWith(r).Version, s.Release(r.Game, r.Revises()).InForce().Version)
}

// acceptComparison records the new review of an outdated revision. Apply cannot read the files to
// see whether anything is open, so every later approval needs an acceptance too.
func (e *editing) acceptComparison(r *Release) {
	r.Against, r.Unproved = e.Release(r.Game, r.Revises()).InForce().Version, true
	r.Open = []string{"the revision was reviewed again after its push, when " + r.Against + " was in force"}
}
