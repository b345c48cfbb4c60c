package telemetry

import (
	"strings"
	"sync"
	"time"

	gometrics "github.com/hashicorp/go-metrics"
	gometricsprom "github.com/hashicorp/go-metrics/prometheus"
	"github.com/prometheus/client_golang/prometheus"
)

// libraryExpiry is how long a library's series is exported after its last update.
const libraryExpiry = 10 * time.Minute

var libraryNameReplacer = strings.NewReplacer(" ", "_", ".", "_", "=", "_", "-", "_", "/", "_")

// librarySink exports the same series as the sink that it wraps, but records samples without
// allocating. Raft reports about twenty samples for each entry, and more for each heartbeat.
// mu guards summaries and their updated fields.
type librarySink struct {
	*gometricsprom.PrometheusSink

	mu        sync.Mutex
	summaries map[string]*librarySummary
}

type librarySummary struct {
	prometheus.Summary

	updated time.Time
}

func (s *librarySink) AddSample(name []string, value float32) {
	s.AddSampleWithLabels(name, value, nil)
}

func (s *librarySink) AddSampleWithLabels(name []string, value float32, labels []gometrics.Label) {
	key := make([]byte, 0, 192)
	for _, part := range name {
		key = append(append(key, part...), '_')
	}
	for _, l := range labels {
		key = append(append(key, ';'), l.Name...)
		key = append(append(key, '='), l.Value...)
	}
	s.mu.Lock()
	summary := s.summaries[string(key)]
	if summary == nil {
		summary = newLibrarySummary(name, labels)
		s.summaries[string(key)] = summary
	}
	summary.updated = time.Now()
	s.mu.Unlock()
	summary.Observe(float64(value))
}

func newLibrarySummary(parts []string, labels []gometrics.Label) *librarySummary {
	name := libraryNameReplacer.Replace(strings.Join(parts, "_"))
	constant := prometheus.Labels{}
	for _, l := range labels {
		constant[l.Name] = l.Value
	}
	return &librarySummary{Summary: prometheus.NewSummary(prometheus.SummaryOpts{
		Name: name, Help: name, ConstLabels: constant,
		MaxAge: 10 * time.Second, Objectives: map[float64]float64{0.5: 0.05, 0.9: 0.01, 0.99: 0.001},
		AgeBuckets: 2, // every sample is sorted into each bucket, and the default is five
	})}
}

// Describe implements prometheus.Collector. The series are not known in advance.
func (*librarySink) Describe(chan<- *prometheus.Desc) {}

// Collect exports the summaries. The wrapped sink is registered separately.
func (s *librarySink) Collect(to chan<- prometheus.Metric) {
	var current []prometheus.Metric
	s.mu.Lock()
	for key, summary := range s.summaries {
		if time.Since(summary.updated) > libraryExpiry {
			delete(s.summaries, key)
		} else {
			current = append(current, summary.Summary)
		}
	}
	s.mu.Unlock()
	for _, summary := range current {
		to <- summary
	}
}
