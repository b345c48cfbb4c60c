package dev

import (
	"strings"
	"testing"
	"time"
)

// A frozen node counts as lost after three polls, but its shard has a new leader at the first.
func TestCompare_ShowsAFailoverThatPrecedesTheLoss(t *testing.T) {
	var screen strings.Builder
	c := newCluster(Options{Out: &screen}, layout{})
	seen := pollResult{leads: map[string][]uint32{"eu-west-1": {1}, "us-east-1": {2}, "ap-south-1": {3}}}
	for i := range c.nodes {
		c.nodes[i].up, c.nodes[i].running = true, true
		seen.nodes[i] = nodePoll{answers: true, ready: true}
	}
	c.compare(seen, time.Now())
	if screen.Len() > 0 {
		t.Fatalf("the first elections are shown:\n%s", &screen)
	}
	seen.nodes[1], seen.leads = nodePoll{}, map[string][]uint32{"eu-west-1": {1, 2}, "ap-south-1": {3}}
	for range 3 {
		c.compare(seen, time.Now())
	}
	_, after, _ := strings.Cut(screen.String(), "us-east-1   lost")
	if !strings.Contains(after, "eu-west-1   leads shards 1, 2") || strings.Contains(after, "ap-south-1") {
		t.Errorf("the screen shows:\n%s", &screen)
	}
}
