package settingsync

import (
	"context"
	"testing"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/cluster/shardsettings"
	"github.com/edgereel/edgereel/internal/testkit/samplesettings"
	"github.com/edgereel/edgereel/wallet"
)

// newShard applies each operation at once.
type newShard struct{ state *wallet.Shard }

func (newShard) Leads() bool                   { return true }
func (n newShard) View(fn func(*wallet.Shard)) { fn(n.state) }

func (n newShard) Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error) {
	op, _, err := task.Prepare(ctx, n.View)
	if err == nil {
		_, err = n.state.Apply((&wallet.Entry{Version: max(n.state.Head().Version, 1), Ops: []wallet.Op{op}}).Encode())
	}
	return consensus.Answer{}, err
}

func TestAdopt_WaitsUntilAQuarantineCanBeCopied(t *testing.T) {
	commit := func(shard newShard, op wallet.Op) {
		if _, err := shard.Submit(t.Context(), consensus.Propose(wallet.ID{}, op)); err != nil {
			t.Fatal(err)
		}
	}
	source, added := newShard{samplesettings.Shard(t)}, newShard{wallet.New()}
	commit(source, &wallet.Catalogue{Game: "slots", Digest: wallet.Hash{7}, Enabled: true, Modes: []wallet.Mode{{Name: "base", CostX100: 100}}, MinStakeMinor: 1, MaxStakeMinor: 1})
	commit(source, &wallet.Quarantine{Meta: wallet.Meta{Actor: "a", Reason: "test"}, Digest: wallet.Hash{7}})
	want := shardsettings.Of(source.state)
	want.Version = 0 // as after an exchange between nodes
	commit(added, &wallet.Genesis{Cluster: "test", Shard: 2, Epoch: 1})
	for _, version := range []uint8{6, wallet.Version} {
		commit(added, &wallet.Activate{Version: version})
		if err := (Service{Node: "n"}).adopt(t.Context(), added, want); (err == nil) != (version > 6) {
			t.Errorf("at version %d: %v", version, err)
		}
	}
	if game, _ := added.state.BuildsOf("slots"); game.Halted || !game.LiveQuarantined {
		t.Errorf("the added shard has %+v", game)
	}
}
