package analyticscmd

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/settings"
	"github.com/edgereel/edgereel/analytics/webhook"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/reportscope"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/storage/objectstore/target"
)

// webhookService returns a service that opens the state and the feed when it first needs them.
// It must not be in use when the instance is closed.
func (in *instance) webhookService(ctx context.Context) *webhook.Service {
	forStore, forFeed := &instance{}, &instance{}
	in.closers = append(in.closers, forStore, forFeed)
	return &webhook.Service{
		Webhooks: in.cfg.Webhooks,
		Store: sync.OnceValues(func() (objectstore.Store, error) {
			store, err := target.Open(in.cfg.WebhookState)
			if err != nil {
				return nil, fmt.Errorf("webhook_state: %w", err)
			}
			forStore.closers = append(forStore.closers, store)
			return store, nil
		}),
		Feed: sync.OnceValues(func() (analytics.Feed, error) {
			cluster, err := in.connect(ctx)
			if err != nil {
				return nil, err
			}
			forFeed.closers = append(forFeed.closers, cluster)
			return cluster.Feed(in.token), nil
		}),
	}
}

// serveWebhooks lets brands operate their webhooks through the nodes, whether or not the database works.
func (in *instance) serveWebhooks(ctx context.Context) error {
	secret, err := in.cfg.ReportSecret.Read()
	if err == nil {
		err = reportscope.CheckSecret(secret)
	}
	if err != nil {
		return fmt.Errorf("report_secret: %w", err)
	}
	in.api.Handle(webhook.Path, in.webhookService(ctx).Handler(secret, in.log))
	return nil
}

// WithWebhooks calls use with a service that works directly on the webhooks' state.
func (Commands) WithWebhooks(ctx context.Context, cfg *settings.File, use func(edgereelv1connect.WebhookServiceHandler) error) error {
	in := &instance{cfg: cfg}
	service := in.webhookService(ctx)
	service.Local = true
	err := use(service)
	return errors.Join(err, in.Close())
}
