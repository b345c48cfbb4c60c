package gateway_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/transport/play"
)

// requestOf gives an empty request of a procedure the stream carries.
func requestOf(procedure string) proto.Message {
	switch procedure {
	case "PlayerService/GetWallet":
		return &edgereelv1.GetWalletRequest{}
	case "PlayerService/ListGames":
		return &edgereelv1.ListGamesRequest{}
	case "PlayerService/OpenSession":
		return &edgereelv1.OpenSessionRequest{}
	case "PlayerService/Play":
		return &edgereelv1.PlayRequest{}
	case "PlayerService/LookUpStep":
		return &edgereelv1.LookUpStepRequest{}
	case "PlayerService/CloseSession":
		return &edgereelv1.CloseSessionRequest{}
	case "OperatorService/GetWallet":
		return &edgereelv1.OperatorGetWalletRequest{}
	case "OperatorService/Deposit":
		return &edgereelv1.DepositRequest{}
	case "OperatorService/Withdraw":
		return &edgereelv1.WithdrawRequest{}
	}
	return &edgereelv1.ReverseRequest{}
}

// asker makes one call and gives what the caller is told: "ok", or an error
// with everything that its detail says.
type asker func(t *testing.T, procedure, token, body string) string

func overHTTP(d *door) asker {
	return func(t *testing.T, procedure, token, body string) string {
		status, text := d.post(t, procedure, token, body)
		if status == 200 {
			return "ok"
		}
		var told struct {
			Code    string
			Message string
			Details []struct {
				Debug json.RawMessage
				Value string
			}
		}
		if err := json.Unmarshal([]byte(text), &told); err != nil || len(told.Details) != 1 {
			t.Fatalf("%s: %v", text, err)
		}
		return told.Code + ": " + told.Message + " " + told.Details[0].Value
	}
}

// overStream keeps one credential for each token, as a stream does.
func overStream(t *testing.T, d *door) asker {
	streams := d.gate.Streams(noop.NewTracerProvider().Tracer(""))
	credentials := map[string]any{}
	return func(_ *testing.T, procedure, token, body string) string {
		message := requestOf(procedure)
		if err := protojson.Unmarshal([]byte(body), message); err != nil {
			t.Fatal(err)
		}
		request, err := proto.Marshal(message)
		if err != nil {
			t.Fatal(err)
		}
		if credentials[token] == nil {
			credentials[token] = streams.Credential(token)
		}
		status, answer := streams.Serve(t.Context(), &play.Request{
			Method: api.FrameMethod("/edgereel.v1." + procedure), Credential: credentials[token], Body: request,
		})
		if status == play.StatusOK {
			return "ok"
		}
		var packed edgereelv1.ForwardedError
		if err := proto.Unmarshal(answer, &packed); err != nil {
			t.Fatal(err)
		}
		detail, err := proto.Marshal(packed.GetDetail())
		if err != nil {
			t.Fatal(err)
		}
		return packed.GetStatus() + ": " + packed.GetMessage() + " " + rawBase64(detail)
	}
}

func rawBase64(b []byte) string {
	text, _ := json.Marshal(b) // bytes are padded base64 in JSON
	return strings.TrimRight(strings.Trim(string(text), `"`), "=")
}

// story asks for everything with every kind of token, through rates and expiry,
// and gives what it was told.
func story(t *testing.T, d *door, ask asker) []string {
	t.Helper()
	var told []string
	tell := func(procedure, token, body string) {
		told = append(told, procedure+": "+ask(t, procedure, token, body))
	}
	own, other := `{"wallet":"`+euWallet+`"}`, `{"wallet":"`+usWallet+`"}`
	calls := func(token string) {
		for _, procedure := range []string{
			"PlayerService/GetWallet", "PlayerService/OpenSession", "PlayerService/Play", "PlayerService/LookUpStep", "PlayerService/CloseSession",
			"OperatorService/GetWallet", "OperatorService/Deposit", "OperatorService/Withdraw", "OperatorService/Reverse",
		} {
			tell(procedure, token, own)
			tell(procedure, token, other)
		}
		tell("PlayerService/ListGames", token, "{}")
		d.now = d.now.Add(time.Minute)
	}
	player, operator := d.player(t), d.operator(t)
	calls(player)
	calls(operator)
	calls("")
	calls("not a token")
	calls(player[:len(player)-4] + "AAAA")
	tell("PlayerService/GetWallet", player, `{"wallet":"no wallet"}`)
	d.shards.answer = func(proto.Message) error { panic("seed 0badc0de") }
	tell("PlayerService/Play", player, own)
	d.shards.answer = nil
	d.now = d.now.Add(time.Hour)
	calls(player) // expired
	calls(operator)
	d.now = d.now.Add(time.Hour)
	early := d.player(t)
	d.now = d.now.Add(-time.Hour)
	calls(early) // not valid yet
	d.now = d.now.Add(time.Hour)
	calls(early)
	return told
}

