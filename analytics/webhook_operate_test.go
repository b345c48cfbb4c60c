package analytics_test

import (
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/settings"
	"github.com/edgereel/edgereel/analytics/webhook"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/reportscope"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// brand is a webhook with its receiver, its ledger and the calls that operate it.
type brand struct {
	*webhook.Service

	t      *testing.T
	ledger *ledger
	store  objectstore.Dir
	cfg    settings.Webhook

	mu sync.Mutex
	// statuses maps an event's id, or else its kind, to the response.
	statuses   map[string]int
	retryAfter string
	requests   []string
}

func withBrand(t *testing.T, test func(*testing.T, *brand)) {
	t.Helper()
	b := &brand{}
	url := serveOnce(t, func(w http.ResponseWriter, e *event) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.requests = append(b.requests, e.GetId())
		if status := max(b.statuses[e.GetId()], b.statuses[e.GetKind()]); status != 0 {
			w.Header().Set("Retry-After", b.retryAfter)
			http.Error(w, "not\x1b\nnow", status)
		}
	})
	inVirtualTime(t, func(t *testing.T) {
		b.t, b.ledger, b.store = t, newLedger(2), newDir(t)
		b.cfg = settings.Webhook{Name: "crm", Operator: "acme", URL: settings.Secret{Value: url}, Secret: settings.Secret{Value: newSecret}}
		b.Service = &webhook.Service{
			Local: true, Webhooks: []settings.Webhook{b.cfg},
			Store: func() (objectstore.Store, error) { return b.store, nil }, Feed: func() (analytics.Feed, error) { return b.ledger, nil },
		}
		test(t, b)
	})
}

func (b *brand) start() (*analytics.Service, func()) {
	sink, err := webhook.New(b.cfg, b.store)
	check(b.t, err)
	service, stop := start(b.t, analytics.Pipeline{Name: "crm", Feed: b.ledger, Sink: sink, Operator: "acme", FromHead: b.cfg.FromHead})
	pause(b.t, 0)
	return service, sync.OnceFunc(func() {
		stop()
		check(b.t, sink.Close())
	})
}

func (b *brand) respond(statuses map[string]int, retryAfter string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.statuses, b.retryAfter = statuses, retryAfter
}

// within returns the requests since the last call, after some more time.
func (b *brand) within(d time.Duration) (ids []string) {
	pause(b.t, d)
	b.mu.Lock()
	defer b.mu.Unlock()
	ids, b.requests = b.requests, nil
	return ids
}

func (b *brand) deliveries(req *edgereelv1.ListWebhookDeliveriesRequest) (all []*edgereelv1.WebhookDelivery) {
	for req.Webhook, req.Limit = "crm", 30; ; {
		res, err := b.ListWebhookDeliveries(b.t.Context(), req)
		check(b.t, err)
		if all, req.PageToken = append(all, res.GetDeliveries()...), res.GetNextPageToken(); req.GetPageToken() == "" {
			return all
		}
	}
}

func (b *brand) deadLetters() (ids []string) {
	for _, d := range b.deliveries(&edgereelv1.ListWebhookDeliveriesRequest{DeadLetters: true}) {
		if ids = append(ids, d.GetId()); !strings.Contains(d.GetBody(), d.GetId()) {
			b.t.Errorf("a dead letter lacks its body: %v", d)
		}
	}
	return ids
}

func (b *brand) resolve(req *edgereelv1.ResolveDeadLettersRequest) {
	req.Webhook = "crm"
	_, err := b.ResolveDeadLetters(b.t.Context(), req)
	check(b.t, err)
}

func (b *brand) resume() {
	_, err := b.ResumeWebhook(b.t.Context(), &edgereelv1.ResumeWebhookRequest{Webhook: "crm"})
	check(b.t, err)
}

// wantError checks the first shard's error. Without one, the whole status must be ok.
func wantError(t *testing.T, service *analytics.Service, part string) {
	t.Helper()
	if status := service.Status(); status.OK != (part == "") || !strings.Contains(status.Sinks[0].Error, part) {
		t.Errorf("want the error %q, got %+v", part, status)
	}
}

