package gateway

import (
	"context"
	"errors"
	"sync"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/mesh/relay"
)

// These limits keep relayed streams from using up the mesh calls that voters need for each other.
const (
	maxReplicaCalls           = 512
	maxReplicaCallsOfOperator = 256
)

// ReplicaRelay passes a voter's calls on to the voters of head.Shard. It returns false if
// there is no such shard, or if they run a release without relayed calls.
type ReplicaRelay func(ctx context.Context, head *edgereelv1.Forwarded, request proto.Message, send func(any) error) (bool, error)

// fromVoterKey marks the context of a call that must not be relayed again.
type fromVoterKey struct{}

// ServeForVoter serves a call that a voter has relayed because it has no replica of the shard.
func (g *Gateway) ServeForVoter(ctx context.Context, head *edgereelv1.Forwarded, request proto.Message, send func(any) error) error {
	if p := procedures[head.GetProcedure()]; p == nil || !p.Has(api.NeedsReplica) {
		return api.Refuse("not_here", "this node does not accept %s from another voter", head.GetProcedure())
	}
	return g.serveBehindEdge(context.WithValue(ctx, fromVoterKey{}, true), head, head.GetProcedure(), nil, &decodedStream{request: request, send: send})
}

// relayToReplica is the interceptor that lets any voter respond about any shard.
func (g *Gateway) relayToReplica(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		if g.cfg.ReplicaRelay == nil || !admitted(ctx).procedure.Has(api.NeedsReplica) || g.isEdge() {
			return next(ctx, spec, stream)
		}
		request := relay.NewRequest(spec.Procedure)
		if err := stream.Receive(request); err != nil {
			return err
		}
		err := next(ctx, spec, &decodedStream{request: request, send: stream.Send})
		missing, ok := errors.AsType[*relay.NoReplicaError](err)
		switch {
		case !ok:
			return err
		case ctx.Value(fromVoterKey{}) != nil:
			return api.Refuse("not_here", "node %s has no replica of shard %d", g.cfg.Node, missing.Shard)
		}
		return g.callReplica(ctx, missing, request, stream.Send)
	}
}

func (g *Gateway) callReplica(ctx context.Context, missing *relay.NoReplicaError, request proto.Message, send func(any) error) error {
	a := admitted(ctx)
	defer g.replicaCalls.add(a.caller.claims.Operator, -1)
	if !g.replicaCalls.add(a.caller.claims.Operator, 1) {
		return api.Refuse("overloaded", "this node is relaying too many calls; ask a voter of shard %d", missing.Shard)
	}
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watcher.Go(func() {
		select {
		case <-g.watches.ended: // a stream would delay the shutdown
			cancel()
		case <-ctx.Done():
		}
	})
	head := &edgereelv1.Forwarded{Procedure: a.procedure.Path, Credentials: a.caller.credentials, Shard: missing.Shard}
	if served, err := g.cfg.ReplicaRelay(ctx, head, request, send); served {
		return err
	}
	return missing.Unwrap()
}

// replicaCalls counts the calls that are being relayed to other voters.
type replicaCalls struct {
	mu         sync.Mutex
	all        int
	byOperator map[string]int
}

// add changes the counts, and reports whether they are within the limits.
func (c *replicaCalls) add(operator string, change int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byOperator == nil {
		c.byOperator = map[string]int{}
	}
	c.all += change
	if c.byOperator[operator] += change; c.byOperator[operator] == 0 {
		delete(c.byOperator, operator)
	}
	return c.all <= maxReplicaCalls && c.byOperator[operator] <= maxReplicaCallsOfOperator
}
