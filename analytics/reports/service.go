// Package reports serves ReportService from the SQL sink. Only nodes call it: they authorize
// the caller and pass on a [reportscope.Scope], which this package enforces.
package reports

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/edgereel/edgereel/analytics/sqlstore"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/reportscope"
)

// Path is the prefix of the paths that Handler serves.
const Path = "/" + edgereelv1connect.ReportServiceName + "/"

// maxTenantReports is how many of the database's connections one tenant can use.
const maxTenantReports = 2

// maxRequestBytes leaves room for the adjustments of all jackpots, which a node adds to a request.
const maxRequestBytes = 4 << 20

// Service implements ReportService. All exported fields are required.
type Service struct {
	Store *sqlstore.Store
	Cache Cache
	// Secret is shared with the nodes.
	Secret string
	Logger *slog.Logger

	tenants reportscope.Limiter
}

// Handler serves the reports over HTTP.
func (s *Service) Handler() http.Handler {
	server := connect.NewServer(api.Effects())
	edgereelv1connect.RegisterReportServiceHandler(server, s)
	handler := api.Handler(server, connecthttp.WithReadMaxBytes(maxRequestBytes))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.ContentLength = -1 // api.Handler would compare it with the limit for clients
		handler.ServeHTTP(w, r)
	})
}

// serve computes a report or reads it from the cache, and sets its coverage.
func serve[T any, R interface {
	*T
	proto.Message
	GetCoverage() *edgereelv1.ReportCoverage
}](ctx context.Context, s *Service, req proto.Message, q query, compute func(*sqlstore.View, sqlstore.Filter) (R, error)) (R, error) {
	info, _ := connect.CallInfoForServerContext(ctx)
	scope, err := reportscope.From(info.RequestHeader(), s.Secret)
	if err != nil {
		return nil, api.Refuse("reports_not_configured", "%s", err)
	}
	filter, err := q.filterFor(scope)
	if err != nil {
		return nil, err
	}
	release, err := s.tenants.Acquire(ctx, scope, maxTenantReports)
	if err != nil {
		return nil, err
	}
	defer release()
	res := R(new(T))
	err = s.Store.Read(ctx, func(v *sqlstore.View) (err error) {
		// A misspelled brand must not get a final report without activity.
		if lacks, err := v.LacksOperator(ctx, filter); err != nil {
			return err
		} else if lacks && scope.Operator == "" {
			return api.RefuseWithHint("unknown_operator", "Check the id. A new operator can take a few seconds to appear.", "the reports have no operator %.64q", filter.Operator)
		}
		if filter.FromDay, filter.ToDay, err = q.period(v.Today(filter.Operator)); err != nil {
			return err
		}
		coverage, err := v.Coverage(ctx, filter, q.cumulative)
		if err != nil {
			return err
		}
		key, err := cacheKey(req, filter, v.Version(coverage))
		if err != nil {
			return err
		}
		if q.uncached || !s.readCache(ctx, key, res) {
			if res, err = compute(v, filter); err != nil {
				return err
			}
			if encoded, err := proto.Marshal(res); err == nil && len(encoded) <= maxEntryBytes && !q.uncached && res.GetCoverage().GetMissingRecords() == 0 {
				s.Cache.Set(ctx, key, encoded, lifetime(coverage))
			}
		}
		addDeleted(coverage, res.GetCoverage())
		message := res.ProtoReflect()
		message.Set(message.Descriptor().Fields().ByName("coverage"), protoreflect.ValueOfMessage(coverage.ProtoReflect()))
		return nil
	})
	if err != nil {
		return nil, s.apiError(ctx, err)
	}
	return res, nil
}

// addDeleted adds what a report has found to be deleted. Each day counts as one missing record.
func addDeleted(coverage, deleted *edgereelv1.ReportCoverage) {
	days := slices.Compact(slices.Sorted(slices.Values(slices.Concat(coverage.GetDeletedDays(), deleted.GetDeletedDays()))))
	coverage.MissingRecords += uint64(len(days) - len(coverage.GetDeletedDays()))
	coverage.DeletedDays, coverage.DetailsFromDay = days, deleted.GetDetailsFromDay()
}

func (s *Service) readCache(ctx context.Context, key string, res proto.Message) bool {
	cached, ok := s.Cache.Get(ctx, key)
	return ok && proto.Unmarshal(cached, res) == nil
}

// cacheKey covers everything that a report depends on. The filter includes the caller's scope.
func cacheKey(req proto.Message, filter sqlstore.Filter, version string) (string, error) {
	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(req)
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %q %#v %q", proto.MessageName(req), encoded, filter, version))), err
}

func (s *Service) apiError(ctx context.Context, err error) error {
	switch {
	case errors.Is(err, sqlstore.ErrTooLarge):
		return api.Refuse("invalid", "%s", sqlstore.ErrTooLarge) // without the driver's text
	case errors.Is(err, sqlstore.ErrPageToken):
		return api.Refuse("invalid", "%s", err)
	case errors.Is(err, sqlstore.ErrUnknownRound):
		return api.RefuseWithHint("unknown_round", "Check the id. A new round can take a few seconds to appear.", "%s", err)
	case api.DetailOf(err).GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED:
		return err
	}
	s.Logger.WarnContext(ctx, "cannot compute a report", "error", err)
	return api.Refuse("reports_unavailable", "the analytics service cannot read the report from its database; its log has the cause")
}
