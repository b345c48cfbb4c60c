package roll

import (
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/internal/stamp"
)

// serveButOne checks that all nodes are up, but tolerates one down node at the start
// of a rollback. The other nodes must also see that node as down, and none of them may
// run a release older than the target release.
//
// The exception allows a rollback when the new binary fails to start. It is safe
// because restarting a node that is already down does not endanger the quorum.
func (all nodes) serveButOne(release string) error {
	i := slices.IndexFunc(all, node.isDown)
	if i < 0 {
		return nil
	}
	v := all.view()
	if len(v) == 0 || slices.ContainsFunc(all[i+1:], node.isDown) || !all.goBackTo(release) || v.Member(all[i].GetNode()).GetState() == "alive" {
		return all[i].down
	}
	return nil
}

// goBackTo reports whether no running node has a release older than the given one.
func (all nodes) goBackTo(release string) bool {
	return !slices.ContainsFunc(all, func(n node) bool {
		return n.down == nil && n.GetVersion() != release && !n.isNewerThan(release)
	})
}

// mayGoTo returns an error if it is too late to roll back to the given release. It is
// too late once every voter runs a later release and no voter is blocking activation
// of the new ledger version. The Raft groups have then activated that version or are
// about to (PROTOCOL 3).
func (all nodes) mayGoTo(release string) error {
	voters := slices.DeleteFunc(slices.Clone(all), func(n node) bool { return len(n.GetShards()) == 0 })
	open := func(n node) bool { return n.GetHeld() || !n.isNewerThan(release) }
	if len(voters) == 0 || slices.ContainsFunc(voters, open) {
		return nil
	}
	if !precedes(release, voters[0].GetVersion()) {
		return fmt.Errorf("%[1]s is activated, and earlier guides gave the number %[2]s to v%[3]s or older, which may be unable to read its data: "+
			"if %[2]s really is a later release, run this command with its binary", voters[0].GetVersion(), release, lastRenumbered)
	}
	return fmt.Errorf("%s is activated, and a node running %s may be unable to read its data: upgrade to a later release instead", voters[0].GetVersion(), release)
}

// lastRenumbered is the last release whose builds could be given any version. Its guides and
// the earlier ones used 1.0.0, 1.1.0 and 1.2.0.
const lastRenumbered = "0.5.0"

// IsInvented reports whether a version is like those of the earlier guides, and no release that
// this build knows.
func IsInvented(release string) bool {
	return strings.HasPrefix(release, "1.") && precedes(stamp.Release, "1.0.0")
}

// isNewerThan reports whether the node may run a later source than the given release.
func (n node) isNewerThan(release string) bool {
	version := n.GetVersion()
	switch {
	case n.GetVersionFromSource() && precedes(version, "1.0.0") && IsInvented(release):
		return true
	case !n.GetVersionFromSource() && precedes(lastRenumbered, version) && !precedes(stamp.Release, release):
		version = lastRenumbered
	}
	return precedes(release, version)
}

// precedes reports whether the first release is older than the second. It returns
// false if either is not of the form major.minor.patch.
func precedes(a, b string) bool {
	numbers := func(release string) []int {
		n := make([]int, 3)
		if _, err := fmt.Sscanf(release, "%d.%d.%d", &n[0], &n[1], &n[2]); err != nil {
			return nil
		}
		return n
	}
	first, second := numbers(a), numbers(b)
	return first != nil && second != nil && slices.Compare(first, second) < 0
}
