package gateway_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/transport/connlimit"
)

func wantResponse(t *testing.T, got, want string) {
	t.Helper()
	if got != want && (want == "ok" || !strings.Contains(got, want)) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLimits_FailedAuthentication(t *testing.T) {
	for _, stream := range []bool{false, true} {
		d := newDoor(t, func(cfg *gateway.Config) { cfg.Traffic.FailedAuthPerSecond = 1 })
		ask := overHTTP(d)
		if stream {
			ask = overStream(t, d)
		}
		list := func(token string) string { return ask(t, "PlayerService/ListGames", token, `{}`) }
		known, fresh := d.player(t), d.operator(t)
		wantResponse(t, list(known), "ok")
		wantResponse(t, list("bad"), "token_invalid")
		wantResponse(t, list("bad"), "token_invalid")
		wantResponse(t, list(fresh), "not_applied_retryable: rate_limited")
		wantResponse(t, list(known), "ok")
		d.now = d.now.Add(time.Second)
		wantResponse(t, list(fresh), "ok")
	}
}

func TestLimits_StaleReadsAloneMakeAStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDoor(t, func(cfg *gateway.Config) { cfg.Traffic.HTTPConnections, cfg.Burst = 1, 10 })
		limit, peer, handler := d.gate.HTTPConnections().(*connlimit.Limit), &net.TCPAddr{IP: net.IPv6loopback}, connlimit.FindStandbys(d.handler)
		slot, err := connlimit.Reserve(limit, peer, nil)
		if err != nil {
			t.Fatal(err)
		}
		conn := connlimit.WithSlot(t.Context(), slot)
		d.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handler.ServeHTTP(w, r.WithContext(conn)) })
		for i, c := range []struct {
			after          time.Duration
			stale, standby bool
		}{{0, true, false}, {time.Minute, true, true}, {time.Minute, false, false}, {time.Minute, true, false}, {2 * time.Minute, true, true}} {
			<-time.After(c.after)
			d.post(t, "PlayerService/GetWallet", d.player(t), fmt.Sprintf(`{"wallet":%q,"stale":%t}`, euWallet, c.stale))
			if err := limit.Check(peer); (err == nil) != c.standby {
				t.Errorf("after read %d, a newcomer gets %v", i, err)
			}
		}
	})
}

func TestLimits_TrustedProxy(t *testing.T) {
	d := newDoor(t, nil)
	status := func(client string) int {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/edgereel.v1.PlayerService/ListGames", strings.NewReader("{}"))
		r.RemoteAddr = "10.0.0.1:9"
		r.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + d.player(t)}, "X-Forwarded-For": {client}}
		w := httptest.NewRecorder()
		d.handler.ServeHTTP(w, r)
		return w.Code
	}
	for proxy, want := range map[string][3]int{"10.0.0.1": {200, 200, 429}, "10.0.0.2": {200, 429, 429}} {
		d.gate.SetLimits(100, 100, config.Traffic{AddressPerSecond: 0.5, TrustedProxies: []string{proxy}})
		if got := [3]int{status("192.0.2.1"), status("192.0.2.2"), status("192.0.2.1")}; got != want {
			t.Errorf("trusting %s: got %v, want %v", proxy, got, want)
		}
	}
}

func TestLimits_ExpiredTokenSparesTheCurrentOne(t *testing.T) {
	d := newDoor(t, nil)
	old, ask := d.operator(t), overHTTP(d)
	d.now = d.now.Add(time.Hour)
	for _, want := range []string{"token_expired", "token_expired", "expired_per_second"} {
		wantResponse(t, ask(t, "PlayerService/ListGames", old, `{}`), want)
	}
	wantResponse(t, ask(t, "PlayerService/ListGames", d.operator(t), `{}`), "ok")
}

func TestShed_LooksUpTheKeyAndKeepsTheEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDoor(t, func(cfg *gateway.Config) { cfg.Burst, cfg.Traffic.CallsPerShard = 100, 1 })
		ask, player, operator, resume := overHTTP(d), d.player(t), d.operator(t), make(chan struct{})
		defer close(resume)
		d.shards.answer = func(proto.Message) error { <-resume; return nil }
		go d.post(t, "PlayerService/Play", player, playBody)
		synctest.Wait()

		lookup := api.Refuse("rate_limited", "not a retry")
		d.shards.answer = func(proto.Message) error {
			if d.shards.calls[len(d.shards.calls)-1].UnlessDecided == "rate_limited" {
				return lookup
			}
			return nil
		}
		const shed = "not_applied_retryable: overloaded"
		wantResponse(t, ask(t, "PlayerService/Play", player, playBody), shed)
		wantResponse(t, ask(t, "OperatorService/GetWallet", operator, `{"wallet":"`+euWallet+`"}`), shed)
		wantResponse(t, ask(t, "OperatorService/GetWallet", operator, `{"wallet":"`+usWallet+`"}`), "ok")
		wantResponse(t, ask(t, "OperatorService/Withdraw", operator, `{"wallet":"`+euWallet+`","transactionId":"t","amountMinor":"5"}`), "ok")
		wantResponse(t, ask(t, "PlayerService/Play", player, strings.Replace(playBody, `"5"`, `"0"`, 1)), "ok")
		lookup = api.Refuse("unresolved", "the leader did not respond")
		wantResponse(t, ask(t, "PlayerService/Play", player, playBody), "unknown: unresolved")
		lookup = nil // the key is committed
		wantResponse(t, ask(t, "PlayerService/Play", player, playBody), "ok")
	})
}

func TestShed_AbandonedRequestReachesNoShard(t *testing.T) {
	d := newDoor(t, nil)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/edgereel.v1.PlayerService/Play", strings.NewReader(playBody))
	r.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + d.player(t)}}
	d.handler.ServeHTTP(httptest.NewRecorder(), r)
	if len(d.shards.calls) != 0 || strings.Join(d.refusals, ",") != "not_applied_retryable deadline" {
		t.Errorf("%d calls reached a shard, and the refusals are %v", len(d.shards.calls), d.refusals)
	}
}
