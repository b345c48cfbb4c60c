package healthpoll

import (
	"context"
	"testing"

	"github.com/edgereel/edgereel/transport"
)

// Readiness requires a known leader, so one slow response must not make a leader of v0.4.0 unknown.
func TestPeer_AnOlderVoterStaysKnownAfterATimeout(t *testing.T) {
	p := peer{}.afterFailure(context.DeadlineExceeded)
	if p.known {
		t.Error("a voter that has never responded is known")
	}
	p = p.afterFailure(&transport.CallError{Code: transport.CodeNoHandler}).afterFailure(context.DeadlineExceeded)
	if !p.known || p.older || p.problem(1, 0) == "" {
		t.Errorf("want a known voter that is unhealthy: %+v", p)
	}
}
