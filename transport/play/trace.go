package play

import (
	"context"

	"go.opentelemetry.io/otel/trace"
)

// Trace is the caller's trace context. The zero value means no trace.
type Trace struct {
	TraceID [16]byte
	SpanID  [8]byte
	Flags   byte
}

// TraceOf returns the trace context of ctx.
func TraceOf(ctx context.Context) Trace {
	span := trace.SpanContextFromContext(ctx)
	if !span.IsValid() {
		return Trace{}
	}
	return Trace{TraceID: span.TraceID(), SpanID: span.SpanID(), Flags: byte(span.TraceFlags())}
}

// In returns a copy of ctx with t as its remote span context.
func (t Trace) In(ctx context.Context) context.Context {
	if t == (Trace{}) {
		return ctx
	}
	return trace.ContextWithRemoteSpanContext(ctx, trace.NewSpanContext(trace.SpanContextConfig{
		TraceID: t.TraceID, SpanID: t.SpanID, TraceFlags: trace.TraceFlags(t.Flags), Remote: true,
	}))
}
