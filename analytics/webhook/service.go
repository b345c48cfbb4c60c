package webhook

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"

	"connectrpc.com/connect/v2"
	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/settings"
	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/reportscope"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// Path is the prefix of the paths that Handler serves.
const Path = "/" + edgereelv1connect.WebhookServiceName + "/"

// parallelCalls limits the requests to the store or the feed that one call makes at a time.
const parallelCalls = 16

// Service implements WebhookService. It uses only the stored state, so any instance can serve a
// call, and so can a command while no instance runs.
type Service struct {
	Webhooks []settings.Webhook
	// Store and Feed are called when a request needs them.
	Store func() (objectstore.Store, error)
	Feed  func() (analytics.Feed, error)
	// Local is true for a command of the service's administrator. It sees every webhook, and
	// its cursors are not checked, so that it works without the cluster.
	Local bool
}

type scopeKey struct{}

// Handler serves the calls that nodes relay with the report secret.
func (s *Service) Handler(secret string, log *slog.Logger) http.Handler {
	server := connect.NewServer(api.Effects(), func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			info, _ := connect.CallInfoForServerContext(ctx)
			scope, err := reportscope.From(info.RequestHeader(), secret)
			if err != nil {
				return api.Refuse("reports_not_configured", "%s", err)
			}
			err = next(context.WithValue(ctx, scopeKey{}, scope), spec, stream)
			if _, refused := err.(*connect.Error); err == nil || refused { //nolint:errorlint // a wrapped refusal is the cluster's, and not for the caller
				return err
			}
			log.WarnContext(ctx, "cannot serve a call about a webhook", "procedure", spec.Procedure, "error", err)
			return api.Refuse("reports_unavailable", "the analytics service cannot use the webhook's state or the feed; its log has the cause")
		}
	})
	edgereelv1connect.RegisterWebhookServiceHandler(server, s)
	return api.Handler(server)
}

// visible returns the caller's webhooks.
func (s *Service) visible(ctx context.Context) []settings.Webhook {
	scope, _ := ctx.Value(scopeKey{}).(reportscope.Scope)
	return slices.DeleteFunc(slices.Clone(s.Webhooks), func(w settings.Webhook) bool {
		return !s.Local && !scope.All && (scope.Operator == "" || w.Operator != scope.Operator)
	})
}

// open returns one of the caller's webhooks. Another brand's is like one that does not exist.
func (s *Service) open(ctx context.Context, name string) (settings.Webhook, files, error) {
	for _, w := range s.visible(ctx) {
		if w.Name != name {
			continue
		}
		f, own, err := s.filesOf(ctx, w)
		if err == nil && !own {
			err = api.RefuseWithHint("unknown_webhook", "An administrator should check edgereel analytics status.", "webhook %s has not started", name)
		}
		return w, f, err
	}
	return settings.Webhook{}, files{}, api.Refuse("unknown_webhook", "there is no webhook named %.64q", name)
}

// filesOf also reports whether the files are the operator's, because a name can have been another's.
func (s *Service) filesOf(ctx context.Context, w settings.Webhook) (f files, own bool, _ error) {
	store, err := s.Store()
	if err != nil {
		return files{}, false, err
	}
	f = filesOf(store, w.Name)
	scope, err := objectstore.ReadAll(ctx, store, f.dir+"scope")
	if errors.Is(err, objectstore.ErrNotFound) {
		err = nil
	}
	return f, string(scope) == analytics.ScopeOf(w.Operator), err
}

// collect calls read for each item in parallel, and returns the results in order.
func collect[T, R any](items []T, read func(T) (R, error)) ([]R, error) {
	results := make([]R, len(items))
	var work errgroup.Group
	work.SetLimit(parallelCalls)
	for i, item := range items {
		work.Go(func() (err error) {
			results[i], err = read(item)
			return err
		})
	}
	return results, work.Wait()
}
