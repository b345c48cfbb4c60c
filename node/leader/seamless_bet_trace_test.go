package leader_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/trace"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
)

func TestBet_WalletCallsJoinTheSpinsTrace(t *testing.T) {
	withCasino(t, func(t *testing.T, c *casinoBench) {
		const delay = 200 * time.Millisecond
		p := c.player(t, casinoFundsMinor)
		headers := make(chan string, 4)
		c.on(func(_ http.ResponseWriter, r *http.Request, _ string) bool {
			headers <- r.Header.Get("Traceparent") + r.Header.Get("Tracestate")
			<-time.After(delay)
			return false
		})
		state, _ := trace.ParseTraceState("player=text")
		parent := trace.NewSpanContext(trace.SpanContextConfig{TraceID: trace.TraceID{1}, SpanID: trace.SpanID{2}, TraceState: state})
		for i, flags := range []trace.TraceFlags{trace.FlagsSampled, 0} {
			spin := &edgereelv1.PlayRequest{Wallet: p.wallet.String(), Session: p.session, Step: uint64(i + 1), Mode: "base", StakeMinor: 100}
			if _, err := p.service.Serve(trace.ContextWithSpanContext(t.Context(), parent.WithTraceFlags(flags)), leader.Call{Principal: p.who, Request: spin}); err != nil {
				t.Fatal(err)
			}
			<-time.After(2 * delay)
			synctest.Wait()
		}
		var names []string
		for _, span := range c.spans.Ended() {
			names = append(names, span.Name())
			if got, want := <-headers, fmt.Sprintf("00-%s-%s-01", parent.TraceID(), span.SpanContext().SpanID()); got != want {
				t.Errorf("%s sent %q, want %q", span.Name(), got, want)
			}
			if span.SpanKind() != trace.SpanKindClient || span.EndTime().Sub(span.StartTime()) != delay || strings.Contains(fmt.Sprint(span.Attributes()), p.wallet.String()) {
				t.Errorf("want a client span that covers the call and names no player: %+v", span)
			}
		}
		if unsampled := <-headers + <-headers; !slices.Equal(names, []string{"wallet bet", "wallet win"}) || unsampled != "" {
			t.Errorf("the spans are %q, and the unsampled round sent %q", names, unsampled)
		}
	})
}
