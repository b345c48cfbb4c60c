package node

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"go.opentelemetry.io/contrib/instrumentation/net/http/otelhttp"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/openapi"
	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/node/backup/fence"
	"github.com/edgereel/edgereel/node/backup/shipper"
	"github.com/edgereel/edgereel/node/cluster/members"
	"github.com/edgereel/edgereel/node/cluster/regionmap"
	"github.com/edgereel/edgereel/node/feed/reporting"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/telemetry/spans"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
)

func (n *Node) startPublic() error {
	pruner := n.startRetention()
	n.startTrees(pruner)
	auditor := &audit.Service{
		Node: n.cfg.Node, Modules: n.releases, Seeds: n.keys, Operator: gateway.AuditedOperator, Shards: n.auditedShards, Now: n.clock.NowOrZero,
		WithholdSeeds: n.fence.IsSidelined, HidesDraws: n.secrecy.Hides, ShardOf: n.shardOf, Tree: n.tree, Keys: n.trust, Jackpots: n.pots.Accounts,
	}
	n.cluster.Load = n.monitor.Load
	studio, err := n.newStudioService()
	if err != nil {
		return fmt.Errorf("serve studios: %w", err)
	}
	cfg := gateway.Config{
		Studio: studio, Telemetry: n.tel, OpenModule: n.games.OpenModule, Rules: n.games.Rules(n.opts.Games).In,
		Node: n.cfg.Node, Router: n.router, Relay: n.relay, Keys: n.keys, Trust: n.trust, Upgrade: members.UpgradeService{Versions: n.hold, Roster: n.roster, Log: n.log},
		Games: n.games.List, Replica: n.readableReplica, Audit: auditor, ProveRound: auditor.ProveToPlayer, ShowRound: auditor.ShowRound, Cluster: n.cluster,
		RatePerSecond: n.cfg.Limits.RatePerSecond, Burst: n.cfg.Limits.Burst, Now: n.clock.Now, HostNow: n.now, Rand: n.opts.Rand,
		PinnedGame: n.games.Pinned, OnlyGame: n.games.Only, Revision: n.games.Revision, Access: n.trust, Policy: n.keys.Policy, ClusterID: n.cfg.Cluster,
		CheckFloor: n.floor.Check, FarthestRTT: n.farthestRTT, Metrics: n.tel.Metrics, Logger: n.log,
		Traffic: n.trafficLimits(n.cfg.Traffic), Limited: n.tel.Metrics.Limited, Pots: n.pots,
	}
	if n.keys.View().Directory != nil {
		cfg.Directory = n.keys
	}
	if n.cfg.Browser.GamesURL != "" {
		cfg.PageURL = n.newGameSite(regionmap.Of(&n.cfg)).PageURL
	}
	n.relay.Holders, n.relay.Redirect, cfg.ReplicaRelay = n.holders, n.router.Redirect, n.relay.CallReplica
	cfg.Backup = fence.Service{BackupServiceHandler: n.backup, Fence: n.fence}
	if n.cfg.Backup.Enabled() {
		cfg.BackupExpiry = shipper.Expiry(n.cfg.Backup.Retention())
	}
	cfg.History, cfg.Retention, cfg.Placement = historyService{n.history, pruner}, pruner, n.rebalance
	feed := n.newFeed()
	cfg.Feed = feed
	defer n.onClose("change feed", func() error { feed.Drain(); return nil }) // so that it closes before the servers
	if n.keys.Issuer() == nil {
		n.log.Info("this node can verify tokens but cannot issue them")
	}
	reports := &reporting.Relay{Registry: n.games.Registry.State, Pots: n.pots.Confirmed, Blobs: n.games.Blobs, Replica: n.servingReplica, Replicas: n.servingReplicas, Log: n.log}
	reports.Dialer, reports.Uses = n.opts.Sockets.Dialer, n.tel.Metrics.Uses
	reports.Open(n.cfg.Analytics)
	n.onClose("reports", reports.Close)
	cfg.Reports, cfg.Webhooks = reports, reports.Webhooks()
	cfg.Called = n.tel.Metrics.Called
	cfg.Brands = n.startBrands()
	n.startStaff(&cfg)
	g := gateway.New(cfg)
	n.gateway = g
	n.origins.configure(g, &n.cfg)
	n.gatewayStarted.Store(true)
	handler := otelhttp.NewHandler(g.Handler(), spans.Gateway, otelhttp.WithTracerProvider(n.tel.TracerProvider),
		otelhttp.WithPropagators(n.tel.Propagator), otelhttp.WithSpanNameFormatter(func(_ string, r *http.Request) string { return spans.Name(r.URL.Path) }),
		otelhttp.WithMeterProvider(noop.NewMeterProvider()))
	public, err := transport.ServePublic(transport.PublicConfig{
		Endpoint: n.endpoints.public, Listener: n.opts.Sockets.PublicTCP, Handler: n.trust.ReadmitEdges(openapi.Handler("/", handler)), MaxBodyBytes: n.cfg.Limits.MaxBodyBytes, Logger: n.log,
		Connections: g.HTTPConnections(),
	})
	if err != nil {
		return err
	}
	n.onClose("public address", func() error { return shutDown(public) })
	return n.startStreams(g, handler)
}

// startStreams serves play streams on the public port and to browsers.
func (n *Node) startStreams(g *gateway.Gateway, calls http.Handler) error {
	var err error
	n.streams, err = play.NewServer(play.ServerConfig{
		Endpoint: n.endpoints.public, Handler: g.Streams(n.tel.Tracer), Connections: g.StreamConnections(), Logger: n.log,
		MaxRequestBytes: int(min(int64(api.MaxRequestBytes), n.cfg.Limits.MaxBodyBytes)),
	})
	if err != nil {
		return err
	}
	err = n.startBrowsers(g, calls) // start it first so that it closes after the streams, which need it to send their goaway
	n.onClose("play streams", func() error {
		n.streams.Drain()
		g.EndWatches() // otherwise shutdown would wait for WatchWallet long polls until its timeout
		ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
		defer cancel()
		if err := n.streams.Shutdown(ctx); err != nil && !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		return nil
	})
	return err
}
