package brands

import (
	"fmt"
	"testing"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/telemetry/capacity"
	"github.com/edgereel/edgereel/testkit/pools"
	"github.com/edgereel/edgereel/wallet"
)

func TestMeasure_CountsThePotsWhoseNamesAreTaken(t *testing.T) {
	local := &localRegistry{registry.NewState()}
	pool := wallet.JackpotPool{ID: "current", Currency: "EUR", Games: []string{"lines"}, Tiers: []wallet.JackpotTier{{Name: pools.Tier, RatePPM: 11, SeedMinor: 22, OddsMinor: 3333}}}
	profile := &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{Revision: 1, JackpotCluster: "prod", Jackpots: []wallet.JackpotPool{pool}}}
	counter := func(pool string, contributed wallet.PotAmount) wallet.PotCounter {
		return wallet.PotCounter{Pot: wallet.PotID{Operator: "acme", Pool: pool, Currency: "EUR", Tier: pools.Tier}, Contributed: contributed}
	}
	report := wallet.JackpotReport{Cluster: "prod", Shard: 1, Counters: []wallet.PotCounter{
		counter("current", wallet.PotAmount{Minor: 7}), counter("ended", wallet.PotAmount{Minor: 9}), counter("ended-empty", wallet.PotAmount{Micros: 1}),
	}}
	for _, op := range []registry.Op{
		foundLines(),
		{PutOperator: &registry.PutOperator{Profile: wallet.EncodeOp(profile), Summary: "created"}},
		{CountPots: &registry.CountPots{Opens: "prod", Reports: []wallet.JackpotReport{report}}},
	} {
		op.Person = "ann"
		if _, err := local.Submit(t.Context(), op); err != nil {
			t.Fatal(err)
		}
	}
	usage := capacity.Usage{}
	Measure(usage, local.State())
	if got := fmt.Sprint(usage[capacity.BrandPots.ID]); got != "[{brand acme 2 256}]" || len(local.State().Jackpots().Pots) != 3 {
		t.Errorf("the pots are %s", got)
	}
	if got := usage[capacity.PotContributions.ID]; len(got) != 1 || got[0].Used != 7 {
		t.Errorf("the contributions are %v, want only those of the current pot", got)
	}
}
