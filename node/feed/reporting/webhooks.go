package reporting

import (
	"context"
	"net/http"
	"slices"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/gateway"
)

// Webhooks implements WebhookService. It is safe for concurrent use.
type Webhooks struct {
	relay   *Relay
	service edgereelv1connect.WebhookServiceClient
}

// Webhooks returns a relay that shares the connections and the secret of r, which must be open.
func (r *Relay) Webhooks() *Webhooks {
	client := &http.Client{Transport: r.transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return &Webhooks{r, edgereelv1connect.NewWebhookServiceClient(connect.NewClient(
		connecthttp.NewTransport(client, r.cfg.URL, connecthttp.WithReadMaxBytes(maxResponseBytes))))}
}

// ListWebhooks implements WebhookService.
func (w *Webhooks) ListWebhooks(ctx context.Context, req *edgereelv1.ListWebhooksRequest) (*edgereelv1.ListWebhooksResponse, error) {
	return relay(ctx, w.relay, w.service.ListWebhooks, req)
}

// ListWebhookDeliveries implements WebhookService.
func (w *Webhooks) ListWebhookDeliveries(ctx context.Context, req *edgereelv1.ListWebhookDeliveriesRequest) (*edgereelv1.ListWebhookDeliveriesResponse, error) {
	return relay(ctx, w.relay, w.service.ListWebhookDeliveries, req)
}

// ReplayWebhook implements WebhookService.
func (w *Webhooks) ReplayWebhook(ctx context.Context, req *edgereelv1.ReplayWebhookRequest) (*edgereelv1.ReplayWebhookResponse, error) {
	return changeWebhook(ctx, w, req.GetWebhook(), w.service.ReplayWebhook, req)
}

// ResolveDeadLetters implements WebhookService.
func (w *Webhooks) ResolveDeadLetters(ctx context.Context, req *edgereelv1.ResolveDeadLettersRequest) (*edgereelv1.ResolveDeadLettersResponse, error) {
	return changeWebhook(ctx, w, req.GetWebhook(), w.service.ResolveDeadLetters, req)
}

// ResumeWebhook implements WebhookService.
func (w *Webhooks) ResumeWebhook(ctx context.Context, req *edgereelv1.ResumeWebhookRequest) (*edgereelv1.ResumeWebhookResponse, error) {
	return changeWebhook(ctx, w, req.GetWebhook(), w.service.ResumeWebhook, req)
}

// changeWebhook relays a change to a webhook of the token's own brand. The scope does not ensure
// that, because it includes every brand if the token is also an auditor's.
func changeWebhook[Request, Response any](ctx context.Context, w *Webhooks, name string, call func(context.Context, *Request) (*Response, error), req *Request) (*Response, error) {
	visible, err := w.ListWebhooks(ctx, &edgereelv1.ListWebhooksRequest{})
	if err != nil {
		return nil, err
	}
	operator := gateway.ClaimsOf(ctx).Operator
	if !slices.ContainsFunc(visible.GetWebhooks(), func(h *edgereelv1.Webhook) bool { return h.GetName() == name && h.GetOperator() == operator }) {
		return nil, api.Refuse("unknown_webhook", "operator %s has no webhook named %.64q", operator, name)
	}
	res, err := relay(ctx, w.relay, call, req)
	if api.DetailOf(err).GetCode() == "reports_unavailable" {
		return nil, api.Refuse("webhook_undecided", "the webhook may or may not have changed, because the analytics service did not confirm the change")
	}
	return res, err
}
