// Package gateway serves a node's public API. It verifies tokens, enforces limits and
// routes each call to the leader of its shard.
//
// A call reaches a shard only with a verified token that has the right owner and role,
// and every error states its effect. The gateway makes no decisions about money. If a
// limit could reject the retry of a committed request, the gateway passes it to the
// shard, which looks up the idempotency key first.
//
// # Concurrency
//
// A Gateway is safe for concurrent use.
package gateway

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/rs/cors"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/jackpots"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/node/telemetry/spans"
	"github.com/edgereel/edgereel/wallet"
)

// Router sends calls to the leaders of their shards.
type Router interface {
	// Call sends a call to the shard's leader and stores the response in res. An error
	// states whether the call may have been applied.
	Call(ctx context.Context, shard router.Shard, procedure string, call leader.Call, res proto.Message) error
	// Slots returns the map wallets are routed by.
	Slots() *router.SlotMap
}

// Replica is this node's replica of a shard. It serves reads that tolerate stale data.
type Replica interface {
	View(fn func(*wallet.Shard))
}

// Directory computes the keyed digest under which a player's wallet is looked up.
type Directory interface {
	Lookup(operator, player, currency string) [32]byte
}

// Metrics counts the errors returned to callers.
type Metrics interface {
	// Refused is called for every call that fails.
	Refused(code, effect string)
}

// Config configures a Gateway.
type Config struct {
	Node   string
	Router Router
	// FarthestRTT returns the round trip to the farthest connected voter. It may be nil.
	FarthestRTT func() time.Duration
	// Relay may be nil on a voter.
	Relay Relay
	// ReplicaRelay may be nil on a node that has a replica of every shard.
	ReplicaRelay ReplicaRelay
	// Directory is nil on a node without the player directory's key, which cannot open wallets.
	Directory Directory
	// Keys verifies and issues tokens.
	Keys Keys
	// Upgrade and Trust may be nil.
	Upgrade edgereelv1connect.UpgradeServiceHandler
	Trust   edgereelv1connect.TrustServiceHandler
	// Access manages the access policies of operators. It may be nil.
	Access edgereelv1connect.AccessServiceHandler
	// Staff and AuditLog may be nil.
	Staff    edgereelv1connect.StaffServiceHandler
	AuditLog AuditLog
	// Policy, if set, returns an operator's access policy. Signatures must name the cluster
	// of their bearer token, or else ClusterID.
	Policy    func(operator string) signing.Policy
	ClusterID string
	// Brands holds the profiles of operators. It may be nil.
	Brands *brands.Store
	// Pots serves jackpots. It may be nil.
	Pots *jackpots.Service
	// Games lists the games that this node offers.
	Games func() []Game
	// PinnedGame describes one version of a game. It is required if Brands is set.
	PinnedGame func(game, version string) Game
	// OnlyGame is like Games, but limited to one game. It may be nil.
	OnlyGame func(game string) []Game
	// Replica returns this node's replica of a shard, or nil.
	Replica func(shard uint32) Replica
	// History may be nil.
	History edgereelv1connect.HistoryServiceHandler
	// Retention may be nil.
	Retention Retention
	// Placement may be nil.
	Placement edgereelv1connect.PlacementServiceHandler
	// Feed may be nil.
	Feed edgereelv1connect.FeedServiceHandler
	// Backup may be nil.
	Backup edgereelv1connect.BackupServiceHandler
	// BackupExpiry is how long the backup keeps state that has been deleted, or 0 without a backup.
	BackupExpiry time.Duration
	// Reports and Webhooks may be nil.
	Reports  edgereelv1connect.ReportServiceHandler
	Webhooks edgereelv1connect.WebhookServiceHandler
	// Audit and Cluster handle the calls about this node itself.
	Audit   edgereelv1connect.AuditServiceHandler
	Cluster edgereelv1connect.ClusterServiceHandler
	// Studio handles module uploads and releases. If nil, the service is not
	// registered.
	Studio edgereelv1connect.StudioServiceHandler
	// Telemetry serves the console. OpenModule reads a module that players may
	// download. Both may be nil.
	Telemetry  edgereelv1connect.TelemetryServiceHandler
	OpenModule func(digest string) ([]byte, error)
	// Rules returns the rules of a module's release as JSON, or "" if it has none.
	Rules func(digest, language string) (string, error)
	// ProveRound returns a player's proof of a round, from a replica that has reached minSeq.
	// game is the only game that the player's token allows, or "". ProveRound may be nil.
	ProveRound func(ctx context.Context, round wallet.Ref, game string, minSeq uint64) (string, error)
	// ShowRound returns a page of a round for its link, from a replica that has reached minSeq. It may be nil.
	ShowRound func(ctx context.Context, round wallet.Ref, cursor string, minSeq uint64) (*edgereelv1.GetLinkedRoundResponse, error)
	// PageURL returns the page that plays a module. If it is nil, games cannot be launched.
	PageURL func(operator, game, moduleDigest string) string
	// Revision returns the live revision of a module's release, or "". It may be nil.
	Revision func(game, moduleDigest string) string
	// CheckFloor, if set, returns an error while this node runs among voters that are too old for its calls.
	CheckFloor func() error
	// AllowedOrigins lists the origins of the web pages that may call the API.
	AllowedOrigins []string
	RatePerSecond  float64
	Burst          int
	// Now dates and expires tokens. HostNow measures rates and waiting times, and defaults to Now.
	Now, HostNow func() time.Time
	Rand         io.Reader
	Metrics      Metrics
	Logger       *slog.Logger
	// Traffic holds further limits. Limited, if set, is called with the name of the limit
	// that has refused a call or a connection.
	Traffic config.Traffic
	Limited func(limit string)
	// Called, if set, is called for every call that has ended, whatever its result.
	Called func()
}