func TestWebhook_FromHeadKeepsAddedShards(t *testing.T) {
	withBrand(t, func(t *testing.T, b *brand) {
		b.cfg.FromHead, b.cfg.Kinds = true, []string{"deposit"}
		b.ledger.add(1, "deposit")
		_, stop := b.start()
		stop()
		b.ledger.addShard()
		b.ledger.addShard()
		want := b.ledger.add(3, deposits(3)...)
		b.respond(map[string]int{"deposit": 503}, "")
		_, stop = b.start()
		wantIDs(t, "the failed requests", slices.Compact(b.within(time.Minute)), want[:1])
		stop()
		b.respond(nil, "")
		service, stop := b.start()
		defer stop()
		wantIDs(t, "the deliveries", b.within(time.Minute), want)
		if s := service.Status(); !s.OK || s.Sinks[0].StartSeq != 2 || s.Sinks[2].StartSeq != 0 {
			t.Errorf("the status is %+v", s)
		}
	})
}

func TestWebhook_ContinuesAStateOfV030(t *testing.T) {
	withBrand(t, func(t *testing.T, b *brand) {
		b.cfg.FromHead = true
		ids := slices.Concat(b.ledger.add(1, deposits(2)...), b.ledger.add(2, "block"))
		for name, cursor := range map[string]string{"1.json": "1:1:2:" + ids[0], "2.json": "2:0:0:"} {
			check(t, b.store.Put(t.Context(), "webhooks/crm/"+name, strings.NewReader(`{"cursor":"`+cursor+`"}`)))
		}
		_, stop := b.start()
		defer stop()
		wantIDs(t, "the deliveries", sorted(b.within(time.Minute)), sorted(ids[1:]))
	})
}

func TestWebhook_DeadLetters(t *testing.T) {
	withBrand(t, func(t *testing.T, b *brand) {
		b.respond(map[string]int{"deposit": 400}, "")
		ids := b.ledger.add(1, "deposit", "deposit", "deposit", "block")
		_, stop := b.start()
		wantIDs(t, "the requests without dead letters", slices.Compact(b.within(10*time.Minute)), ids[:1])
		stop()

		b.cfg.DeadLetters = true
		service, stop := b.start()
		defer stop()
		standby, stopStandby := b.start()
		wantIDs(t, "the requests with dead letters", slices.Compact(b.within(5*time.Second)), ids)
		pause(t, 20*time.Second)
		wantIDs(t, "the dead letters", b.deadLetters(), ids[:3])
		wantError(t, service, "dead letters: 3")
		wantError(t, standby, "dead letters: 3")
		stopStandby()

		b.respond(map[string]int{ids[1]: 422}, "")
		b.resolve(&edgereelv1.ResolveDeadLettersRequest{Ids: ids[2:3], Discard: true})
		b.resolve(&edgereelv1.ResolveDeadLettersRequest{All: true})
		b.within(time.Minute)
		wantIDs(t, "the remaining dead letter", b.deadLetters(), ids[1:2])
		outcomes := map[string]string{}
		for _, d := range b.deliveries(&edgereelv1.ListWebhookDeliveriesRequest{OnlyFailed: true}) {
			outcomes[d.GetId()] += d.GetOutcome() + " " + d.GetReason()
		}
		if len(outcomes) != 3 || outcomes[ids[0]] != "delivered " || outcomes[ids[1]] != "dead_letter not now" {
			t.Errorf("the log has %q", outcomes)
		}

		b.respond(map[string]int{"deposit": 503}, "")
		late := b.ledger.add(1, "deposit", "block")
		wantIDs(t, "the requests during an outage", slices.Compact(b.within(15*time.Minute)), late[:1])
		b.respond(map[string]int{"deposit": 500}, "")
		wantIDs(t, "the requests after ten crashes", b.within(12*time.Minute), append(slices.Repeat(late[:1], 10), late[1]))

		stop()
		b.resolve(&edgereelv1.ResolveDeadLettersRequest{All: true})
		b.ledger.restore(b.ledger.states()[1])
		b.respond(nil, "")
		service, stop = b.start()
		defer stop()
		if got := b.within(time.Minute); len(got) != 3 || len(b.deadLetters()) > 0 {
			t.Errorf("want a rewind and two new epochs, but no void dead letter; got %v", got)
		}
		wantError(t, service, "")
	})
}

