package brands

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// removedPins returns each release, as GAME@VERSION, whose game a change leaves without a pin.
// before may be nil.
func removedPins(before, after *wallet.Operator) (releases []string) {
	if before == nil || before.Settings == nil || before.Settings.Catalogue == nil {
		return nil
	}
	for _, g := range before.Settings.Catalogue.Games {
		if g.Version != "" && after.PinnedVersion(g.Game) == "" {
			releases = append(releases, g.Game+"@"+g.Version)
		}
	}
	return releases
}

func unpinWarnings(releases []string) (warnings []string) {
	for _, release := range releases {
		warnings = append(warnings, fmt.Sprintf("the pin to %s was removed; to restore it, set the game's version in the catalogue", release))
	}
	return warnings
}

// logUnpinned adds audit events for the removed pins that the change's own event had no space for.
// It returns a warning if that fails, because the change is already committed.
func (s *Store) logUnpinned(ctx context.Context, c Change, releases []string) (warnings []string) {
	logged := strings.Fields(summary(c.Request, releases))
	rest := slices.DeleteFunc(unpinWords(releases), func(word string) bool { return slices.Contains(logged, word) })
	for len(rest) > 0 {
		note := &registry.Note{Action: "pins removed", About: c.Operator, Operator: c.Operator, Outcome: registry.OutcomeApplied, Node: s.Node, AtMS: s.Now().UnixMilli()}
		for ; len(rest) > 0 && len(note.About)+len(rest[0]) < registry.MaxNoteBytes; rest = rest[1:] {
			note.About += " " + rest[0]
		}
		if _, err := s.Registry.Submit(ctx, registry.Op{Person: c.Holder, Actor: c.Holder, Note: note}); err != nil {
			return []string{"the audit log counts the removed pins, but may not name them all"}
		}
	}
	return nil
}

func unpinWords(releases []string) (words []string) {
	for _, release := range releases {
		words = append(words, "unpin="+release)
	}
	return words
}