// Gateway serves players and operators.
type Gateway struct {
	cfg     Config
	limits  limits
	watches *watches
	tokens  tokenCache
	// demoCalls and demoWatches count the calls of demos that are in progress.
	demoCalls, demoWatches atomic.Int64
	replicaCalls           replicaCalls
	playerProofs           atomic.Int64
	// gameDetails maps module digests to the *edgereelv1.Game that a voter has listed.
	gameDetails sync.Map
	// origins is nil if no cross-origin calls are allowed.
	origins atomic.Pointer[cors.Cors]
	// server dispatches all procedures through the interceptors, for both HTTP and
	// play streams. handler is its HTTP entry point.
	server  *connect.Server
	handler http.Handler
}

// New makes a gateway.
func New(cfg Config) *Gateway {
	g := &Gateway{cfg: cfg, watches: newWatches()}
	g.startLimits()
	g.server = g.serve()
	g.SetOrigins(cfg.AllowedOrigins)
	g.handler = g.withClientAddress(g.crossOrigin(g.authenticate(api.Handler(g.server, keepSignedBodies()))))
	return g
}

// Handler serves the public services over HTTP.
func (g *Gateway) Handler() http.Handler { return g.handler }

// serve registers the public services.
func (g *Gateway) serve() *connect.Server {
	server := connect.NewServer(g.count, api.Effects(), g.recoverPanic, g.authorize(), g.refuseBelowFloor, g.endRevoked, g.relayToVoter, g.relayToReplica, g.noteCalls)
	edgereelv1connect.RegisterPlayerServiceHandler(server, &players{g})
	edgereelv1connect.RegisterOperatorServiceHandler(server, &operators{g})
	edgereelv1connect.RegisterProtectionServiceHandler(server, protection{g})
	edgereelv1connect.RegisterPromotionServiceHandler(server, promotions{g})
	edgereelv1connect.RegisterOutboxServiceHandler(server, outboxes{g})
	edgereelv1connect.RegisterAuditServiceHandler(server, g.cfg.Audit)
	edgereelv1connect.RegisterClusterServiceHandler(server, g.cfg.Cluster)
	edgereelv1connect.RegisterLaunchServiceHandler(server, launches{g})
	edgereelv1connect.RegisterRoundLinkServiceHandler(server, launches{g})
	edgereelv1connect.RegisterLobbyServiceHandler(server, &lobby{g})
	edgereelv1connect.RegisterTrafficServiceHandler(server, trafficBlocks{g})
	edgereelv1connect.RegisterProfilingServiceHandler(server, Service{})
	if g.cfg.Telemetry != nil {
		edgereelv1connect.RegisterTelemetryServiceHandler(server, g.cfg.Telemetry)
	}
	if g.cfg.History != nil {
		edgereelv1connect.RegisterHistoryServiceHandler(server, g.cfg.History)
	}
	if g.cfg.Placement != nil {
		edgereelv1connect.RegisterPlacementServiceHandler(server, g.cfg.Placement)
	}
	if g.cfg.Feed != nil {
		edgereelv1connect.RegisterFeedServiceHandler(server, g.cfg.Feed)
	}
	if g.cfg.Backup != nil {
		edgereelv1connect.RegisterBackupServiceHandler(server, g.cfg.Backup)
	}
	if g.cfg.Trust != nil {
		edgereelv1connect.RegisterTrustServiceHandler(server, g.cfg.Trust)
	}
	if g.cfg.Brands != nil {
		edgereelv1connect.RegisterBrandServiceHandler(server, brandService{g})
	}
	if g.cfg.Access != nil {
		edgereelv1connect.RegisterAccessServiceHandler(server, g.cfg.Access)
	}
	if g.cfg.Staff != nil {
		edgereelv1connect.RegisterStaffServiceHandler(server, g.cfg.Staff)
	}
	if g.cfg.Reports != nil {
		edgereelv1connect.RegisterReportServiceHandler(server, g.cfg.Reports)
	}
	if g.cfg.Webhooks != nil {
		edgereelv1connect.RegisterWebhookServiceHandler(server, g.cfg.Webhooks)
	}
	if g.cfg.Upgrade != nil {
		edgereelv1connect.RegisterUpgradeServiceHandler(server, g.cfg.Upgrade)
	}
	if g.cfg.Studio != nil {
		edgereelv1connect.RegisterStudioServiceHandler(server, g.cfg.Studio)
	}
	return server
}

