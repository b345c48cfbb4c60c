package settingsync

import (
	"context"
	"errors"
	"testing"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/cluster/shardsettings"
	"github.com/edgereel/edgereel/internal/testkit/samplesettings"
	"github.com/edgereel/edgereel/wallet"
)

// newLeader has won its election. Like a consensus.Group, it applies the operations of earlier
// terms before its first task, or refuses the task.
type newLeader struct {
	newShard

	earlier  wallet.Op
	notReady error
}

func (n *newLeader) Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error) {
	if n.notReady != nil {
		return consensus.Answer{}, n.notReady
	}
	if _, err := n.newShard.Submit(ctx, consensus.Propose(wallet.ID{}, n.earlier)); err != nil {
		return consensus.Answer{}, err
	}
	op, _, err := task.Prepare(ctx, n.View)
	if op != nil {
		return consensus.Answer{}, errors.New("a read proposed an operation")
	}
	return consensus.Answer{}, err
}

func TestRespond_ANewLeaderAppliesItsLogFirst(t *testing.T) {
	leader := &newLeader{
		newShard: newShard{samplesettings.Shard(t)},
		earlier:  &wallet.Operator{Operator: "latest", Jurisdiction: "MT"},
		notReady: errors.New("no quorum"),
	}
	service := Service{Node: "n"}
	if _, err := service.respondAsLeader(t.Context(), leader, request{}); !errors.Is(err, leader.notReady) {
		t.Errorf("a leader that is not ready responds with the error %v", err)
	}
	leader.notReady = nil
	ops, err := service.respondAsLeader(t.Context(), leader, request{})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := shardsettings.FromOps(ops); err != nil || got.Operators["latest"] == nil {
		t.Errorf("the response lacks the operator of the earlier term: %v", err)
	}
}
