package client

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Webhooks operates a brand's webhooks. It is safe for concurrent use.
type Webhooks struct{ handle }

// Webhooks returns a Webhooks that authenticates with a brand's or an auditor's token.
func (c *Client) Webhooks(token string) *Webhooks { return &Webhooks{handle{c: c, token: token}} }

// ListWebhooks returns each webhook's progress in every shard.
func (w *Webhooks) ListWebhooks(ctx context.Context, req *edgereelv1.ListWebhooksRequest) (*edgereelv1.ListWebhooksResponse, error) {
	return invoke(ctx, &w.handle, operation{kind: "list_webhooks", timeout: reportCall}, (*node).ListWebhooks, req)
}

// ListWebhookDeliveries returns a page of a webhook's delivery log or of its dead letters.
func (w *Webhooks) ListWebhookDeliveries(ctx context.Context, req *edgereelv1.ListWebhookDeliveriesRequest) (*edgereelv1.ListWebhookDeliveriesResponse, error) {
	return invoke(ctx, &w.handle, operation{kind: "list_webhook_deliveries", timeout: reportCall}, (*node).ListWebhookDeliveries, req)
}

// ReplayWebhook makes a webhook repeat or skip events.
func (w *Webhooks) ReplayWebhook(ctx context.Context, req *edgereelv1.ReplayWebhookRequest) (*edgereelv1.ReplayWebhookResponse, error) {
	return invoke(ctx, &w.handle, operation{kind: "replay_webhook", timeout: reportCall}, (*node).ReplayWebhook, req)
}

// ResolveDeadLetters sends dead letters again, or discards them.
func (w *Webhooks) ResolveDeadLetters(ctx context.Context, req *edgereelv1.ResolveDeadLettersRequest) (*edgereelv1.ResolveDeadLettersResponse, error) {
	return invoke(ctx, &w.handle, operation{kind: "resolve_dead_letters", timeout: reportCall}, (*node).ResolveDeadLetters, req)
}

// ResumeWebhook enables a webhook after status 410, and ends a wait for Retry-After.
func (w *Webhooks) ResumeWebhook(ctx context.Context, req *edgereelv1.ResumeWebhookRequest) (*edgereelv1.ResumeWebhookResponse, error) {
	return invoke(ctx, &w.handle, operation{kind: "resume_webhook", timeout: reportCall}, (*node).ResumeWebhook, req)
}
