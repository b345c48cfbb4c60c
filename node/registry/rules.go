package registry

import (
	"context"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/edgereel/edgereel/internal/person"
	"github.com/edgereel/edgereel/internal/wait"
)

// The behaviour of Apply is versioned as "rules". New rules take effect only when
// every voter supports them, because replicas on different builds would otherwise
// diverge. The leader writes the rules version into each operation, and the state's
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
// Voters report them separately from their ledger version.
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
	areaRules       = 7

	roomRules        = 8
	areaRestoreRules = 8
	newestRules      = 8
)

// SupportedRules returns the newest version of the rules that this build can apply.
func SupportedRules() uint32 { return newestRules }

// rulesOf returns the rules that were released together with a ledger version. Up to
// v0.3.0, voters report only their ledger version.
func rulesOf(ledgerVersion uint8) int {
	switch {
	case ledgerVersion >= 6:
		return actorRules
	case ledgerVersion == 5:
		return 2
	}
	return firstRules
}

// rulesEvery is how often the leader polls the voters' versions while the newest rules
// are not active.
const rulesEvery = 10 * time.Second

// Activated reports whether the state needs no newer rules from this build.
func (s *State) Activated() bool { return s.rules >= newestRules }

// AtLedger8 reports whether the rules that came with ledger version 8 are active.
func (s *State) AtLedger8() bool { return s.rules >= pinRules }

// AtLedger6 reports whether the rules that came with ledger version 6 are active. From
// then on, no voter of the registry can run v0.2.0.
func (s *State) AtLedger6() bool { return s.rules >= actorRules }

// KnowsTenants reports whether every voter of the registry tells the tenants of tokens apart.
// That was released together with RTP alarms.
func (s *State) KnowsTenants() bool { return s.rules >= alarmRules }

// Opening activates the voters' rules in a new registry, before its leader is ready. It is the
// group's plain.Config.Opening. If a voter does not respond, the rules are raised later.
func (s *Service) Opening(ctx context.Context) {
	// Without the time, no operation can be committed, and an empty registry has nothing else to answer.
	if s.State().Seq() == 0 && (s.cfg.AwaitTime == nil || s.cfg.AwaitTime(ctx) == nil) {
		s.activate(ctx)
	}
}

// raise activates the newest rules as soon as all voters support them, instead of waiting for
// the next push.
func (s *Service) raise(ctx context.Context) {
	for wait.For(ctx, rulesEvery) {
		if s.Leads() {
			s.activate(ctx)
		}
	}
}

// activate commits an empty operation if all voters support newer rules.
func (s *Service) activate(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, tryTimeout)
	defer cancel()
	if s.rulesVersion(ctx) <= s.State().rules {
		return
	}
	id, err := s.NewID()
	if err == nil {
		_, _, err = s.commit(ctx, &Op{ID: id, Person: nodePrefix + s.cfg.Node, Reason: "all voters know the newest rules", Found: &Found{}})
	}
	if err != nil {
		s.cfg.Logger.Warn("cannot activate the newest registry rules; retrying", "error", err)
	}
}

// rulesVersion returns the version of the registry's rules to use for a new operation.
// That is the newest version that is already active or that every voter supports.
func (s *Service) rulesVersion(ctx context.Context) int {
	active := s.State().rules
	if active >= newestRules || s.cfg.LedgerVersion == nil || s.cfg.Members == nil {
		return active
	}
	ctx, cancel := context.WithTimeout(ctx, tryTimeout/3)
	var calls sync.WaitGroup
	defer calls.Wait()
	defer cancel()
	voters := s.cfg.Members()
	allowed := make(chan int, len(voters))
	for _, voter := range voters {
		calls.Go(func() {
			rules, err := s.rulesAllowedBy(ctx, voter)
			if err != nil {
				rules = active
			}
			allowed <- rules
		})
	}
	supported := newestRules
	for range voters {
		if supported = min(supported, <-allowed); supported <= active {
			return active
		}
	}
	return supported
}

func (s *Service) rulesAllowedBy(ctx context.Context, voter string) (int, error) {
	if s.cfg.Rules != nil {
		if rules, err := s.cfg.Rules(ctx, voter); err != nil || rules > 0 {
			return int(min(rules, newestRules)), err
		}
	}
	if voter == s.cfg.Node {
		return actorRules, nil
	}
	version, err := s.cfg.LedgerVersion(ctx, voter)
	return rulesOf(version), err
}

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
