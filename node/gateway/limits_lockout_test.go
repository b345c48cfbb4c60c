package gateway_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
)

// A job that does not sign yet shares its token and address with the cashier.
func TestLimits_UnsignedJobDoesNotBlockPayments(t *testing.T) {
	g := newSignedGateway(t)
	g.gate.SetLimits(100, 100, config.Traffic{FailedAuthPerSecond: 1, BlockAfterRefusals: 1})
	unsigned := func(from string) (status int) {
		for range 5 {
			r, w := g.deposit(), httptest.NewRecorder()
			r.RemoteAddr = from
			r.Header.Set("Authorization", "Bearer "+g.bearer)
			g.handler.ServeHTTP(w, r)
			status = w.Code
		}
		return status
	}
	signature := g.sign(signedPath, []byte(signedBody))
	g.expect(g.deposit(), signature, "")
	if job, thief := unsigned(g.deposit().RemoteAddr), unsigned("203.0.113.7:1"); job != http.StatusUnauthorized || thief != http.StatusTooManyRequests {
		t.Errorf("the job got status %d and another address %d, want 401 and 429", job, thief)
	}
	g.expect(g.deposit(), signature, "")
}

func TestLimits_PersonalTokenHasItsOwnRate(t *testing.T) {
	d := newDoor(t, nil)
	carla, err := d.issuer.Personal("acme", "carla", []string{token.RoleOperator}, 1, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	ask := overHTTP(d)
	for _, want := range []string{"ok", "ok", "rate_limited"} {
		wantResponse(t, ask(t, "PlayerService/ListGames", carla, `{}`), want)
	}
	wantResponse(t, ask(t, "PlayerService/ListGames", d.operator(t), `{}`), "ok")
}

// Login needs no signature, so whoever steals a token can call it.
func TestLimits_LoginSparesTheOperatorsRates(t *testing.T) {
	d := newDoor(t, func(cfg *gateway.Config) {
		cfg.Trust, cfg.Traffic.OperatorPerSecond = edgereelv1connect.UnimplementedTrustServiceHandler{}, 1
	})
	bearer := d.operator(t)
	for range 2 {
		d.post(t, "TrustService/Login", bearer, `{}`)
	}
	d.refuse(t, "TrustService/Login", bearer, `{}`, http.StatusTooManyRequests, "not_applied_retryable: rate_limited")
	wantResponse(t, overHTTP(d)(t, "PlayerService/ListGames", bearer, `{}`), "ok")
}

// Behind a load balancer, the administrator may have no other address to lift a block from.
func TestLimits_TurningBlocksOffLiftsThem(t *testing.T) {
	d := newDoor(t, func(cfg *gateway.Config) { cfg.Traffic = config.Traffic{FailedAuthPerSecond: 1, BlockAfterRefusals: 1} })
	ask := overHTTP(d)
	for range 5 {
		ask(t, "PlayerService/ListGames", "bad", `{}`)
	}
	wantResponse(t, ask(t, "PlayerService/ListGames", d.operator(t), `{}`), "blocked")
	d.gate.SetLimits(1, 2, config.Traffic{FailedAuthPerSecond: 1})
	wantResponse(t, ask(t, "PlayerService/ListGames", d.operator(t), `{}`), "ok")
}
