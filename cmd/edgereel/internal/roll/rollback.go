package roll

import (
	"fmt"
	"slices"
)

// serveButOne is like serve, but tolerates one down node at the start of a rollback. A
// rollback is needed most when the new binary fails to start, and restarting a node
// that is already down does not endanger the quorum. The other nodes must also see it
// as down, and none of them may run a release older than the target.
func (all nodes) serveButOne(release string) error {
	i := slices.IndexFunc(all, node.isDown)
	if i < 0 {
		return nil
	}
	if len(all) == 1 {
		return all[i].down
	}
	for k, n := range all {
		back := n.GetVersion() == release || precedes(release, n.GetVersion())
		if k != i && (!back || slices.Contains(n.alive(), all[i].GetNode())) {
			return all[i].down
		}
	}
	return nil
}

// mayGoTo returns an error if it is too late to roll back to release. It is too late
// if all voters run a later release and none of them is holding back the new ledger
// version. Their Raft groups have then activated that version or are about to
// (PROTOCOL 3).
func (all nodes) mayGoTo(release string) error {
	voters := slices.DeleteFunc(slices.Clone(all), func(n node) bool { return len(n.GetShards()) == 0 })
	open := func(n node) bool { return n.GetHeld() || !precedes(release, n.GetVersion()) }
	if len(voters) == 0 || slices.ContainsFunc(voters, open) {
		return nil
	}
	return fmt.Errorf("%s is activated, and a node running %s may be unable to read its data: upgrade to a later release instead", voters[0].GetVersion(), release)
}

// precedes reports whether version a is older than b. It returns false unless both
// have the form major.minor.patch.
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
