// Package spans describes calls in their trace spans, by OpenTelemetry's RPC conventions. Its
// functions allocate nothing for a call that is not sampled.
package spans

import (
	"context"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
)

// Gateway is the name of a public call's span unless its procedure is known.
const Gateway = "gateway"

// maxGameBytes bounds a game's name, which can come from a refused request.
const maxGameBytes = 64

var knownPaths = func() map[string]bool {
	paths := map[string]bool{}
	for _, p := range api.Procedures() {
		paths[p.Path] = true
	}
	return paths
}()

// Name returns the name of the span for a public call to path.
func Name(path string) string {
	if !knownPaths[path] {
		return Gateway
	}
	return strings.TrimPrefix(path, "/")
}

// Stage returns the name under which the console shows a span. A long poll has its own, so that
// it does not count as the gateway's latency.
func Stage(name string) string {
	switch path := "/" + name; {
	case path == edgereelv1connect.LobbyServiceWatchWalletProcedure:
		return "watch"
	case knownPaths[path]:
		return Gateway
	}
	return name
}

// SetProcedure names the current span after the procedure at path.
func SetProcedure(ctx context.Context, path string) {
	span := trace.SpanFromContext(ctx)
	if !span.IsRecording() {
		return
	}
	method := "_OTHER"
	if knownPaths[path] {
		method = Name(path)
		span.SetName(method)
	}
	span.SetAttributes(semconv.RPCSystemNameConnectrpc, semconv.RPCMethod(method))
}

// SetShard adds a shard to the current span.
func SetShard(ctx context.Context, shard uint32) {
	if span := trace.SpanFromContext(ctx); span.IsRecording() {
		span.SetAttributes(attribute.Int64("edgereel.shard", int64(shard)))
	}
}

// SetGame adds a game to the current span, unless it is empty.
func SetGame(ctx context.Context, game string) {
	if span := trace.SpanFromContext(ctx); span.IsRecording() && game != "" && len(game) <= maxGameBytes {
		span.SetAttributes(attribute.String("edgereel.game", game))
	}
}

// SetError adds a call's error, if any, to the current span. It leaves out the message, which
// can name a player or a wallet.
func SetError(ctx context.Context, err error) {
	if err == nil {
		return
	}
	span := trace.SpanFromContext(ctx)
	if !span.IsRecording() {
		return
	}
	sent := api.ToForwarded(err, "")
	status, detail := sent.GetStatus(), sent.GetDetail()
	span.SetAttributes(
		semconv.RPCResponseStatusCode(status),
		attribute.String("edgereel.error.code", detail.GetCode()),
		attribute.String("edgereel.error.effect", api.EffectWord(detail.GetEffect())),
	)
	switch status {
	case "unknown", "deadline_exceeded", "unimplemented", "internal", "unavailable", "data_loss": // the others are the caller's fault
		span.SetAttributes(semconv.ErrorTypeKey.String(status))
		span.SetStatus(codes.Error, "")
	}
}