// count records every call in the metrics and in its span.
func (g *Gateway) count(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		err := next(ctx, spec, stream)
		if isBehindEdge(ctx) { // the edge records its own calls
			return err
		}
		spans.SetProcedure(ctx, spec.Procedure)
		if g.cfg.Called != nil {
			g.cfg.Called()
		}
		hungUp := spec.StreamType != connect.StreamTypeUnary && errors.Is(ctx.Err(), context.Canceled) // as every follower of a feed does
		if err != nil && !hungUp {
			spans.SetError(ctx, err)
			d := api.DetailOf(err)
			g.cfg.Metrics.Refused(d.GetCode(), api.EffectWord(d.GetEffect()))
		}
		return err
	}
}

// recoverPanic converts a handler's panic to an error with an unknown effect.
func (g *Gateway) recoverPanic(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) (err error) {
		defer func() {
			if cause := recover(); cause != nil {
				g.cfg.Logger.ErrorContext(ctx, "a call panicked", "procedure", spec.Procedure, "cause", cause, "stack", string(debug.Stack()))
				err = fmt.Errorf("panic: %v", cause)
			}
		}()
		return next(ctx, spec, stream)
	}
}

// absent returns the error for a call that needs a cryptographic key that this node
// lacks. Another node may be able to serve the call.
func absent(what string) error {
	return api.Refuse("not_here", "this node holds no key to %s", what)
}

// walletRequest is a request about one wallet.
type walletRequest interface {
	proto.Message
	GetWallet() string
}

// route sends a call about a wallet to the leader of the wallet's shard.
func (g *Gateway) route(ctx context.Context, req walletRequest, res proto.Message) error {
	id, err := wallet.ParseID(req.GetWallet())
	if err != nil {
		return invalid("%s", err)
	}
	shard := g.cfg.Router.Slots().Of(id.Slot())
	spans.SetShard(ctx, shard.ID)
	return g.routeTo(ctx, shard, req, res)
}

func (g *Gateway) routeTo(ctx context.Context, shard router.Shard, req, res proto.Message) (err error) {
	a := admitted(ctx)
	if a.expired != nil {
		defer func() {
			if err = a.expired.conceal(res, err, g.clockAt); a.limited != nil && errors.Is(err, a.expired.refusal) {
				err = g.limitError(a.limited) // as for an idempotency key that was never used
			}
		}()
	}
	call := leader.Call{Principal: a.principal, Request: req, UnlessDecided: a.unlessDecided}
	if local := a.caller.shard; local != nil {
		// The edge's limit outranks an expiry, because its refusal needs no Raft entry (PROTOCOL 9).
		if a.caller.edgeRestriction == string(leader.CodeRateLimited) {
			call.UnlessDecided = a.caller.edgeRestriction
		}
		response, err := local.Serve(ctx, call)
		if err == nil {
			proto.Merge(res, response)
		}
		return err
	}
	if g.isEdge() {
		call.Credentials = a.caller.credentials
	}
	if a.demo {
		return g.callDemo(ctx, shard, call, res)
	}
	return g.callShard(ctx, shard, call, res)
}
