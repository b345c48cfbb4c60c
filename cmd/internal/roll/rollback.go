package roll

import (
	"fmt"
	"slices"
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
	return fmt.Errorf("%s is activated, and a node running %s may be unable to read its data: upgrade to a later release instead", voters[0].GetVersion(), release)
}

func (n node) isNewerThan(release string) bool { return precedes(release, n.GetVersion()) }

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
