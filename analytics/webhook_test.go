package analytics_test

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/settings"
	"github.com/edgereel/edgereel/analytics/webhook"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/storage/objectstore"
)

var oldSecret, newSecret = "whsec_" + strings.Repeat("A", 32), "whsec_" + strings.Repeat("B", 32)

// receiver verifies and records webhooks. It responds once with the status that reject has for an id.
type receiver struct {
	*httptest.Server

	mu           sync.Mutex
	reject       map[string]int
	ids, cursors []string
}

func newReceiver(t *testing.T, reject map[string]int) *receiver {
	t.Helper()
	r := &receiver{reject: reject}
	verifier, err := standardwebhooks.NewWebhook(newSecret)
	check(t, err)
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		var message struct {
			Type, Cursor string
			Data         struct{ ID string }
		}
		body, err := io.ReadAll(req.Body)
		id := req.Header.Get("Webhook-Id")
		if err = errors.Join(err, verifier.Verify(body, req.Header), json.Unmarshal(body, &message)); err != nil || id != message.Data.ID || req.URL.Path != "/private" {
			t.Errorf("%s received %s: %v", req.URL, body, err)
		}
		if message.Type == "ledger.rewind" {
			id = "rewind"
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.ids, r.cursors = append(r.ids, id), append(r.cursors, message.Cursor)
		if status := r.reject[id]; status != 0 {
			delete(r.reject, id)
			http.Redirect(w, req, "/elsewhere", status)
		}
	}))
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) take() (ids, cursors []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	ids, cursors, r.ids, r.cursors = r.ids, r.cursors, nil, nil
	return ids, cursors
}

func (r *receiver) sink(t *testing.T, store objectstore.Store, kinds ...string) *webhook.Sink {
	t.Helper()
	sink, err := webhook.New(settings.Webhook{
		Name: "acme", URL: settings.Secret{Value: r.URL + "/private"}, Secret: settings.Secret{Value: oldSecret + "\r\n" + newSecret}, Kinds: kinds,
	}, store)
	check(t, err)
	check(t, sink.Prepare(t.Context(), []uint32{1}))
	return sink
}

func TestWebhook(t *testing.T) {
	ctx, store, a := t.Context(), newDir(t), newHistory(20)
	ids := a.ids()
	r := newReceiver(t, map[string]int{ids[4]: http.StatusInternalServerError, ids[9]: http.StatusTemporaryRedirect})
	first, second := r.sink(t, store), r.sink(t, store, "deposit")
	for _, status := range []string{"500", "307"} {
		if err := a.copyTo(ctx, first); err == nil || !strings.Contains(err.Error(), status) {
			t.Fatalf("got %v, want status %s", err, status)
		}
		if err := a.copyTo(ctx, second); !errors.Is(err, analytics.ErrCursorMoved) {
			t.Fatalf("a second instance did not stand by: %v", err)
		}
	}
	check(t, a.copyTo(ctx, first))
	got, cursors := r.take()
	wantIDs(t, "deliveries with two retries", got, slices.Concat(ids[:5], ids[4:10], ids[9:]))

	_, err := first.ClaimScope(ctx, analytics.ScopeOf("acme"))
	check(t, err)
	service := webhook.Service{Local: true, Webhooks: []settings.Webhook{{Name: "acme", Operator: "acme"}}, Store: func() (objectstore.Store, error) { return store, nil }}
	_, err = service.ReplayWebhook(ctx, &edgereelv1.ReplayWebhookRequest{Webhook: "acme", After: cursors[2]})
	check(t, err)
	check(t, a.copyTo(ctx, first))
	got, _ = r.take()
	wantIDs(t, "the replay", got, ids[3:])

	check(t, first.Close())
	b := a.restored(18, "b", 21)
	check(t, b.copyTo(ctx, second))
	got, _ = r.take()
	wantIDs(t, "deposits after a restore", got, []string{"rewind", b.ids()[19]})

	r.Close()
	if err := a.restored(18, "b", 30).copyTo(ctx, second); err == nil || strings.Contains(err.Error(), "private") {
		t.Errorf("got %v, want an error without the URL", err)
	}
}

func TestWebhook_SelectsJackpotPrizes(t *testing.T) {
	h, r := newHistory(6), newReceiver(t, nil)
	h.events[2].Jackpot = &edgereelv1.JackpotPrize{Pool: "gold", Tier: "mini", PrizeMinor: 9}
	check(t, h.copyTo(t.Context(), r.sink(t, newDir(t), "jackpot")))
	got, _ := r.take()
	wantIDs(t, "deliveries", got, h.ids()[2:3])
}

// The instance is killed just after a restore, and a second restore goes to a later time.
func TestWebhook_StoresARewindBeforeItIsSent(t *testing.T) {
	ctx, store, a := t.Context(), newDir(t), newHistory(20)
	r := newReceiver(t, map[string]int{"rewind": http.StatusBadGateway})
	killed := r.sink(t, store)
	check(t, errors.Join(a.copyTo(ctx, killed), killed.Close()))
	if err := a.restored(10, "b", 12).copyTo(ctx, killed); err == nil {
		t.Fatal("the rewind was accepted")
	}
	check(t, killed.Close())
	r.take()
	c := a.restored(15, "c", 17)
	check(t, c.copyTo(ctx, r.sink(t, store)))
	got, _ := r.take()
	wantIDs(t, "deliveries after the second restore", got, append([]string{"rewind"}, c.ids()[10:]...))
}

func TestWebhook_LeaseExpires(t *testing.T) {
	r := newReceiver(t, nil)
	synctest.Test(t, func(t *testing.T) {
		store, h := newDir(t), newHistory(5)
		killed, standby := r.sink(t, store, "withdraw"), r.sink(t, store, "withdraw")
		for range 60 {
			check(t, h.copyTo(t.Context(), killed))
			wait.For(t.Context(), 2*time.Second)
			if err := h.copyTo(t.Context(), standby); !errors.Is(err, analytics.ErrCursorMoved) {
				t.Fatalf("an idle instance lost its lease: %v", err)
			}
		}
		wait.For(t.Context(), 30*time.Second)
		check(t, h.copyTo(t.Context(), standby))
	})
}

func TestWebhook_RefusesWeakSettings(t *testing.T) {
	for url, secret := range map[string]string{"http://receiver.invalid/": newSecret, "receiver.invalid": newSecret, "https://receiver.invalid/": "whsec_AAAA"} {
		if _, err := webhook.New(settings.Webhook{URL: settings.Secret{Value: url}, Secret: settings.Secret{Value: secret}}, nil); err == nil {
			t.Errorf("accepted %s with %s", url, secret)
		}
	}
}
