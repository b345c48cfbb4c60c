// Package analyticscmd assembles the analytics service. Only package main imports it, so
// that the sinks' libraries stay out of the other packages and their tests.
package analyticscmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"

	"golang.org/x/sync/errgroup"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/analytics"
	"github.com/edgereel/edgereel/internal/analytics/settings"
	"github.com/edgereel/edgereel/internal/analytics/webhook"
	"github.com/edgereel/edgereel/internal/backup/target"
)

// Commands implements cli.Analytics.
type Commands struct{}

// instance holds the parts of a running service.
type instance struct {
	cfg       *settings.File
	log       *slog.Logger
	pipelines []analytics.Pipeline
	// api is served on cfg.Listen.
	api     *http.ServeMux
	closers []io.Closer
}

// Run runs the service until ctx is done. It starts even if the cluster or a sink is down.
func (Commands) Run(ctx context.Context, cfg *settings.File, log *slog.Logger) (err error) {
	in := &instance{cfg: cfg, log: log, api: http.NewServeMux()}
	defer func() {
		for _, c := range slices.Backward(in.closers) {
			err = errors.Join(err, c.Close())
		}
	}()
	if _, err := in.token(); err != nil {
		return err
	}
	if err := in.openSinks(ctx); err != nil {
		return err
	}
	if err := in.connectPipelines(ctx); err != nil {
		return err
	}
	service := analytics.New(log, in.pipelines...)
	work, ctx := errgroup.WithContext(ctx)
	work.Go(func() error { return in.serve(ctx, "admin", cfg.Admin, settings.TLS{}, service.AdminHandler()) })
	if cfg.Listen != "" {
		work.Go(func() error { return in.serve(ctx, "listen", cfg.Listen, cfg.TLS, in.api) })
	}
	service.Run(ctx)
	return work.Wait()
}

// Replay makes a webhook continue after a cursor.
func (Commands) Replay(ctx context.Context, cfg *settings.File, name string, after *edgereelv1.Cursor) error {
	if !slices.ContainsFunc(cfg.Webhooks, func(w settings.Webhook) bool { return w.Name == name }) {
		return fmt.Errorf("the configuration has no webhook named %q", name)
	}
	store, err := target.Open(cfg.WebhookState)
	if err != nil {
		return err
	}
	return errors.Join(webhook.Replay(ctx, store, name, after), store.Close())
}
