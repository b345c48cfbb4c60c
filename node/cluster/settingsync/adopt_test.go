package settingsync

import (
	"context"
	"reflect"
	"testing"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/testkit/samplesettings"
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

func TestSupply_CopiesAQuarantine(t *testing.T) {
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
	commit(added, &wallet.Activate{Version: wallet.MinVersion})
	if err := Supply(t.Context(), added, want, (Service{Node: "n"}).copied()); err != nil {
		t.Fatal(err)
	}
	if game, _ := added.state.BuildsOf("slots"); game.Halted || !game.LiveQuarantined {
		t.Errorf("the added shard has %+v", game)
	}
}

func TestSelection_ThePartsGiveAShardEverySetting(t *testing.T) {
	source := samplesettings.Shard(t)
	for _, sample := range samplesettings.All() {
		for _, step := range sample.Steps {
			if _, err := (newShard{source}).Submit(t.Context(), consensus.Propose(wallet.ID{}, source.WithNewKeys(step(source)))); err != nil {
				t.Fatal(err)
			}
		}
	}
	exchanged := func(some selection) shardsettings.Settings {
		ops, err := some.of(source).Ops(wallet.Meta{Actor: "n", Reason: "test"})
		if err != nil {
			t.Fatal(err)
		}
		got, err := shardsettings.FromOps(ops)
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	inherited := func(parts uint32) shardsettings.Settings {
		added := newShard{samplesettings.Shard(t)}
		for part := range max(parts, 1) {
			if err := Supply(t.Context(), added, exchanged(selection{Part: part, Parts: parts}), (Service{Node: "n"}).copied()); err != nil {
				t.Fatal(err)
			}
		}
		return shardsettings.Of(added.state)
	}
	want := inherited(0)
	if all := shardsettings.Of(source); len(want.Games) != len(all.Games) || len(want.Operators) != len(all.Operators) || len(want.Quarantined) == 0 {
		t.Fatalf("without a selection, the shard gets only %+v", want)
	}
	for _, parts := range []uint32{1, 2, 7} {
		if got := inherited(parts); !reflect.DeepEqual(got, want) {
			t.Errorf("%d parts give\n%+v, want\n%+v", parts, got, want)
		}
	}
	for name, profile := range want.Operators {
		one, brief := exchanged(selection{Operator: name}), exchanged(selection{Brief: true})
		if len(one.Operators) != 1 || !reflect.DeepEqual(one.Operators[name], profile) || len(one.Games)+len(brief.Games) > 0 {
			t.Errorf("the selection of %s has %+v", name, one)
		}
		if got := brief.Operators[name]; got.Revision() != profile.Revision() || !reflect.DeepEqual(got.Currencies(), profile.Currencies()) || brief.RequiresTokens != want.RequiresTokens {
			t.Errorf("the brief form of %s is %+v", name, got)
		}
		if got := brief.Operators[name].Seamless(); got != profile.Seamless() {
			t.Errorf("in its brief form, %s is seamless: %t", name, got)
		}
	}
}
