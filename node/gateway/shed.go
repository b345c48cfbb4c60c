package gateway

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/gateway/traffic"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/router"
)

// callShard sends a call to a shard's leader, unless it has to be shed. A keyed call that is
// shed or rate limited still goes to the leader, but only for its stored result (PROTOCOL 9).
// A real retry is therefore served, and a false one gains nothing.
func (g *Gateway) callShard(ctx context.Context, shard router.Shard, call leader.Call, res proto.Message) error {
	a, gate, limit := admitted(ctx), g.gateOf(shard.ID), g.limits.settings.Load().CallsPerShard
	operator, procedure, refusal := call.Principal.GetOperator(), leader.ProcedureOf(call.Request), a.limited
	if refusal == nil {
		priority := leader.PriorityOf(call.Request)
		if call.UnlessDecided != "" {
			priority = consensus.PriorityLow
		}
		var ticket traffic.Ticket
		if ticket, refusal = gate.Enter(limit, operator, call.Principal.GetWallet(), priority); refusal == nil {
			defer gate.Leave(ticket)
			return g.cfg.Router.Call(ctx, shard, procedure, call, res)
		}
	}
	if a.procedure.Access != api.Keyed {
		return g.limitError(refusal)
	}
	if !gate.EnterLookup(limit, operator) {
		return g.limitError(&traffic.Refusal{Limit: traffic.CallsPerShard, RetryAfter: refusal.RetryAfter})
	}
	defer gate.LeaveLookup(operator)
	// Leaders of every version refuse with this code without a Raft entry.
	call.UnlessDecided = string(leader.CodeRateLimited)
	err := g.cfg.Router.Call(ctx, shard, procedure, call, res)
	if err == nil {
		return nil
	}
	if d := api.DetailOf(err); d.GetCode() == call.UnlessDecided && d.GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE {
		return g.limitError(refusal) // the leader knows neither the limit nor the delay
	}
	return err
}

// gateOf returns a shard's gate. Each shard has its own, so that the calls that wait for one
// without a leader do not hold up the others.
func (g *Gateway) gateOf(shard uint32) *traffic.Gate {
	gate, ok := g.limits.gates.Load(shard)
	if !ok {
		gate, _ = g.limits.gates.LoadOrStore(shard, traffic.NewGate(g.cfg.HostNow))
	}
	return gate.(*traffic.Gate)
}

// abandoned returns the error for a request whose caller gave up before it was started.
func abandoned() error {
	return api.CodeFor("deadline", edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE).Errorf("the request timed out before this node could start it")
}