func TestWebhook_GoneAndRetryAfter(t *testing.T) {
	withBrand(t, func(t *testing.T, b *brand) {
		b.cfg.DeadLetters = true
		first, stopFirst := b.start()
		second, stopSecond := b.start()
		defer stopSecond()
		for _, header := range []func() string{
			func() string { return "300" },
			func() string { return time.Now().Add(5 * time.Minute).UTC().Format(http.TimeFormat) },
		} {
			b.respond(map[string]int{"block": 429}, header())
			id := b.ledger.add(1, "block")
			wantIDs(t, "the requests before Retry-After", b.within(299*time.Second), id)
			wantError(t, first, "deliver event")
			wantError(t, second, "deliver event")
			b.respond(nil, "")
			wantIDs(t, "the requests after it", b.within(3*time.Minute), id)
		}
		b.respond(map[string]int{"block": 503}, "99999999999")
		id := b.ledger.add(1, "block")
		wantIDs(t, "the requests before a distant Retry-After", b.within(3*time.Minute), id)
		b.respond(map[string]int{"block": 410}, "")
		b.resume()
		wantIDs(t, "the requests after resuming", b.within(2*time.Minute), id)

		stopFirst()
		first, stopFirst = b.start()
		defer stopFirst()
		other := b.ledger.add(2, "deposit")
		wantIDs(t, "the requests to a disabled webhook", b.within(3*time.Minute), nil)
		wantError(t, first, "status 410")
		list, err := b.ListWebhooks(t.Context(), nil)
		if check(t, err); list.GetWebhooks()[0].GetDisabledMs() == 0 || list.GetWebhooks()[0].GetShards()[0].GetFailing().GetStatus() != 410 {
			t.Errorf("the brand sees %v", list)
		}
		b.respond(nil, "")
		b.resume()
		wantIDs(t, "the requests after enabling it", sorted(b.within(3*time.Minute)), sorted(append(id, other...)))
		wantError(t, first, "")
		wantError(t, second, "")
	})
}

func TestWebhook_ReplayAndLog(t *testing.T) {
	withBrand(t, func(t *testing.T, b *brand) {
		service, stop := b.start()
		defer stop()
		b.respond(map[string]int{"block": 503}, "")
		b.ledger.add(1, "block")
		pause(t, 10*time.Second)
		b.respond(nil, "")
		b.ledger.add(1, deposits(150)...)
		b.ledger.pass(time.Hour)
		since := b.ledger.clock
		want := slices.Concat(b.ledger.add(1, deposits(20)...), b.ledger.add(2, "block"))
		b.within(time.Minute)
		if log := b.deliveries(&edgereelv1.ListWebhookDeliveriesRequest{}); len(log) != 102 ||
			!slices.ContainsFunc(log, func(d *edgereelv1.WebhookDelivery) bool { return d.GetAttempts() > 3 }) {
			t.Errorf("want 100 and 1 successes, and the early failure; got %d entries", len(log))
		}
		for range 3 {
			_, err := b.ReplayWebhook(t.Context(), &edgereelv1.ReplayWebhookRequest{Webhook: "crm", SinceMs: since.UnixMilli()})
			check(t, err)
			wantIDs(t, "the replay", sorted(b.within(time.Minute)), sorted(want))
		}
		if s := service.Status(); !s.OK || s.Sinks[0].Replays != 3 || s.Sinks[0].Repeats+s.Sinks[0].SkippedSeqs != 0 {
			t.Errorf("after three replays: %+v", s)
		}

		stop()
		ids := b.ledger.add(2, deposits(5)...)
		b.ledger.change(func() { b.ledger.now.shards[1].prunedTo = 6 })
		service, stop = b.start()
		defer stop()
		if pause(t, time.Minute); service.Status().OK || !strings.Contains(service.Status().Sinks[1].Error, "pruned events after sequence 3") {
			t.Errorf("behind the pruned records: %+v", service.Status())
		}
		_, err := b.ReplayWebhook(t.Context(), &edgereelv1.ReplayWebhookRequest{Webhook: "crm", After: "2:6"})
		check(t, err)
		wantIDs(t, "the deliveries after the skip", b.within(2*time.Minute), ids[3:])
		if s := service.Status(); !s.OK || s.Sinks[1].SkippedSeqs != 3 {
			t.Errorf("after the skip: %+v", s)
		}
	})
}

