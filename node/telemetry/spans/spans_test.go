package spans_test

import (
	"testing"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/telemetry/spans"
)

func TestUnsampledCallAllocatesNothing(t *testing.T) {
	const path = "/edgereel.v1.PlayerService/Play"
	tracer := sdktrace.NewTracerProvider(sdktrace.WithSampler(sdktrace.NeverSample())).Tracer("")
	ctx, span := tracer.Start(t.Context(), spans.Name(path))
	defer span.End()
	err := api.Refuse("unreachable", "there is no leader")
	if n := testing.AllocsPerRun(100, func() {
		spans.SetProcedure(ctx, path)
		spans.SetShard(ctx, 1000)
		spans.SetGame(ctx, "harbor-lines")
		spans.SetError(ctx, err)
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestStage(t *testing.T) {
	for name, want := range map[string]string{
		spans.Name("/edgereel.v1.PlayerService/Play"):       "gateway",
		spans.Name("/edgereel.v1.LobbyService/WatchWallet"): "watch",
		spans.Name("/players/emma"):                         "gateway",
		"commit":                                            "commit",
	} {
		if got := spans.Stage(name); got != want {
			t.Errorf("the stage of %s is %s, want %s", name, got, want)
		}
	}
}
