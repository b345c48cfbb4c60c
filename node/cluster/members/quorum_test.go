package members

import (
	"testing"

	"github.com/edgereel/edgereel/node/mesh/membership"
)

// A node that starts again by itself takes no group's majority away.
func TestOthersSuffice(t *testing.T) {
	all := []string{"a", "b", "c"}
	for name, c := range map[string]struct {
		change func(*membership.Member)
		want   bool
	}{
		"is sound":           {func(*membership.Member) {}, true},
		"is suspect":         {func(m *membership.Member) { m.State = membership.StateSuspect }, false},
		"drains":             {func(m *membership.Member) { m.Draining = true }, false},
		"differs in shard 2": {func(m *membership.Member) { m.Keeps = []uint32{1} }, false},
		"has no vote":        {func(m *membership.Member) { m.Node = "d" }, false},
	} {
		var members []membership.Member
		for _, node := range all {
			members = append(members, membership.Member{Node: node, Self: node == "a", State: membership.StateAlive, Status: membership.Status{Keeps: []uint32{1, 2}}})
		}
		c.change(&members[2])
		if got := othersHaveQuorum(map[uint32][]string{0: all, 1: all, 2: all}, members); got != c.want {
			t.Errorf("the third node %s: %v, want %v", name, got, c.want)
		}
	}
}
