package telemetry

import (
	"cmp"
	"context"
	"log/slog"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/go-logr/logr/funcr"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"golang.org/x/time/rate"

	"github.com/edgereel/edgereel/internal/stall"
)

// exportWarningInterval limits the warnings about a failing collector.
const exportWarningInterval = time.Minute

// newProvider returns a tracer provider. Its spans have IDs even without an exporter,
// so that logs can be correlated across nodes.
func newProvider(cfg Config, log *slog.Logger, kept *recent, metrics *Metrics) *sdktrace.TracerProvider {
	if cfg.OwnsProcess {
		logSDKErrors(log, rate.NewLimiter(rate.Inf, 0))
		defer logSDKErrors(log, rate.NewLimiter(rate.Every(exportWarningInterval), 1)) // after those about settings
	}
	exporter := cfg.Exporter
	if exporter == nil && cfg.exportsTraces(log) {
		exporter = cfg.newExporter(log)
	}
	options := []sdktrace.TracerProviderOption{sdktrace.WithSyncer(kept), sdktrace.WithResource(cfg.resource())}
	if exporter != nil {
		options = append(options, sdktrace.WithBatcher(watchedExporter{exporter, metrics}))
	}
	ratio := cfg.TraceRatio
	switch {
	case exporter == nil:
		ratio = 0
	case ratio == 0 && cfg.variable("OTEL_TRACES_SAMPLER") != "":
		return sdktrace.NewTracerProvider(options...) // which reads that variable
	case ratio == 0 && cfg.OwnsProcess:
		ratio = 1
	}
	sampler := sdktrace.ParentBased(watchedSampler{sdktrace.TraceIDRatioBased(ratio), kept})
	return sdktrace.NewTracerProvider(append(options, sdktrace.WithSampler(sampler))...)
}

// newExporter logs where the traces go. It returns nil if the settings are wrong.
func (cfg Config) newExporter(log *slog.Logger) sdktrace.SpanExporter {
	endpoint, setBy := cfg.tracesEndpoint()
	target, err := url.Parse(endpoint)
	if err != nil || target.Host == "" || target.Scheme != "http" && target.Scheme != "https" {
		log.Warn("no traces are sent, because the OTLP endpoint is not a URL such as http://collector:4318", "set_by", setBy)
		return nil
	}
	var options []otlptracehttp.Option
	if exporterReadsIt := strings.HasPrefix(setBy, "OTEL_"); !exporterReadsIt {
		// Collector documentation usually shows only the host and port, but that URL returns 404.
		if strings.Trim(target.Path, "/") == "" {
			target = target.JoinPath("v1", "traces")
		}
		options = append(options, otlptracehttp.WithEndpointURL(target.String()))
	}
	// This does not connect, so an unreachable collector cannot prevent startup.
	exporter, err := stall.OnFile(context.Background(), "a certificate file of OTEL_EXPORTER_OTLP_*", func() (sdktrace.SpanExporter, error) {
		return otlptracehttp.New(context.Background(), options...)
	})
	if err != nil {
		log.Warn("no traces are sent; check the endpoint and the OTEL_* variables", "error", err)
		return nil
	}
	// Any other part of the URL can hold a credential.
	log.Info("traces are sent to a collector", "collector", target.Scheme+"://"+target.Host, "set_by", setBy)
	return exporter
}

// tracesEndpoint returns the collector's URL and the setting that gave it. The default is the
// specification's for OTLP over HTTP, unless the variables ask for TLS, as the Go SDK's own default does.
func (cfg Config) tracesEndpoint() (endpoint, setBy string) {
	if cfg.OTLPEndpoint != "" {
		return cfg.OTLPEndpoint, "telemetry.otlp_endpoint"
	}
	for _, name := range []string{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "OTEL_EXPORTER_OTLP_ENDPOINT"} {
		if endpoint := cfg.exactVariable(name); endpoint != "" {
			return endpoint, name
		}
	}
	if cfg.otlpVariable("INSECURE") == "false" || cfg.otlpVariable("CERTIFICATE") != "" || cfg.otlpVariable("CLIENT_CERTIFICATE") != "" {
		return "https://localhost:4318", "default"
	}
	return "http://localhost:4318", "default"
}

// exactVariable returns an environment variable, if the environment applies.
func (cfg Config) exactVariable(name string) string {
	if !cfg.OwnsProcess {
		return ""
	}
	return strings.TrimSpace(os.Getenv(name))
}

// variable is exactVariable in lower case.
func (cfg Config) variable(name string) string { return strings.ToLower(cfg.exactVariable(name)) }

// otlpVariable returns an exporter's variable for traces, or else the one for all signals.
func (cfg Config) otlpVariable(suffix string) string {
	return cmp.Or(cfg.variable("OTEL_EXPORTER_OTLP_TRACES_"+suffix), cfg.variable("OTEL_EXPORTER_OTLP_"+suffix))
}

// exportsTraces reads the standard variables that the Go SDK leaves to the application, and warns
// about those that ask for something unsupported.
func (cfg Config) exportsTraces(log *slog.Logger) bool {
	exporters := strings.Fields(strings.ReplaceAll(cfg.variable("OTEL_TRACES_EXPORTER"), ",", " "))
	if cfg.variable("OTEL_SDK_DISABLED") == "true" || slices.Contains(exporters, "none") {
		if cfg.OTLPEndpoint != "" {
			log.Warn("no traces are sent to telemetry.otlp_endpoint, because OTEL_SDK_DISABLED or OTEL_TRACES_EXPORTER turns them off")
		}
		return false
	}
	if slices.ContainsFunc(exporters, func(name string) bool { return name != "otlp" }) {
		log.Warn("OTEL_TRACES_EXPORTER names an unsupported exporter; use otlp or none", "exporters", exporters)
	}
	if cfg.OTLPEndpoint != "" {
		return true
	}
	if !slices.Contains(exporters, "otlp") && (cfg.otlpVariable("ENDPOINT") == "" || len(exporters) > 0) {
		return false
	}
	if cfg.otlpVariable("PROTOCOL") == "grpc" {
		log.Warn("traces are sent over HTTP, although the environment asks for gRPC; use the collector's HTTP port, which is usually 4318")
	}
	return true
}

func (cfg Config) resource() *resource.Resource {
	attributes := []attribute.KeyValue{
		attribute.String("service.name", "edgereel"),
		attribute.String("service.version", cfg.Build),
		attribute.String("service.instance.id", cfg.Node),
		attribute.String("service.namespace", cfg.Cluster),
		attribute.String("cloud.region", cfg.Region),
	}
	if cfg.OwnsProcess {
		attributes = append(attributes, resource.Environment().Attributes()...) // the last value of a key wins
	}
	return resource.NewSchemaless(attributes...)
}

// logSDKErrors replaces the SDK's process-wide handlers, which write plain text to standard error.
func logSDKErrors(log *slog.Logger, limit *rate.Limiter) {
	warn := func(text string) {
		if limit.Allow() {
			log.Warn("traces may be missing; check the collector and the OTEL_* variables", "error", text)
		}
	}
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { warn(err.Error()) }))
	// The SDK's arguments are left out, because they can quote a header with a credential.
	otel.SetLogger(funcr.New(func(_, text string) { warn(text) }, funcr.Options{RenderArgsHook: func([]any) []any { return nil }}))
}
