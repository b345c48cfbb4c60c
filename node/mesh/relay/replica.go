package relay

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// NoReplicaError is returned by a handler that needs a replica that this node lacks, and has
// not done anything yet. A voter's gateway then relays the call.
type NoReplicaError struct {
	Shard uint32
}

func (e *NoReplicaError) Error() string { return e.Unwrap().Error() }

// Unwrap returns the error that the caller gets if the call is not relayed.
func (e *NoReplicaError) Unwrap() error {
	return api.Refuse("unknown_shard", "this node has no replica of shard %d", e.Shard)
}

// CallReplica is like Call, but asks the voters of head.Shard. It returns false if there
// is no such shard.
func (r *Relay) CallReplica(ctx context.Context, head *edgereelv1.Forwarded, request proto.Message, send func(any) error) (served bool, err error) {
	voters, exists := r.Holders(head.GetShard())
	if !exists {
		return false, nil
	}
	if r.Redirect != nil {
		if err := r.Redirect(head.GetShard()); err != nil {
			return true, err
		}
	}
	return true, r.callAny(ctx, voters, api.Refuse("unreachable", "this node reaches no voter of shard %d", head.GetShard()), head, request, send)
}
