package telemetry

import (
	"maps"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// A series that outlived its voter or this node's leadership would page for ever.
func TestShardHealth_ExportsOnlyCurrentVoters(t *testing.T) {
	registry := prometheus.NewRegistry()
	m, err := newMetrics(registry, Config{})
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		verdict *edgereelv1.GroupHealth
		want    map[string]float64
	}{
		{&edgereelv1.GroupHealth{Voters: []*edgereelv1.VoterHealth{{Node: "a"}, {Node: "b", Problem: "it is down"}}}, map[string]float64{"a": 1, "b": 0}},
		{&edgereelv1.GroupHealth{Voters: []*edgereelv1.VoterHealth{{Node: "a"}, {Node: "c"}}}, map[string]float64{"a": 1, "c": 1}},
		{nil, nil},
	} {
		m.ShardHealth(1, step.verdict)
		families, err := registry.Gather()
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]float64{}
		for _, family := range families {
			if family.GetName() == "edgereel_shard_voter_healthy" {
				for _, series := range family.GetMetric() {
					got[series.GetLabel()[1].GetValue()] = series.GetGauge().GetValue()
				}
			}
		}
		if !maps.Equal(got, step.want) {
			t.Errorf("the voters are %v, want %v", got, step.want)
		}
	}
}
