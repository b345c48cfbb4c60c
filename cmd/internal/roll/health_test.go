package roll

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// hashes is a node that gives one hash for every sequence.
type hashes struct {
	Caller

	hash string
}

func (h hashes) HashAt(context.Context, uint32, uint64) (string, error) { return h.hash, nil }

func healthy() (all nodes) {
	voters := []string{"a", "b", "c"}
	for _, name := range voters {
		all = append(all, node{caller: hashes{hash: "same"}, StatusResponse: &edgereelv1.StatusResponse{
			Node: name, Version: "1", Shards: []*edgereelv1.ShardStatus{{Shard: 1, Leader: "a", ShardSeq: 9, Voters: voters}},
		}})
	}
	return append(all, node{StatusResponse: &edgereelv1.StatusResponse{Node: "edge", Version: "1"}})
}

func TestOrder(t *testing.T) {
	all := healthy()
	all[2].Version = "2"
	var got []string
	for _, n := range all.todo("2") {
		got = append(got, n.GetNode())
	}
	if !slices.Equal(got, []string{"edge", "b", "a"}) {
		t.Errorf("the order is %q", got)
	}
}

func TestReasonsToStop(t *testing.T) {
	metric := func(name, label, value string, count int64) func(*node) {
		return func(n *node) {
			n.metrics = append(n.metrics, &edgereelv1.Metric{Name: "edgereel_" + name, Labels: map[string]string{label: value}, Value: count})
		}
	}
	for _, c := range []struct {
		says   string
		change func(*node)
	}{
		{"", func(*node) {}},
		{"", metric("refusals_total", "code", "insufficient_funds", 5)},
		{"", func(n *node) {
			metric("key_provider_up", "provider", "transit", 0)(n)
			metric("key_provider_up", "provider", "age", 1)(n)
		}},
		{"no key provider of b", metric("key_provider_up", "provider", "transit", 0)},
		{"b cannot load the files of identity", unusable("identity", "true")},
		{"", unusable("node.yaml", "true")},
		{"", unusable("analytics.secret_file", "false")},
		{"b has refused 1 calls with internal", metric("refusals_total", "code", "internal", 1)},
		{"2 game steps have failed", metric("incidents_total", "game", "x", 2)},
		{"a and b differ", func(n *node) { n.caller = hashes{hash: "other"} }},
		{"b is catching up", func(n *node) { n.Shards[0].ShardSeq = 8 }},
		{"has no leader", func(n *node) { n.Shards[0].Leader = "" }},
		{"has 2 voters", func(n *node) { n.Shards[0].Voters = []string{"a", "b"} }},
		{"d is not in the cluster file", func(n *node) { n.Shards[0].Voters = []string{"a", "b", "d"} }},
	} {
		all := healthy()
		c.change(&all[1])
		err := errors.Join(all.check(), all.agree(t.Context(), all.heads()), all.failedSince(healthy(), steadyFaults))
		if (err == nil) != (c.says == "") || err != nil && !strings.Contains(err.Error(), c.says) {
			t.Errorf("got %v, want %q", err, c.says)
		}
	}
}

func TestOwnFaults_AreCodes(t *testing.T) {
	for _, code := range steadyFaults {
		if !slices.ContainsFunc(api.Codes(), func(c api.Code) bool { return c.Name == code }) {
			t.Errorf("there is no code %s", code)
		}
	}
}

func unusable(setting, stopsStart string) func(*node) {
	return func(n *node) {
		n.metrics = append(n.metrics, &edgereelv1.Metric{Name: "edgereel_file_unusable", Labels: map[string]string{"setting": setting, "stops_start": stopsStart}, Value: 1})
	}
}
