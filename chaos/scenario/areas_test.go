package scenario

import (
	"fmt"
	"strings"
	"testing"
)

func TestAreas(t *testing.T) {
	s, text, err := Ready("areas-lose-regions")
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(s.Target.ShardVoters(5), s.Target.RTT["eu-west/eu-north"], s.Target.RTT["us-north/ap-east"]); got != "[eu-west-1 eu-central-1 eu-north-1] 25ms 210ms" {
		t.Errorf("the voters of shard 5 and two round trips are %s", got)
	}
	for _, c := range []struct{ old, new, want string }{
		{"region=us-east", "region=eu-north", "up to 2 of 3 voters"},
		{"region=us-east", "role=registry", "up to 2 of 3 voters"},
		{"region=us-east", "area=sa", `no area "sa"`},
		{", eu-north]", "]", "eu has 2 regions"},
		{"shards: 9", "shards: 8", "too few for areas"},
		{"shards: 9", "shards: 9\n  spread: true", "remove regions, nodes and spread"},
	} {
		if _, err := Parse("areas.yaml", []byte(strings.Replace(string(text), c.old, c.new, 1))); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("with %s: %v, want %q", c.new, err, c.want)
		}
	}
}

func TestAreas_Losses(t *testing.T) {
	_, text, err := Ready("areas-restore")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ old, new, want string }{
		{"area=us", "region=us-east", "takes one whole area"},
		{"area=us", "area=us & count=2", "takes one whole area"},
		{"disks: 2", "disks: 1", "2 or 3 disks"},
		{"    eu: [eu-west, eu-central, eu-north]\n", "", "area ap has the whole registry"},
		{", await_return: true", "", "needs blast_radius.await_return"},
	} {
		if _, err := Parse("areas.yaml", []byte(strings.Replace(string(text), c.old, c.new, 1))); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("with %s: %v, want %q", c.new, err, c.want)
		}
	}
}
