package telemetry

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

const (
	// hangsAfter is how long a use of something outside may take before it counts as failing.
	hangsAfter = 2 * time.Second
	// scrapeTimeout frees the connection and the memory of a scraper that has stopped reading.
	scrapeTimeout = 30 * time.Second
)

// outsideMetrics describe what the node uses outside the cluster.
type outsideMetrics struct {
	failing, files *prometheus.GaugeVec
	droppedLines   *prometheus.CounterVec
}

// create initializes the metrics and returns them for registration.
func (o *outsideMetrics) create() []prometheus.Collector {
	o.failing = gauge("outside_failing", "1 if the node's last use of the `log`, `traces`, a `scraper`, `analytics` or `systemd` failed, or is taking more than 2 s. `cleartext` means that it refuses an `analytics.url` without TLS.", "what")
	o.files = gauge("file_unusable", "1 if a file that node.yaml names, or node.yaml itself, `hangs` or is `invalid`; otherwise absent. The node checks every 10 s.", "setting", "cause", "stops_start")
	o.droppedLines = counter("log_dropped_lines_total", "Log lines that were lost, because standard output was blocked or failed.")
	o.droppedLines.WithLabelValues()
	return []prometheus.Collector{o.failing, o.files, o.droppedLines}
}

// Uses records the start of a call to something outside the cluster. The caller reports its end.
func (m *Metrics) Uses(what string) (done func(error)) {
	failing, marked := m.outside.failing.WithLabelValues(what), make(chan struct{})
	slow := time.AfterFunc(hangsAfter, func() {
		failing.Set(1)
		close(marked)
	})
	return func(err error) {
		if !slow.Stop() {
			<-marked
		}
		failing.Set(oneIf(err != nil))
	}
}

// FileChecked records why a setting's file is unusable. An empty cause means that it is fine.
func (m *Metrics) FileChecked(setting, cause string, stopsStart bool) {
	m.outside.files.DeletePartialMatch(prometheus.Labels{"setting": setting})
	if cause != "" {
		m.outside.files.WithLabelValues(setting, cause, strconv.FormatBool(stopsStart)).Set(1)
	}
}

// watchedExporter reports the state of the trace collector.
type watchedExporter struct {
	sdktrace.SpanExporter

	metrics *Metrics
}

func (e watchedExporter) ExportSpans(ctx context.Context, spans []sdktrace.ReadOnlySpan) error {
	done := e.metrics.Uses("traces")
	err := e.SpanExporter.ExportSpans(ctx, spans)
	done(err)
	return err //nolint:wrapcheck // the SDK logs it
}

// watchScrapes limits and reports scrapers that do not read their response.
func (m *Metrics) watchScrapes(metrics http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		response, done := http.NewResponseController(w), m.Uses("scraper")
		_ = response.SetWriteDeadline(time.Now().Add(scrapeTimeout)) // only a test's recorder has none
		metrics.ServeHTTP(w, r)
		done(response.Flush())
	}
}
