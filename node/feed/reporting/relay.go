// Package reporting serves ReportService on a node. It passes calls that the gateway has
// admitted to the analytics service, and adds what only a node has: the declared returns of
// games, and their output from the journal.
package reporting

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"golang.org/x/time/rate"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/reportscope"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
)

// These limit what a slow or faulty analytics service can cost a voter.
const (
	callTimeout      = 10 * time.Second
	maxConnections   = 64
	maxTenantCalls   = 4
	maxResponseBytes = 16 << 20
)

// Relay implements ReportService. It is safe for concurrent use after Open.
type Relay struct {
	Registry func() *registry.State
	Blobs    *blobs.Store
	Replica  func(shard uint32) *replica.Replica
	// Replicas returns all replicas that serve on this node.
	Replicas func() []*replica.Replica
	// Pots returns false if the registry's leader has not confirmed them.
	Pots func(context.Context) (registry.Pots, bool)
	Log  *slog.Logger
	// Dialer replaces the network, and Uses records the calls to the service. Both are optional.
	Dialer interface {
		DialContext(ctx context.Context, network, address string) (net.Conn, error)
	}
	Uses func(what string) (done func(error))

	cfg config.Analytics
	// cleartext is set if the URL would expose the secret.
	cleartext  bool
	transport  *http.Transport
	service    edgereelv1connect.ReportServiceClient
	logFailure rate.Sometimes
	tenants    reportscope.Limiter
	// distributions maps a release's report and module digests to its distributions by mode.
	distributions sync.Map
}

