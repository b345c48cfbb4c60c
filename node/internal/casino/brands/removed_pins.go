package brands

import (
	"fmt"

	"github.com/edgereel/edgereel/wallet"
)

// removedPins returns each release, as GAME@VERSION, whose game a change leaves without a pin. A
// program of v0.4.0 removes them all whenever it saves a catalogue. before may be nil.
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
