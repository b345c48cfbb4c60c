// Package analyticscmd assembles the analytics service. Only package main imports it, so
// that the sinks' libraries stay out of the other packages and their tests.
package analyticscmd

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/settings"
)

// Commands implements cli.Analytics.
type Commands struct{}

// instance holds the parts of a running service. Each sink has an instance of its own, which
// belongs to the goroutine that opens it.
type instance struct {
	cfg       *settings.File
	log       *slog.Logger
	pipelines []analytics.Pipeline
	// api is served on cfg.Listen.
	api     *http.ServeMux
	closers []io.Closer
}

// Run runs the service until ctx is done. It starts even if the cluster or a sink is down, or
// some sinks are misconfigured.
func (Commands) Run(ctx context.Context, cfg *settings.File, log *slog.Logger) (err error) {
	in := &instance{cfg: cfg, log: log, api: http.NewServeMux()}
	defer func() { err = errors.Join(err, in.Close()) }()
	if _, err := in.token(); err != nil {
		return err
	}
	if cfg.Listen != "" {
		if err := in.serveWebhooks(ctx); err != nil {
			return err
		}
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

// Close closes what the instance has opened, in reverse order.
func (in *instance) Close() (err error) {
	for _, c := range slices.Backward(in.closers) {
		err = errors.Join(err, c.Close())
	}
	in.closers = nil
	return err
}
