package registry

import (
	"context"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/edgereel/edgereel/internal/wait"
)

// What Apply decides by changes only with the rules, and those only once every voter
// knows them: replicas of two builds would hold different registries. The leader
// writes the rules into each operation, and the state never goes back behind them.
//
// Since rules 2 a version that is approved again can still come back when the live
// one is taken back, a rollback leaves a version to play, a return is compared over
// all names of a mode, whoever pushed a release before is no second person for it,
// and a long history is no reason to keep a release before players.
const (
	firstRules  = 1
	newestRules = 2
	// rulesLedger is the version of the ledger that came with the newest rules: a
	// voter whose build knows the one knows the other.
	rulesLedger = 5
)

// rulesEvery is how often a leader asks for the voters' builds while the state
// follows older rules than its own build knows.
const rulesEvery = 10 * time.Second

// Activated says whether the state follows the newest rules that this build knows.
func (s *State) Activated() bool { return s.rules >= newestRules }

// raise has the newest rules written down once all voters know them, so that they
// hold before they are needed, not from the next push on.
func (s *Service) raise(ctx context.Context) {
	for {
		if s.Leads() && s.State().rules < newestRules && s.rulesVersion(ctx) == newestRules {
			op := Op{Person: "node " + s.cfg.Node, Reason: "all voters know the newest rules", Found: &Found{}}
			if _, err := s.Submit(ctx, op); err != nil {
				s.cfg.Logger.Warn("the registry's rules are not raised yet", "error", err)
			}
		}
		if !wait.For(ctx, rulesEvery) {
			return
		}
	}
}

// rulesVersion is what the leader writes into an operation: the newest where the state has
// them already, or where all voters have just said that they know them.
func (s *Service) rulesVersion(ctx context.Context) int {
	if s.State().rules >= newestRules {
		return newestRules
	}
	if s.cfg.LedgerVersion == nil || s.cfg.Members == nil {
		return firstRules
	}
	ctx, cancel := context.WithTimeout(ctx, tryTimeout/3)
	defer cancel()
	for _, voter := range s.cfg.Members() {
		if voter == s.cfg.Node {
			continue
		}
		if version, err := s.cfg.LedgerVersion(ctx, voter); err != nil || version < rulesLedger {
			return firstRules
		}
	}
	return newestRules
}

// checkPerson refuses names that look like another one: those with characters that
// cannot be seen, and words that mix alphabets. It is asked before an operation
// enters the log, so that replicas need not agree on tables of characters.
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
		if strings.ContainsFunc(word, invisible) {
			return invalid("person %q has characters that cannot be seen", name)
		}
	}
	return nil
}

// invisible says that a character leaves no mark. Some of those count as printable:
// selectors, fillers and the blank of Braille.
func invisible(r rune) bool {
	return !unicode.IsPrint(r) || unicode.In(r, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point) || r == '\u2800'
}

// tidy gives a name with single spaces and composed accents, however it was typed.
func tidy(name string) string { return norm.NFC.String(strings.Join(strings.Fields(name), " ")) }

// asRecorded spells an operation's person as the release has that name among its pushers.
// Earlier builds recorded accents as they were typed, and Apply compares bytes.
func (s *State) asRecorded(op *Op) string {
	if op.Move == nil || op.Move.To != Approved {
		return op.Person
	}
	if r := s.Release(op.Move.Game, op.Move.Version); r != nil {
		for _, step := range r.History {
			if step.Phase == Draft && samePerson(tidy(step.Person), op.Person) {
				return step.Person
			}
		}
	}
	return op.Person
}

// Machines act under names of their own, which no person may take.
const (
	// Watcher is who takes canaries back.
	Watcher = "canary-watcher"
	// nodePrefix begins the name of a node.
	nodePrefix = "node "
)

// OfMachine says whether a name is one that only the cluster itself acts under.
func OfMachine(person string) bool {
	name := strings.ToLower(tidy(person))
	return name == Watcher || strings.HasPrefix(name+" ", nodePrefix)
}

// checkNew refuses an operation that is wrong whatever the state, before it enters
// the log.
func checkNew(op *Op) *Refusal {
	if r := op.check(); r != nil {
		return r
	}
	return checkPerson(op.Person)
}
