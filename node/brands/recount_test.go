package brands

import (
	"context"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/testkit/pools"
	"github.com/edgereel/edgereel/wallet"
)

func TestCommit_ARetrySucceedsIfItsFirstCopyCommitsDuringTheRecount(t *testing.T) {
	s := &Store{Cluster: "prod", Registry: &localRegistry{registry.NewState()}, Now: time.Now, MaxStakeMinor: 1_000_000}
	submit := func(op registry.Op) {
		op.Person = "ann"
		if _, err := s.Registry.Submit(t.Context(), op); err != nil {
			t.Fatal(err)
		}
	}
	set := func(poolID string) (Committed, error) {
		pool := pools.Rare(poolID, "lines")
		pool.Paused = true // so that the game's RTP is not needed
		return s.Commit(t.Context(), Change{Operator: "acme", Holder: "ann", ByAdmin: true, Request: pools.Set(pool)})
	}
	submit(foundLines())
	profile := &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{Revision: 1, JackpotCluster: s.Cluster}}
	submit(registry.Op{PutOperator: &registry.PutOperator{Profile: wallet.EncodeOp(profile), Summary: "created"}})

	s.RecountPots = func(context.Context) error {
		s.RecountPots = nil
		if _, err := set("gold"); err != nil {
			t.Fatal(err)
		}
		counter := wallet.PotCounter{Pot: wallet.PotID{Operator: "acme", Pool: "gold", Currency: "EUR", Tier: pools.Tier}, Contributed: wallet.PotAmount{Minor: 1}}
		submit(registry.Op{CountPots: &registry.CountPots{Opens: s.Cluster, Reports: []wallet.JackpotReport{{Cluster: s.Cluster, Shard: 1, Counters: []wallet.PotCounter{counter}}}}})
		return nil
	}
	if done, err := set("gold"); err != nil || done.Profile.Revision() != 2 || s.RecountPots != nil {
		t.Errorf("the retry returned %+v: %v", done.Profile, err)
	}
}
