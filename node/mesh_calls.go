package node

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/backup/fence"
	"github.com/edgereel/edgereel/node/cluster/healthpoll"
	"github.com/edgereel/edgereel/node/cluster/members"
	"github.com/edgereel/edgereel/node/cluster/rebalance"
	"github.com/edgereel/edgereel/node/cluster/regionmap"
	"github.com/edgereel/edgereel/node/cluster/settingsync"
	"github.com/edgereel/edgereel/node/history"
	"github.com/edgereel/edgereel/node/history/retention"
	"github.com/edgereel/edgereel/node/jackpots"
	"github.com/edgereel/edgereel/node/mesh/relay"
	"github.com/edgereel/edgereel/node/peers"
	"github.com/edgereel/edgereel/node/peers/reach"
	"github.com/edgereel/edgereel/node/recovery/repair"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/catalog"
	"github.com/edgereel/edgereel/node/releases/checks"
	"github.com/edgereel/edgereel/node/router"
	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/node/trust"
	"github.com/edgereel/edgereel/node/trust/access"
	"github.com/edgereel/edgereel/node/trust/digests"
	"github.com/edgereel/edgereel/transport"
)

// meshCall is a call from the node named peer.
type meshCall struct {
	ctx  context.Context
	peer string
	body []byte
}

// meshMethods lists the handlers of mesh calls. Each method also needs a row in the table
// of package access.
var meshMethods = map[string]func(*Node, meshCall) ([]byte, error){
	router.Method:          (*Node).serveForwarded,
	relay.Method:           (*Node).serveRelayed,
	peers.MethodTestify:    (*Node).serveTestify,
	tree.Method:            (*Node).serveRoots,
	keyfiles.Method:        (*Node).serveKeyFile,
	retention.Method:       (*Node).serveRetention,
	fence.Method:           (*Node).serveLineage,
	fence.MethodEnd:        (*Node).serveBackupEnd,
	relay.MethodMessage:    func(n *Node, c meshCall) ([]byte, error) { return n.relay.ServeMessage(c.body) },
	peers.MethodClock:      func(n *Node, _ meshCall) ([]byte, error) { return n.peers.ServeClock() },
	healthpoll.Method:      func(n *Node, _ meshCall) ([]byte, error) { return n.health.Serve() },
	reach.Method:           func(n *Node, c meshCall) ([]byte, error) { return n.callBack(c.ctx, c.peer) },
	trust.Method:           func(n *Node, c meshCall) ([]byte, error) { return n.trust.Serve(c.ctx, c.peer, c.body) },
	members.MethodOperate:  func(n *Node, c meshCall) ([]byte, error) { return n.cluster.ServeOperate(c.ctx, c.body) },
	repair.MethodCompare:   func(n *Node, c meshCall) ([]byte, error) { return repair.ServeCompare(n.replicas, c.body) },
	members.MethodMember:   func(n *Node, c meshCall) ([]byte, error) { return n.roster.ServeMember(c.peer, c.body) },
	peers.MethodTiming:     func(n *Node, c meshCall) ([]byte, error) { return n.timing.Serve(c.peer, c.body) },
	registry.MethodCommand: func(n *Node, c meshCall) ([]byte, error) { return n.registry.ServeCommand(c.ctx, c.body) },
	registry.MethodState:   func(n *Node, c meshCall) ([]byte, error) { return n.registry.ServeState(c.ctx, c.body) },
	catalog.MethodTallies:  func(n *Node, c meshCall) ([]byte, error) { return n.tallies.Serve(c.body) },
	catalog.MethodStops:    func(n *Node, c meshCall) ([]byte, error) { return n.tallies.ServeStops(c.body) },
	jackpots.MethodReports: func(n *Node, c meshCall) ([]byte, error) { return n.pots.ServeEncodedReports(c.body) },
	jackpots.MethodPots: func(n *Node, c meshCall) ([]byte, error) {
		return n.pots.ServeCounted(c.ctx, c.body, n.policy.Trusts(c.peer))
	},
	checks.Method:       func(n *Node, c meshCall) ([]byte, error) { return n.checks.Load().Serve(c.body) },
	rebalance.Method:    func(n *Node, c meshCall) ([]byte, error) { return n.rebalance.Serve(c.ctx, c.body) },
	history.Method:      func(n *Node, c meshCall) ([]byte, error) { return n.history.Serve(c.ctx, c.body) },
	digests.Method:      func(n *Node, c meshCall) ([]byte, error) { return nil, n.digestLog.Serve(c.ctx, c.peer, c.body) },
	regionmap.Method:    func(n *Node, _ meshCall) ([]byte, error) { return []byte(n.cfg.Self().Browser), nil },
	peers.MethodSegment: func(n *Node, c meshCall) ([]byte, error) { return peers.ServeSegment(n.replicas, c.body) },
	peers.MethodSegmentIndex: func(n *Node, c meshCall) ([]byte, error) {
		return peers.ServeSegmentIndex(n.replicas, c.body)
	},
	settingsync.Method: func(n *Node, c meshCall) ([]byte, error) {
		return n.shardSettings().Serve(c.ctx, c.body)
	},
	peers.MethodHello: func(n *Node, c meshCall) ([]byte, error) {
		return peers.ServeHello(n.replicas, n.registryLog, c.peer, c.body)
	},
	peers.MethodHas: func(n *Node, c meshCall) ([]byte, error) {
		return peers.ServeHas(n.releases, n.keys.View().Ring, n.blobs, c.body)
	},
}