// TestStreams_TellWhatHTTPTells: the way of a call changes nothing of what its
// caller is told, what the leader gets and what is counted.
func TestStreams_TellWhatHTTPTells(t *testing.T) {
	change := func(cfg *gateway.Config) { cfg.Burst = 6 }
	first, second := newDoor(t, change), newDoor(t, change)
	overHTTP, overStream := story(t, first, overHTTP(first)), story(t, second, overStream(t, second))
	for i := range overHTTP {
		if overHTTP[i] != overStream[i] {
			t.Errorf("call %d:\nHTTP   %s\nstream %s", i, overHTTP[i], overStream[i])
		}
	}
	if !slices.Equal(first.refusals, second.refusals) || len(first.refusals) < 50 {
		t.Errorf("counted\n%v\nand\n%v", first.refusals, second.refusals)
	}
	if !slices.Equal(first.shards.asked, second.shards.asked) || len(first.shards.asked) < 10 {
		t.Fatalf("asked\n%v\nand\n%v", first.shards.asked, second.shards.asked)
	}
	for i, call := range first.shards.calls {
		other := second.shards.calls[i]
		if !proto.Equal(call.Principal, other.Principal) || !proto.Equal(call.Request, other.Request) || call.UnlessDecided != other.UnlessDecided {
			t.Errorf("call %d: %+v and %+v", i, call, other)
		}
	}
	for _, code := range []string{"token_missing", "token_invalid", "token_forged", "token_expired", "rate_limited", "wrong_role", "wrong_wallet", "internal"} {
		if !strings.Contains(strings.Join(overHTTP, " "), ": "+code+": ") {
			t.Errorf("the story has no %s", code)
		}
	}
}

// TestStreams_Trace: a request's span is a child of the caller's, where it
// brought one.
func TestStreams_Trace(t *testing.T) {
	d := newDoor(t, nil)
	spans := tracetest.NewInMemoryExporter()
	provider := sdktrace.NewTracerProvider(sdktrace.WithSyncer(spans))
	streams := d.gate.Streams(provider.Tracer("t"))
	streams.Serve(t.Context(), &play.Request{
		Method: 4, Credential: streams.Credential(d.player(t)), Trace: play.Trace{TraceID: [16]byte{1}, SpanID: [8]byte{2}, Flags: 1},
	})
	got := spans.GetSpans()
	if len(got) != 1 || got[0].Name != api.FrameProcedure(4)[1:] || got[0].SpanKind != trace.SpanKindServer || got[0].Parent.SpanID() != (trace.SpanID{2}) ||
		got[0].SpanContext.TraceID() != (trace.TraceID{1}) || !got[0].Parent.IsRemote() {
		t.Errorf("%s spans %+v", propagation.TraceContext{}.Fields(), got)
	}
}

// The attributes are compared in full, so that none can name the player.
func TestStreams_TraceDescribesCall(t *testing.T) {
	d := newDoor(t, nil)
	spans := tracetest.NewInMemoryExporter()
	streams := d.gate.Streams(sdktrace.NewTracerProvider(sdktrace.WithSyncer(spans)).Tracer("t"))
	body, err := proto.Marshal(&edgereelv1.PlayRequest{Wallet: euWallet})
	if err != nil {
		t.Fatal(err)
	}
	const method = "edgereel.v1.PlayerService/Play"
	spin := api.FrameMethod("/" + method)
	for _, c := range []struct {
		method uint32
		err    error
		status codes.Code
		want   string
	}{
		{spin, nil, codes.Unset, "edgereel.shard=1,rpc.method=" + method},
		{
			spin, api.Refuse("insufficient_funds", "%s is empty", euWallet), codes.Unset,
			"edgereel.error.code=insufficient_funds,edgereel.error.effect=not_applied,edgereel.shard=1,rpc.method=" + method + ",rpc.response.status_code=failed_precondition",
		},
		{
			spin, api.Refuse("unreachable", "%s has no leader", euWallet), codes.Error,
			"edgereel.error.code=unreachable,edgereel.error.effect=not_applied_retryable,edgereel.shard=1,error.type=unavailable,rpc.method=" + method + ",rpc.response.status_code=unavailable",
		},
		{
			9999, nil, codes.Error,
			"edgereel.error.code=unknown_procedure,edgereel.error.effect=not_applied,error.type=unimplemented,rpc.method=_OTHER,rpc.response.status_code=unimplemented",
		},
	} {
		spans.Reset()
		d.shards.answer = func(proto.Message) error { return c.err }
		streams.Serve(t.Context(), &play.Request{Method: c.method, Credential: streams.Credential(d.player(t)), Body: body})
		span := spans.GetSpans()[0]
		set := attribute.NewSet(span.Attributes...)
		got, want := set.Encoded(attribute.DefaultEncoder()), c.want+",rpc.system.name=connectrpc"
		if got != want || span.Status != (sdktrace.Status{Code: c.status}) || len(span.Events) > 0 {
			t.Errorf("the span has the status %v, the events %v and\n%s, want\n%s", span.Status, span.Events, got, want)
		}
	}
}

func TestStreams_Refusals(t *testing.T) {
	d := newDoor(t, nil)
	streams := d.gate.Streams(noop.NewTracerProvider().Tracer(""))
	for why, want := range map[play.Refusal]string{
		play.RefusedOverload: "not_applied_retryable overloaded", play.RefusedTooLarge: "not_applied request_too_large", play.RefusedPanicked: "unknown internal",
	} {
		detail := api.DetailOf(api.FrameError(streams.Refuse(why)))
		if got := api.EffectWord(detail.GetEffect()) + " " + detail.GetCode(); got != want || d.refusals[len(d.refusals)-1] != want {
			t.Errorf("refusal %d says %s, counted %v", why, got, d.refusals)
		}
	}
}
