package registry

import (
	"strings"
	"unicode"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/internal/person"
)

// The behaviour of Apply is versioned as "rules". New rules take effect only when
// every voter supports them, because replicas on different builds would otherwise
// diverge. The leader writes the active version into each operation, and the state's
// version never decreases.
//
// Rules 2 made these changes:
//   - A replaced version remains the rollback target if it is approved again.
//   - A rollback is refused if it would leave no live version.
//   - The theoretical return is also compared across renamed modes.
//   - Nobody who has ever pushed a release may approve it.
//   - The history limit does not block a rollback or a retirement.
//
// Rules 3 added actors, the audit log, approvals by token, reviews of releases and the
// profiles of operators.
//
// Rules 4 added RTP alarms and the profiles of ledger version 7.
//
// Rules 5 added the profiles of ledger version 8, the retirement of a replaced release, the
// count of unsigned grants, and jackpots.
//
// Rules 6 let a cluster that comes from rules 1 to 4 keep draw algorithm 1, and added revisions,
// the profiles of ledger version 9, cap rule 2, awards for several claims at once, and language files.
//
// Rules 7 added cap rule 3 and the profiles of ledger version 10. They also record what a revision
// was compared with, and require a new review once that has changed. A placement can have areas.
//
// Rules 8 replaced the limits that all studios or operators shared by limits for each of them.
// Snapshots have the audit log in compressed chunks.
// They also added the profiles of ledger version 11, and the jackpot reports of a restored area.
//
// Rules 9 switch an upgraded cluster to draw algorithm 2 and cap rule 3.
//
// Rules 10 record how a revision's pay table compares with the wins of its module.
// They also compare the etag of a decision on a release.
// They added the profiles of ledger version 13, in which a game can be paused.
const (
	firstRules    = 1
	actorRules    = 3
	alarmRules    = 4
	pinRules      = 5
	drawRules     = 6
	revisionRules = 6
	capRules      = 6

	equalShareRules = 7
	compareRules    = 7

	roomRules        = 8
	areaRestoreRules = 8

	switchRules = 9

	payTableRules   = 10
	etagRules       = 10
	pausedGameRules = 10

	newestRules = 10
)

// MinRules are the oldest rules under which the registry has a ready leader. Operations and
// snapshots of earlier rules are only replayed.
const MinRules = 8

// SupportedRules returns the newest version of the rules that this build can apply.
func SupportedRules() uint32 { return newestRules }

// Rules returns the version of the active rules.
func (s *State) Rules() uint32 { return uint32(s.rules) }

// Switched reports whether the cluster has switched its draws and its cap rule. The activation that
// does so also chooses the approvals.
func (s *State) Switched() bool { return s.rules >= switchRules }

// Replaying reports whether this is a copy that is empty, or has not reached the rules that every
// serving registry follows. Nothing may be concluded from what it lacks.
func (s *State) Replaying() bool { return s.rules < MinRules }

// CheckRead returns a retryable refusal if the state is [State.Replaying].
func (s *State) CheckRead() error {
	if s.Replaying() {
		return api.Refuse("registry_unavailable", "this node has not read the registry yet")
	}
	return nil
}

// Activated reports whether the state needs no newer rules from this build.
func (s *State) Activated() bool { return s.rules >= newestRules }

// checkPerson rejects a name that contains invisible characters or mixes alphabets
// within a word, because it could be mistaken for another name. The check depends on
// Unicode tables, which differ between builds, so it runs before the operation enters
// the Raft log instead of in Apply.
func checkPerson(name string) *Refusal {
	for word := range strings.FieldsSeq(name) {
		alphabets := 0
		for _, alphabet := range []*unicode.RangeTable{unicode.Latin, unicode.Cyrillic, unicode.Greek} {
			if strings.ContainsFunc(word, func(r rune) bool { return unicode.Is(alphabet, r) }) {
				alphabets++
			}
		}
		if alphabets > 1 {
			return invalid("person %q mixes letters of several alphabets", name)
		}
		if strings.ContainsFunc(word, person.Invisible) {
			return invalid("person %q has characters that cannot be seen", name)
		}
	}
	return nil
}

// asRecorded returns the name to record for op, which is normally op.Person. If op
// approves a release that the same person pushed, it returns the name as spelled in
// the release's history, so that Apply detects the self-approval. Apply itself
// cannot use Unicode tables to compare them. The same holds for the approvers of an adjustment.
func (s *State) asRecorded(op *Op) string {
	if op.AdjustPot != nil {
		if first := s.pots.Adjustment(op.AdjustPot.PotTransfer); first != nil && person.Same(first.Approvers[0], op.Person) {
			return first.Approvers[0]
		}
	}
	if op.Move == nil || op.Move.To != Approved {
		return op.Person
	}
	if r := s.ReleaseOrRevision(op.Move.Game, op.Move.Version); r != nil {
		for _, step := range s.pushes(r) {
			if person.Same(step.Person, op.Person) {
				return step.Person
			}
		}
	}
	return op.Person
}

// Names reserved for the cluster's automatic actions.
const (
	// Watcher is the name recorded for automatic canary rollbacks and RTP alarms.
	Watcher = "canary-watcher"
	// nodePrefix precedes a node's name when the node is recorded as the author of an
	// operation.
	nodePrefix = "node "
)

// OfMachine reports whether a name is reserved for the cluster itself.
func OfMachine(name string) bool {
	name = strings.ToLower(person.Tidy(name))
	return name == Watcher || strings.HasPrefix(name+" ", nodePrefix)
}

// checkNew validates an operation before it enters the Raft log. It does not read the
// registry's state.
func checkNew(op *Op) *Refusal {
	if r := op.check(); r != nil {
		return r
	}
	return checkPerson(op.Person)
}