// servePeer dispatches a mesh call from another node.
func (n *Node) servePeer(ctx context.Context, peer transport.Identity, method string, body []byte) (_ []byte, err error) {
	defer func() {
		// Recover from panics. Otherwise one bad request would crash this node, and
		// then every node on which the sender retries it.
		if cause := recover(); cause != nil {
			n.log.ErrorContext(ctx, "a mesh call panicked", "peer", peer.Node, "method", method, "cause", cause, "stack", string(debug.Stack()))
			err = errors.New("the call panicked")
		}
	}()
	handle := meshMethods[method]
	if handle == nil || peer.Role != transport.RoleNode {
		return nil, &transport.CodeError{Code: transport.CodeNoHandler, Err: fmt.Errorf("no method %q for role %s", method, peer.Role)}
	}
	if err := n.policy.Allow(peer, method); err != nil {
		return nil, err
	}
	return handle(n, meshCall{ctx, peer.Node, body})
}

func (n *Node) serveForwarded(c meshCall) ([]byte, error) {
	if n.policy.Trusts(c.peer) {
		return n.router.ServeForwarded(c.ctx, c.body)
	}
	return n.router.ServeThrough(c.ctx, c.body, func(ctx context.Context, head *edgereelv1.Forwarded, req proto.Message, shard router.Local) (proto.Message, error) {
		if !n.gatewayStarted.Load() {
			return nil, api.Refuse("unavailable", "node %s is starting", n.cfg.Node)
		}
		return n.gateway.ServeForwarded(ctx, head, req, shard)
	})
}

func (n *Node) serveRelayed(c meshCall) ([]byte, error) {
	return n.relay.Serve(c.ctx, c.peer, c.body, func(ctx context.Context, head *edgereelv1.Forwarded, req proto.Message, send func(any) error) error {
		if !n.gatewayStarted.Load() || n.relay.IsEdge() {
			return api.Refuse("unavailable", "node %s is starting or does not vote", n.cfg.Node)
		}
		if head.GetShard() != 0 && n.policy.Trusts(c.peer) {
			return n.gateway.ServeForVoter(ctx, head, req, send)
		}
		return n.gateway.ServeRelayed(ctx, head, req, send)
	})
}

// serveTestify lets an edge ask who leads, but not raise a suspicion about the leader.
func (n *Node) serveTestify(c meshCall) ([]byte, error) {
	if _, question, _ := n.replicas.Route(c.body); !consensus.IsLeaderCheck(question) && !n.policy.Trusts(c.peer) {
		return nil, access.Forbidden(c.peer, peers.MethodTestify)
	}
	return peers.ServeTestify(c.ctx, n.replicas, c.body)
}

// isRaftMember reports whether the configuration of a local replica lists a node.
func (n *Node) isRaftMember(node string) bool {
	groups := n.groups.Load()
	if groups == nil { // the replicas are still being opened
		return false
	}
	return n.registryLog != nil && n.registryLog.Members().Lists(node) ||
		slices.ContainsFunc(*groups, func(g *consensus.Group) bool { return g.Members().Lists(node) })
}

// transferMethods are the mesh calls that carry files or pages of history.
var transferMethods = []string{peers.MethodSegment, peers.MethodSegmentIndex, keyfiles.Method, tree.Method, checks.Method, relay.MethodMessage}