// inProcess serves a client's requests without a network.
type inProcess struct{ http.Handler }

func (h inProcess) RoundTrip(req *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, req)
	return w.Result(), nil
}

func TestWebhook_ABrandSeesOnlyItsOwn(t *testing.T) {
	withBrand(t, func(t *testing.T, b *brand) {
		const secret = "the-secret-of-the-analytics-service"
		b.ledger.add(1, "deposit")
		_, stop := b.start()
		stop()
		b.Local = false
		client := edgereelv1connect.NewWebhookServiceClient(connect.NewClient(
			connecthttp.NewTransport(&http.Client{Transport: inProcess{b.Handler(secret, slog.New(slog.DiscardHandler))}}, "http://127.0.0.1")))
		want := func(scope reportscope.Scope, secret, after string, listed int, codes string) {
			t.Helper()
			var got []string
			var list *edgereelv1.ListWebhooksResponse
			for i := range 5 {
				ctx, info := connect.NewClientContext(t.Context())
				scope.AddTo(info.RequestHeader(), secret)
				var err error
				switch i {
				case 0:
					list, _ = client.ListWebhooks(ctx, &edgereelv1.ListWebhooksRequest{})
					continue
				case 1:
					_, err = client.ListWebhookDeliveries(ctx, &edgereelv1.ListWebhookDeliveriesRequest{Webhook: "crm"})
				case 2:
					_, err = client.ResumeWebhook(ctx, &edgereelv1.ResumeWebhookRequest{Webhook: "crm"})
				case 3:
					_, err = client.ResolveDeadLetters(ctx, &edgereelv1.ResolveDeadLettersRequest{Webhook: "crm", All: true})
				case 4:
					_, err = client.ReplayWebhook(ctx, &edgereelv1.ReplayWebhookRequest{Webhook: "crm", After: after})
				}
				if code := api.DetailOf(err).GetCode(); err == nil {
					got = append(got, "ok")
				} else {
					got = append(got, code)
				}
			}
			if len(list.GetWebhooks()) != listed || strings.Join(slices.Compact(got), " ") != codes {
				t.Errorf("%+v lists %v and gets %v, want %s", scope, list, got, codes)
			}
		}
		acme, rival := reportscope.Scope{Operator: "acme"}, reportscope.Scope{Operator: "rival"}
		want(acme, secret, "1:1", 1, "ok")
		want(reportscope.Scope{All: true}, secret, "1:1", 1, "ok")
		want(acme, secret, "1:99", 1, "ok invalid")
		want(acme, secret, "9:1", 1, "ok invalid")
		want(acme, "another", "1:1", 0, "reports_not_configured")
		want(rival, secret, "1:1", 0, "unknown_webhook")
		want(reportscope.Scope{}, secret, "1:1", 0, "unknown_webhook")
		b.Webhooks[0].Operator = "rival" // the stored log is still acme's
		want(rival, secret, "1:1", 1, "unknown_webhook")
		b.Store = func() (objectstore.Store, error) { return nil, errors.New("the store is down") }
		want(rival, secret, "1:1", 0, "reports_unavailable")
	})
}
