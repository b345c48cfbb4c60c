package telemetry

import (
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	gometrics "github.com/hashicorp/go-metrics"
	gometricsprom "github.com/hashicorp/go-metrics/prometheus"
	"github.com/prometheus/client_golang/prometheus"
)

func raftFamilies(t *testing.T, from prometheus.Gatherer) (texts []string) {
	t.Helper()
	families, err := from.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		if strings.HasPrefix(family.GetName(), "raft_") {
			texts = append(texts, family.String())
		}
	}
	return texts
}

func TestGoMetricsSink_MatchesTheLibrarysSink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tel, err := New(Config{LogOutput: io.Discard})
		if err != nil {
			t.Fatal(err)
		}
		ours, err := tel.GoMetricsSink()
		if err != nil {
			t.Fatal(err)
		}
		registry := prometheus.NewRegistry()
		theirs, err := gometricsprom.NewPrometheusSinkFrom(gometricsprom.PrometheusOpts{Registerer: registry, Expiration: libraryExpiry})
		if err != nil {
			t.Fatal(err)
		}
		heartbeat, peer := []string{"raft", "replication", "heartbeat"}, []gometrics.Label{{Name: "peer_id", Value: "eu-west-1"}}
		for _, sink := range []gometrics.MetricSink{ours, theirs} {
			for i := range 100 {
				sink.AddSample([]string{"raft", "fsm.apply"}, float32(i))
				sink.AddSampleWithLabels(heartbeat, float32(i), peer)
				sink.AddSampleWithLabels(heartbeat, 7, []gometrics.Label{{Name: "peer_id", Value: "us-east-1"}})
				sink.IncrCounter([]string{"raft", "apply"}, 1)
			}
		}
		if got, want := raftFamilies(t, tel.Registry), raftFamilies(t, registry); len(want) != 3 || !slices.Equal(got, want) {
			t.Errorf("got %s\nwant %s", got, want)
		}
		if n := testing.AllocsPerRun(100, func() { ours.AddSampleWithLabels(heartbeat, 1, peer) }); n != 0 {
			t.Errorf("a sample makes %v allocations", n)
		}
		<-time.After(libraryExpiry + time.Second)
		if got := raftFamilies(t, tel.Registry); len(got) != 0 {
			t.Errorf("these series have not expired: %s", got)
		}
	})
}
