package registry

import (
	"slices"
	"strings"
)

// RequireTokens makes the approval of a release need two different token subjects. No
// operation undoes it.
type RequireTokens struct{}

// RequiresTokens reports whether [RequireTokens] has been applied.
func (s *State) RequiresTokens() bool { return s.byToken }

// subjectOf returns a token holder's name without their operator or studio.
func subjectOf(actor string) string { return actor[strings.LastIndexByte(actor, '/')+1:] }

// Verified reports whether person names the subject of the actor's token.
func Verified(actor, person string) bool { return actor != "" && samePerson(subjectOf(actor), person) }

// checkSecondSubject refuses an approval unless its token's subject differs from that of
// every push. A release whose pusher was not authenticated can be approved only if it was
// approved or played before, so that an old version can still be brought back.
func (e *editing) checkSecondSubject(r *Release) *Refusal {
	if e.op.Actor == "" {
		return unnamedActor()
	}
	approver, authenticated := subjectOf(e.op.Actor), false
	for _, step := range e.pushes(r) {
		if authenticated = step.Actor != ""; Verified(step.Actor, approver) || !authenticated && samePerson(step.Person, approver) {
			return refuse(CodeSamePerson, "Let somebody else approve it with their own token.", "%s pushed %s %s and cannot approve it", approver, r.Game, r.Version)
		}
	}
	if !authenticated && !r.Played && !slices.ContainsFunc(r.History, func(s Step) bool { return s.Phase == Approved }) {
		return refuse(CodeSamePerson, "Push it again as a new version.", "%s %s was pushed before the cluster recorded tokens", r.Game, r.Version)
	}
	return nil
}

func unnamedActor() *Refusal {
	return refuse(CodeSamePerson, "Upgrade that node, or call another one.", "the cluster requires approvals by token, and the node that received the call did not name the token's holder")
}
