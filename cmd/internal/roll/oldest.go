package roll

import (
	"context"
	"fmt"
	"slices"
)

// oldestRelease is the oldest release that can run in one cluster with this one.
const oldestRelease = "0.8.0"

// Switches reports whether the activation of a release switches to draw algorithm 2 and cap rule 3.
func Switches(release string) bool { return precedes(oldestRelease, release) }

// checkAge refuses a node that is older than oldestRelease. Builds up to v0.5.0 could be given any
// version, and do not say that theirs is from the source.
func (n node) checkAge() error {
	if n.GetVersionFromSource() && !precedes(n.GetVersion(), oldestRelease) {
		return nil
	}
	return finalError{fmt.Errorf("nothing was changed, because %s runs %s, and a cluster older than v%s cannot be upgraded one node at a time: take a backup, "+
		"stop every node, install the new release on all, start them and run `edgereel cluster activate`; see docs/operate/older-clusters.md", n.GetNode(), n.GetVersion(), oldestRelease)}
}

func (n node) runsOldest() bool { return n.GetVersion() == oldestRelease }

// checkActivated refuses a cluster that runs oldestRelease under earlier rules. A node tells that only
// in response to a hold, so this asks those that already have one.
func (all nodes) checkActivated(ctx context.Context) error {
	return slices.DeleteFunc(slices.Clone(all), func(n node) bool { return !n.GetHeld() || !n.runsOldest() }).hold(ctx)
}

func notActivated(node string) error {
	return fmt.Errorf("the upgrade cannot go on, because %s still follows rules from before v%s: "+
		"run `edgereel cluster activate` while all nodes run v%[2]s, and then this command again", node, oldestRelease)
}
