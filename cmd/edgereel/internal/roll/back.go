package roll

import (
	"fmt"
	"slices"
)

// serveButOne is serve for the beginning of a roll. The way back has to be open above all
// when the new program does not start, and restarting a node that is down costs no vote. So
// one may be down, if the others miss it too and none of them is still to be upgraded.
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

// mayGoTo refuses the way back where it is closed: all voters run a later release and none
// holds, so that their groups have taken up its rules, or will in a moment (PROTOCOL 3).
func (all nodes) mayGoTo(release string) error {
	voters := slices.DeleteFunc(slices.Clone(all), func(n node) bool { return len(n.GetShards()) == 0 })
	open := func(n node) bool { return n.GetHeld() || !precedes(release, n.GetVersion()) }
	if len(voters) == 0 || slices.ContainsFunc(voters, open) {
		return nil
	}
	return fmt.Errorf("%s is activated, and a node with %s may stop at what it has written: go on to a later release", voters[0].GetVersion(), release)
}

// precedes compares the three numbers of two releases. It is false for other names.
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
