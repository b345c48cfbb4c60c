package analytics

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// AdminHandler serves /status, /metrics, /healthz and /readyz without authentication.
// Neither probe depends on a sink, because restarting the service or taking its reports
// offline would not help.
func (s *Service) AdminHandler() http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(s.Metrics(), collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	for _, probe := range []string{"GET /healthz", "GET /readyz"} {
		mux.HandleFunc(probe, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	}
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(s.Status()) // fails only if the client has gone
	})
	return mux
}

// Metrics returns the collector of the sinks' metrics.
func (s *Service) Metrics() prometheus.Collector {
	return prometheus.CollectorFunc(func(metrics chan<- prometheus.Metric) {
		for _, row := range s.Status().Sinks {
			add := func(name, help string, kind prometheus.ValueType, value float64) {
				desc := prometheus.NewDesc(name, help, []string{"sink", "shard"}, nil)
				metrics <- prometheus.MustNewConstMetric(desc, kind, value, row.Sink, strconv.Itoa(int(row.Shard)))
			}
			add("edgereel_analytics_lag_seconds", "Age of the oldest event that the sink may lack.", prometheus.GaugeValue, float64(row.LagMS)/1000)
			var failing float64
			if row.Error != "" {
				failing = 1
			}
			add("edgereel_analytics_failing", "1 while the status shows an error for the sink.", prometheus.GaugeValue, failing)
			add("edgereel_analytics_events_total", "Events passed to the sink.", prometheus.CounterValue, float64(row.Events))
			add("edgereel_analytics_failures_total", "Failures of the sink or its feed.", prometheus.CounterValue, float64(row.Failures))
			add("edgereel_analytics_rewinds_total", "Restores that voided events in the sink.", prometheus.CounterValue, float64(row.Rewinds))
			add("edgereel_analytics_gaps_total", "Written-off or pruned ranges that the sink lacks.", prometheus.CounterValue, float64(row.Gaps))
			add("edgereel_analytics_repeats_total", "Times that the sink lost its progress, so that events are written again.", prometheus.CounterValue, float64(row.Repeats))
			add("edgereel_analytics_replays_total", "Commands that moved a webhook's cursor.", prometheus.CounterValue, float64(row.Replays))
			add("edgereel_analytics_skipped_sequences_total", "Sequences that a replay or a refill has skipped.", prometheus.CounterValue, float64(row.SkippedSeqs))
			add("edgereel_analytics_dead_letters", "Events that a webhook has set aside.", prometheus.GaugeValue, float64(row.DeadLetters))
		}
	})
}