// Open needs neither the service nor its secret, so that reports cannot keep a voter from starting.
func (r *Relay) Open(cfg config.Analytics) {
	r.cfg, r.logFailure.Interval = cfg, 10*time.Second
	r.transport = &http.Transport{MaxConnsPerHost: maxConnections, IdleConnTimeout: 20 * time.Second, TLSHandshakeTimeout: callTimeout}
	if r.Dialer != nil {
		r.transport.DialContext = r.Dialer.DialContext
	}
	if r.Uses == nil {
		r.Uses = func(string) func(error) { return func(error) {} }
	}
	if err := cfg.CheckEncrypted(); err != nil {
		r.cleartext = true
		r.Log.Error("this node serves no reports", "error", err)
		r.Uses("cleartext")(err)
	}
	// With HTTP/2, maxConnections would not limit the calls, and they would all share a dead
	// connection, because a timeout does not close it.
	r.transport.Protocols = new(http.Protocols)
	r.transport.Protocols.SetHTTP1(true)
	client := &http.Client{Transport: r.transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	r.service = edgereelv1connect.NewReportServiceClient(connect.NewClient(
		connecthttp.NewTransport(client, cfg.URL, connecthttp.WithReadMaxBytes(maxResponseBytes))))
}

// Close closes the connections to the service.
func (r *Relay) Close() error {
	r.transport.CloseIdleConnections()
	return nil
}

// scopeOf returns what a token may see. The admin role alone shows nothing.
func (r *Relay) scopeOf(claims token.Claims) (scope reportscope.Scope) {
	switch {
	case claims.AuditsCluster():
		scope.All = true
	case claims.Tenant() == token.TenantBrand, claims.HasRole(token.RoleOperator):
		scope.Operator = claims.Operator
	case claims.HasRole(token.RoleStudio):
		for _, game := range r.Registry().Games() {
			if game.Studio == claims.Operator {
				scope.Games = append(scope.Games, game.ID)
			}
		}
	}
	return scope
}

// checkGame keeps a misspelled game from getting a final report without activity. Every shard
// lists all games that were ever released, so a node without a replica checks only a studio's.
func (r *Relay) checkGame(scope reportscope.Scope, game string) error {
	if game == "" {
		return nil
	}
	known := slices.Contains(scope.Games, game)
	if !scope.IsStudio() {
		replicas := r.Replicas()
		known = len(replicas) == 0 || slices.ContainsFunc(replicas, func(local *replica.Replica) (found bool) {
			local.Group.View(func(s *wallet.Shard) { _, found = s.BuildsOf(game) })
			return found
		})
	}
	if !known {
		return api.RefuseWithHint("unknown_game", "Check the id. A report by game lists the games that were played.", "the reports have no game %.64q", game)
	}
	return nil
}

// checkCurrency does the same for a currency. A brand does not learn what other brands have added.
func (r *Relay) checkCurrency(scope reportscope.Scope, code string) error {
	if _, builtIn := wallet.LookUpCurrency(code); builtIn || code == "" {
		return nil
	}
	hasAdded := func(o *wallet.Operator) bool {
		_, ok := o.OwnCurrency(code)
		return ok && (scope.Operator == "" || scope.Operator == o.Operator)
	}
	// The registry can be older than the shards after a restore.
	inShard := func(local *replica.Replica) (found bool) {
		local.Group.View(func(s *wallet.Shard) {
			found = slices.ContainsFunc(s.OperatorProfiles(), func(o wallet.Operator) bool { return hasAdded(&o) })
		})
		return found
	}
	if slices.ContainsFunc(r.Registry().Operators(), hasAdded) || slices.ContainsFunc(r.Replicas(), inShard) {
		return nil
	}
	return api.RefuseWithHint("unknown_currency", "Check the code. A report without a currency lists those that were used.", "the reports have no currency %.16q", code)
}

type filteredRequest interface {
	GetFilter() *edgereelv1.ReportFilter
}

func relay[Request, Response any](ctx context.Context, r *Relay, call func(context.Context, *Request) (*Response, error), req *Request) (*Response, error) {
	if r.cfg.URL == "" {
		return nil, api.Refuse("reports_not_configured", "this node knows no analytics service")
	}
	if r.cleartext {
		return nil, api.RefuseWithHint("reports_not_configured",
			"An administrator should set tls in analytics.yaml, and an https URL as analytics.url on every voter.",
			"this node does not send the report secret to another host over plain HTTP")
	}
	secret, err := stall.OnFile(ctx, r.cfg.SecretFile, func() (string, error) { return reportscope.ReadSecret(r.cfg.SecretFile) })
	if err != nil {
		r.logFailure.Do(func() { r.Log.WarnContext(ctx, "this node serves no reports", "error", err) })
		return nil, api.RefuseWithHint("not_here", "Try another node. An administrator should copy the report secret to every voter.",
			"this node cannot use its analytics.secret_file; its log has the cause")
	}
	scope := r.scopeOf(gateway.ClaimsOf(ctx))
	if filtered, ok := any(req).(filteredRequest); ok {
		f := filtered.GetFilter()
		if err := cmp.Or(r.checkGame(scope, f.GetGame()), r.checkCurrency(scope, strings.ToUpper(f.GetCurrency()))); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	release, err := r.tenants.Acquire(ctx, scope, maxTenantCalls)
	if err != nil {
		return nil, err
	}
	defer release()
	ctx, info := connect.NewClientContext(ctx)
	scope.AddTo(info.RequestHeader(), secret)
	var outage error
	done := r.Uses("analytics")
	defer func() { done(outage) }()
	res, err := call(ctx, req)
	switch {
	case err == nil:
		return res, nil
	case api.DetailOf(err).GetEffect() != edgereelv1.Effect_EFFECT_UNKNOWN:
		return nil, api.FromForwarded(api.ToForwarded(err, ""))
	case !errors.Is(ctx.Err(), context.Canceled):
		outage = err
	}
	r.logFailure.Do(func() { r.Log.WarnContext(ctx, "the analytics service did not return a report", "error", err) })
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil, api.Refuse("reports_unavailable", "the analytics service did not respond in time")
	}
	return nil, api.Refuse("reports_unavailable", "the node cannot reach the analytics service; the node's log has the cause")
}

// GetRevenue implements ReportService.
func (r *Relay) GetRevenue(ctx context.Context, req *edgereelv1.GetRevenueRequest) (*edgereelv1.GetRevenueResponse, error) {
	return relay(ctx, r, r.service.GetRevenue, req)
}

// GetLiability implements ReportService.
func (r *Relay) GetLiability(ctx context.Context, req *edgereelv1.GetLiabilityRequest) (*edgereelv1.GetLiabilityResponse, error) {
	return relay(ctx, r, r.service.GetLiability, req)
}

// ListLargeWins implements ReportService.
func (r *Relay) ListLargeWins(ctx context.Context, req *edgereelv1.ListLargeWinsRequest) (*edgereelv1.ListLargeWinsResponse, error) {
	return relay(ctx, r, r.service.ListLargeWins, req)
}

// GetReconciliation implements ReportService.
func (r *Relay) GetReconciliation(ctx context.Context, req *edgereelv1.GetReconciliationRequest) (*edgereelv1.GetReconciliationResponse, error) {
	return relay(ctx, r, r.service.GetReconciliation, req)
}

// ListTransactions implements ReportService.
func (r *Relay) ListTransactions(ctx context.Context, req *edgereelv1.ListTransactionsRequest) (*edgereelv1.ListTransactionsResponse, error) {
	return relay(ctx, r, r.service.ListTransactions, req)
}

// ListRounds implements ReportService.
func (r *Relay) ListRounds(ctx context.Context, req *edgereelv1.ListRoundsRequest) (*edgereelv1.ListRoundsResponse, error) {
	return relay(ctx, r, r.service.ListRounds, req)
}
