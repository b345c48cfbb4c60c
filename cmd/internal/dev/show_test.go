package dev

import (
	"strings"
	"testing"
	"time"
)

// A frozen node counts as lost after three polls, but its shard has a new leader at the first.
func TestCompare_ShowsAFailoverThatPrecedesTheLoss(t *testing.T) {
	for name, lastSeen := range map[string]leader{
		"the lost node led the shard":   {"us-east-1", 2},
		"it led only between two polls": {"eu-west-1", 1},
	} {
		t.Run(name, func(t *testing.T) {
			var screen strings.Builder
			c := newCluster(Options{Out: &screen}, layout{})
			leaders := view{1: {"eu-west-1", 1}, 2: lastSeen, 3: {"ap-south-1", 1}}
			seen := pollResult{leads: newest([]view{leaders})}
			for i := range c.nodes {
				c.nodes[i].up, c.nodes[i].running = true, true
				seen.nodes[i] = nodePoll{answers: true, ready: true}
			}
			c.compare(seen, time.Now())
			if screen.Len() > 0 {
				t.Fatalf("the first elections are shown:\n%s", &screen)
			}
			leaders[2] = leader{"eu-west-1", 3}
			seen.nodes[1], seen.leads = nodePoll{}, newest([]view{leaders})
			for range 3 {
				c.compare(seen, time.Now())
			}
			_, after, _ := strings.Cut(screen.String(), "us-east-1   lost")
			if !strings.Contains(after, "eu-west-1   leads shards 1, 2") || strings.Contains(after, "ap-south-1") {
				t.Errorf("the screen shows:\n%s", &screen)
			}
		})
	}
}
