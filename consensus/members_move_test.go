package consensus

import (
	"context"
	"slices"
	"testing"
	"time"
)

func (c *cluster) setNonVoter(name string, wanted bool) {
	c.t.Helper()
	c.change("set non-voter "+name, func(ctx context.Context, m *Members) (bool, error) { return true, m.SetNonVoter(ctx, name, wanted) })
}

func (c *cluster) moveVote(from, to string) {
	c.t.Helper()
	c.change("move the vote of "+from, func(ctx context.Context, m *Members) (bool, error) {
		err := m.MoveVote(ctx, from, to)
		if voters := VotersOf(m.raft); len(voters) != 3 {
			c.t.Errorf("the call left the voters %v: %v", voters, err)
		}
		return true, err
	})
	c.setNonVoter(from, false)
	c.leave(from)
}

func TestMembers_MoveVote(t *testing.T) {
	worked(t, 431, func(c *cluster) {
		leader := c.leader("")
		followers := slices.DeleteFunc(c.voters(), func(name string) bool { return name == leader.name })
		c.join("d")
		c.setNonVoter("d", true)
		c.setNonVoter(followers[0], false) // this does not remove a voter
		for _, down := range []string{"d", followers[1]} {
			c.crash(down, 0)
			if err := leader.group.Members().MoveVote(context.Background(), followers[0], "d"); err == nil {
				c.t.Errorf("the vote moved while %s was down", down)
			}
			wantVoters(c.t, c, "a", "b", "c")
			c.restart(down)
			settle(time.Second)
		}
		c.moveVote(leader.name, "d")
		wantVoters(c.t, c, followers[0], followers[1], "d")
	})
}

// A replica that restarts with an old configuration cannot ask its voters, who have left.
func TestGuard_ShardHasMovedOn(t *testing.T) {
	worked(t, 432, func(c *cluster) {
		for _, name := range []string{"d", "e"} {
			c.join(name)
			c.setNonVoter(name, true)
		}
		settle(2 * time.Second)
		c.crash("e", 0)
		c.moveVote("a", "d")
		c.expel("b")
		c.leave("b")
		c.restart("e")
		c.admit("e")
		wantVoters(c.t, c, "c", "d", "e")
	})
}
