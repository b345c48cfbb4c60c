package telemetry

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"

	gometrics "github.com/hashicorp/go-metrics"
	gometricsprom "github.com/hashicorp/go-metrics/prometheus"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"go.opentelemetry.io/otel/propagation"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
)

// Config identifies the node and sets the destinations of its logs and traces.
type Config struct {
	Cluster, Node, Region string
	// Build is the version of this binary.
	Build string
	// LogLevel is debug, info, warn or error; empty is info.
	LogLevel string
	// LogOutput receives the JSON log lines. If it is nil, standard output is used.
	LogOutput io.Writer
	// QueueLog writes the log in the background, and drops lines instead of waiting for LogOutput.
	// The caller must call FlushLog before the process exits.
	QueueLog bool
	// OTLPEndpoint is the URL of a collector, e.g. http://collector:4318; empty
	// sends no traces.
	OTLPEndpoint string
	// TraceRatio is the share of new traces that are recorded, 0 to 1. A trace
	// that a caller already records is always recorded.
	TraceRatio float64
	// Exporter replaces the OTLP exporter, for tests.
	Exporter sdktrace.SpanExporter
	// OwnsProcess is set if the process exists to run this node. The standard OTEL_* variables
	// then replace an empty OTLPEndpoint and a TraceRatio of 0, and the OpenTelemetry SDK's
	// process-wide errors go to the node's log.
	OwnsProcess bool
}

// Telemetry holds one node's logger, metrics, tracer and probes. Its fields do not
// change after New.
type Telemetry struct {
	Log      *slog.Logger
	level    *slog.LevelVar
	Metrics  *Metrics
	Registry *prometheus.Registry
	// Tracer makes the node's own spans; libraries take TracerProvider.
	Tracer         trace.Tracer
	TracerProvider trace.TracerProvider
	// Propagator writes and reads the W3C trace context.
	Propagator propagation.TextMapPropagator
	Health     *Health

	provider *sdktrace.TracerProvider
	node     string
	recent   *recent
	queue    *logQueue
}

// New makes a node's telemetry. It connects to nothing yet.
func New(cfg Config) (*Telemetry, error) {
	level := new(slog.LevelVar)
	if err := level.UnmarshalText([]byte(cmp.Or(cfg.LogLevel, "info"))); err != nil {
		return nil, fmt.Errorf("read log level %q: %w", cfg.LogLevel, err)
	}
	registry := prometheus.NewRegistry()
	metrics, err := newMetrics(registry, cfg)
	if err != nil {
		return nil, err
	}
	out := outputOf(cfg)
	var queue *logQueue
	if cfg.QueueLog {
		queue = &logQueue{out: out, metrics: metrics, gaps: cfg.newLogger(out, level).Handler()}
		out = queue
	}
	log, kept := cfg.newLogger(out, level), &recent{}
	provider := newProvider(cfg, log, kept, metrics)
	return &Telemetry{
		level: level, Log: slog.New(eventHandler{Handler: log.Handler(), recent: kept}),
		Metrics:        metrics,
		Registry:       registry,
		Tracer:         provider.Tracer("github.com/edgereel/edgereel"),
		TracerProvider: provider,
		Propagator:     propagation.TraceContext{},
		Health:         NewHealth(),
		provider:       provider,
		node:           cfg.Node,
		recent:         kept,
		queue:          queue,
	}, nil
}

// AdminMux returns a mux that serves /metrics and /healthz/{startup,ready,live}
// without authentication. It also serves the conventional aliases /readyz for
// readiness, and /livez and /healthz for liveness. The caller may add more paths.
func (t *Telemetry) AdminMux() *http.ServeMux {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", t.Metrics.watchScrapes(promhttp.HandlerFor(withLibraryHelp(t.Registry), promhttp.HandlerOpts{
		Registry:          t.Registry,
		EnableOpenMetrics: true,
		ErrorLog:          StdLog(t.Log, "metrics"),
	})))
	mux.Handle("GET /healthz/startup", t.Health.Startup)
	mux.Handle("GET /healthz/ready", t.Health.Ready)
	mux.Handle("GET /healthz/live", t.Health.Live)
	mux.Handle("GET /readyz", t.Health.Ready)
	mux.Handle("GET /livez", t.Health.Live)
	mux.Handle("GET /healthz", t.Health.Live)
	return mux
}

// GoMetricsSink returns a sink that adds the metrics of HashiCorp libraries to the
// registry. Those libraries use only the process-wide sink, so the main function must
// install it once with go-metrics' NewGlobal.
func (t *Telemetry) GoMetricsSink() (gometrics.MetricSink, error) {
	wrapped, err := gometricsprom.NewPrometheusSinkFrom(gometricsprom.PrometheusOpts{
		Registerer: t.Registry,
		Expiration: libraryExpiry,
	})
	if err != nil {
		return nil, fmt.Errorf("make metrics sink: %w", err)
	}
	sink := &librarySink{PrometheusSink: wrapped, summaries: map[string]*librarySummary{}}
	if err := t.Registry.Register(sink); err != nil {
		return nil, fmt.Errorf("register metrics sink: %w", err)
	}
	return sink, nil
}

// Close flushes the remaining traces, giving up when ctx is done.
func (t *Telemetry) Close(ctx context.Context) error {
	if err := t.provider.Shutdown(ctx); err != nil {
		return fmt.Errorf("send remaining traces: %w", err)
	}
	return nil
}

func runtimeCollectors() []prometheus.Collector {
	return []prometheus.Collector{
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	}
}

func outputOf(cfg Config) io.Writer {
	if cfg.LogOutput == nil {
		return os.Stdout
	}
	return cfg.LogOutput
}
