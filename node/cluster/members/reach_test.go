package members

import (
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/shards/placement"
)

func TestReach_CutOff(t *testing.T) {
	voters := []string{"a", "b", "c"}
	only := func(name string) func(string) (time.Duration, bool) {
		return func(node string) (time.Duration, bool) { return time.Millisecond, node == name }
	}
	for name, tc := range map[string]struct {
		change func(*Reach, *placement.Placement)
		want   []string
	}{
		"no connection":                {func(*Reach, *placement.Placement) {}, voters},
		"an edge outside every area":   {func(r *Reach, _ *placement.Placement) { r.Region = "africa" }, voters},
		"a leader that is as far away": {func(r *Reach, _ *placement.Placement) { r.Leader = func(uint32) string { return "a" } }, voters},
		"a cluster without areas":      {func(_ *Reach, p *placement.Placement) { p.Areas = nil }, nil},
		"a shard without an area":      {func(_ *Reach, p *placement.Placement) { delete(p.Areas, "ap-south") }, nil},
		"an unknown shard":             {func(_ *Reach, p *placement.Placement) { p.Shards = nil }, nil},
		"the same area":                {func(r *Reach, _ *placement.Placement) { r.Region = "ap-south" }, nil},
		"a voter of the shard":         {func(r *Reach, _ *placement.Placement) { r.Node = "a" }, nil},
		"a node that has just started": {func(r *Reach, _ *placement.Placement) { r.Started = time.Now().Add(time.Hour) }, nil},
		"one outbound connection":      {func(r *Reach, _ *placement.Placement) { r.RTT = only("c") }, nil},
		"one inbound connection": {func(r *Reach, _ *placement.Placement) {
			r.Inbound = func(node string) (bool, time.Time) { return node == "b", time.Time{} }
		}, nil},
		"connections that have just ended": {func(r *Reach, _ *placement.Placement) {
			r.Inbound = func(string) (bool, time.Time) { return false, time.Now().Add(time.Hour) }
		}, nil},
		"a leader that the placement lacks": {func(r *Reach, _ *placement.Placement) {
			r.Leader, r.RTT = func(uint32) string { return "new" }, only("new")
		}, nil},
	} {
		p := &placement.Placement{
			Areas: map[string]string{"eu-west": "eu", "ap-south": "ap"}, Shards: []placement.Shard{{ID: 1, Home: "ap-south", Voters: voters}},
		}
		r := Reach{
			Node: "self", Region: "eu-west", Placement: func() *placement.Placement { return p }, Leader: func(uint32) string { return "" },
			Inbound: func(string) (bool, time.Time) { return false, time.Time{} }, RTT: only(""),
		}
		tc.change(&r, p)
		if _, got := r.CutOff(1); !slices.Equal(got, tc.want) {
			t.Errorf("with %s, the node names %q, want %q", name, got, tc.want)
		}
	}
}
