package telemetry

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/telemetry/spans"
)

const (
	// keptRecent is how many events, and how many spans, a node keeps for the console.
	keptRecent = 64
	// watchedFor is how long extra traces are sampled after the console last polled.
	watchedFor = 10 * time.Second
)

// aboutKeys are the log attributes included in an event. None of them identifies a
// player.
var aboutKeys = []string{"shard", "leader", "member", "change", "peer", "game"}

// recent buffers the latest log events and spans for the console. mu guards events and
// spans.
type recent struct {
	// watchedUntil and sampledAt are in Unix seconds. watchedUntil is 0 while no
	// console is polling.
	watchedUntil, sampledAt atomic.Int64

	mu     sync.Mutex
	events []*edgereelv1.Event
	spans  []*edgereelv1.Span
}

func keep[T any](list []T, newest T) []T {
	return append(list[max(0, len(list)+1-keptRecent):], newest)
}

// GetTelemetry implements TelemetryService. It returns the node's metrics and its
// recent events and spans.
func (t *Telemetry) GetTelemetry(context.Context, *edgereelv1.GetTelemetryRequest) (*edgereelv1.GetTelemetryResponse, error) {
	now := time.Now()
	t.recent.watchedUntil.Store(now.Add(watchedFor).Unix())
	families, err := t.Registry.Gather()
	if err != nil {
		return nil, fmt.Errorf("gather metrics: %w", err)
	}
	res := &edgereelv1.GetTelemetryResponse{Node: t.node, TimeMs: now.UnixMilli()}
	for _, family := range families {
		if !strings.HasPrefix(family.GetName(), namespace+"_") || strings.HasSuffix(family.GetName(), "_ratio") {
			continue
		}
		for _, m := range family.GetMetric() {
			value := m.GetCounter().GetValue() + m.GetGauge().GetValue() + float64(m.GetHistogram().GetSampleCount()) // at most one of these is non-zero
			metric := &edgereelv1.Metric{Name: family.GetName(), Labels: map[string]string{}, Value: int64(value)}
			for _, label := range m.GetLabel() {
				metric.Labels[label.GetName()] = label.GetValue()
			}
			for _, b := range m.GetHistogram().GetBucket() {
				metric.BoundsX1000000 = append(metric.BoundsX1000000, int64(math.Round(b.GetUpperBound()*1e6)))
				metric.Counts = append(metric.Counts, b.GetCumulativeCount())
			}
			res.Metrics = append(res.Metrics, metric)
		}
	}
	t.recent.mu.Lock()
	defer t.recent.mu.Unlock()
	res.Events, res.Spans = slices.Clone(t.recent.events), slices.Clone(t.recent.spans)
	return res, nil
}

// eventHandler is a slog.Handler that also stores the node's own log lines as console
// events.
type eventHandler struct {
	slog.Handler

	recent *recent
	attrs  []slog.Attr
}

func (h eventHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	if slices.ContainsFunc(attrs, func(a slog.Attr) bool { return a.Key == "component" }) {
		return h.Handler.WithAttrs(attrs) // skip library logs, which would flood the buffer
	}
	return eventHandler{h.Handler.WithAttrs(attrs), h.recent, slices.Concat(h.attrs, attrs)}
}

func (h eventHandler) Handle(ctx context.Context, record slog.Record) error {
	var about []string
	for _, a := range slices.AppendSeq(slices.Clone(h.attrs), record.Attrs) {
		if slices.Contains(aboutKeys, a.Key) && a.Value.String() != "" {
			about = append(about, a.Key+" "+a.Value.String())
		}
	}
	if record.Level >= slog.LevelInfo && !slices.Contains(about, "change updated") && !hasKey(record, "component") {
		event := &edgereelv1.Event{
			TimeMs: record.Time.UnixMilli(), Level: record.Level.String(), Message: record.Message, About: strings.ToValidUTF8(strings.Join(about, ", "), "?"),
		}
		h.recent.mu.Lock()
		h.recent.events = keep(h.recent.events, event)
		h.recent.mu.Unlock()
	}
	return h.Handler.Handle(ctx, record) //nolint:wrapcheck // pass the wrapped handler's error through
}

func hasKey(record slog.Record, key string) bool {
	for a := range record.Attrs {
		if a.Key == key {
			return true
		}
	}
	return false
}

// watchedSampler samples one extra trace per second while someone has the web console
// open.
type watchedSampler struct {
	sdktrace.Sampler

	recent *recent
}

func (s watchedSampler) ShouldSample(p sdktrace.SamplingParameters) sdktrace.SamplingResult {
	result := s.Sampler.ShouldSample(p)
	if until := s.recent.watchedUntil.Load(); until != 0 {
		if now := time.Now().Unix(); now > until {
			s.recent.watchedUntil.CompareAndSwap(until, 0)
		} else if s.recent.sampledAt.Swap(now) != now {
			result.Decision = sdktrace.RecordAndSample
		}
	}
	return result
}

// ExportSpans stores finished spans for the web console to display.
func (r *recent) ExportSpans(_ context.Context, finished []sdktrace.ReadOnlySpan) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range finished {
		r.spans = keep(r.spans, &edgereelv1.Span{
			Trace: s.SpanContext().TraceID().String(), Name: spans.Stage(s.Name()), StartUs: s.StartTime().UnixMicro(), DurationUs: s.EndTime().Sub(s.StartTime()).Microseconds(),
		})
	}
	return nil
}

// Shutdown implements sdktrace.SpanExporter and does nothing.
func (*recent) Shutdown(context.Context) error { return nil }
