package analytics_test

import (
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"github.com/edgereel/edgereel/analytics/settings"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/reportscope"
)

// shards returns what the brand sees with its own token.
func (b *brand) shards() []*edgereelv1.WebhookShard {
	const secret = "the-secret-of-the-analytics-service"
	b.Local = false
	client := edgereelv1connect.NewWebhookServiceClient(connect.NewClient(
		connecthttp.NewTransport(&http.Client{Transport: inProcess{b.Handler(secret, slog.New(slog.DiscardHandler))}}, "http://127.0.0.1")))
	ctx, info := connect.NewClientContext(b.t.Context())
	reportscope.Scope{Operator: "acme"}.AddTo(info.RequestHeader(), secret)
	list, err := client.ListWebhooks(ctx, &edgereelv1.ListWebhooksRequest{})
	check(b.t, err)
	return list.GetWebhooks()[0].GetShards()
}

func TestWebhook_ALostSecretIsAFailure(t *testing.T) {
	withBrand(t, func(t *testing.T, b *brand) {
		b.cfg.Secret, b.cfg.DeadLetters = settings.Secret{File: filepath.Join(t.TempDir(), "acme.secret")}, true
		check(t, os.WriteFile(b.cfg.Secret.File, []byte(newSecret), 0o600))
		service, stop := b.start()
		defer stop()
		check(t, os.Remove(b.cfg.Secret.File))
		ids := b.ledger.add(1, "block")
		wantIDs(t, "the unsigned requests", b.within(10*time.Minute), nil)
		wantError(t, service, "acme.secret")
		if s := b.shards()[0]; !strings.Contains(s.GetFailing().GetReason(), "secret") || strings.Contains(s.String(), "acme.secret") {
			t.Errorf("while a block is held back, the brand sees %v", s)
		}
		check(t, os.WriteFile(b.cfg.Secret.File, []byte(newSecret), 0o600))
		wantIDs(t, "the requests after the repair", b.within(2*time.Minute), ids)
	})
}

func TestWebhook_ListsAShardThatItHasNeverRead(t *testing.T) {
	withBrand(t, func(t *testing.T, b *brand) {
		_, stop := b.start()
		stop()
		b.ledger.addShard()
		b.ledger.add(3, "block")
		if shards := b.shards(); len(shards) != 3 || !shards[1].GetActive() || shards[2].GetActive() {
			t.Errorf("while a block in shard 3 is undelivered, the brand sees %v", shards)
		}
	})
}

func TestWebhook_SaysSinceWhenItIsBehind(t *testing.T) {
	// The virtual clock stops while the receiver holds a request.
	arrived, accept := make(chan struct{}), make(chan struct{})
	url := serveOnce(t, func(http.ResponseWriter, *event) {
		arrived <- struct{}{}
		<-accept
	})
	withBrand(t, func(t *testing.T, b *brand) {
		b.cfg.URL = settings.Secret{Value: url}
		service, stop := b.start()
		defer stop()
		want := func(when string, sinceMS int64) {
			t.Helper()
			status, shards := service.Status(), b.shards()
			if status.OK != (sinceMS == 0) || status.Sinks[0].BehindSinceMS != sinceMS || shards[0].GetBehindSinceMs() != sinceMS || shards[1].GetBehindSinceMs() != 0 {
				t.Errorf("%s, want %d: the administrator sees %+v, and the brand %v", when, sinceMS, status, shards)
			}
		}
		pause(t, 5*time.Minute)
		for _, age := range []time.Duration{70 * time.Second, 50 * time.Second} {
			at := time.Now().Add(-age)
			b.ledger.change(func() { b.ledger.record(1, "block", at) })
			if <-arrived; age > time.Minute {
				want("during a late delivery", at.UnixMilli())
			} else {
				want("during a timely delivery", 0)
			}
			accept <- struct{}{}
			pause(t, 5*time.Minute)
			want("while the shard is idle", 0)
		}
	})
}
