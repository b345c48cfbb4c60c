package sim_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/testkit/tier"
)

var ordinaryKinds = []sim.Kind{sim.NewAddress, sim.DeadLink, sim.RouteChange, sim.ClocksBack}

// ordinaryRun has the default timeouts, on three continents.
func ordinaryRun(seed uint64, faults ...sim.Fault) sim.Config {
	return sim.Config{Seed: seed, Players: 3, Think: 2 * time.Second, Faults: faults, Cluster: sim.ClusterConfig{Continents: true}}
}

func TestOrdinaryEvents_StopNoCall(t *testing.T) {
	tier.CI(t)
	passes(t, ordinaryRun(1,
		sim.Fault{Kind: sim.DeadLink, KeepUnsynced: 3, Shard: 1, Pause: time.Second, Hold: time.Second},
		sim.Fault{Kind: sim.NewAddress, KeepUnsynced: 2, Persisted: true, Shard: 3, Pause: time.Second, Hold: time.Second},
		sim.Fault{Kind: sim.DNSOutage, KeepUnsynced: 3*24 + 3, Persisted: true, Shard: 2, Pause: time.Second, Hold: time.Second},
		sim.Fault{Kind: sim.SmallerMTU, KeepUnsynced: 3, Shard: 2, Pause: time.Second, Hold: time.Second},
	))
}

// Any 36 consecutive seeds cover each event and each pair, with and without a region down.
func TestLong_OrdinaryEvents(t *testing.T) {
	tier.Long(t)
	var cases []sim.Fault
	for first, kind := range slices.Concat(ordinaryKinds, []sim.Kind{sim.DNSOutage, sim.SmallerMTU}) {
		for second := range int64(min(first+1, len(ordinaryKinds))) {
			cases = append(cases, sim.Fault{Kind: kind, KeepUnsynced: second}, sim.Fault{Kind: kind, KeepUnsynced: second, Persisted: true})
		}
	}
	for _, seed := range seeds(t, rand.Uint64N(1<<32), 36) {
		f, rng := cases[seed%uint64(len(cases))], rand.New(rand.NewPCG(seed, 0))
		name := fmt.Sprintf("%s,%s,down=%t", f.Kind, ordinaryKinds[f.KeepUnsynced], f.Persisted)
		f.KeepUnsynced, f.Follower = f.KeepUnsynced+4*rng.Int64N(1024), rng.IntN(3) == 0
		f.Shard, f.Pause, f.Hold = 1+rng.Uint32N(3), time.Duration(rng.IntN(30_000))*time.Millisecond, time.Duration(1+rng.IntN(15))*time.Second
		t.Run(fmt.Sprint(name, ",", seed), func(t *testing.T) { passes(t, ordinaryRun(seed, f)) })
	}
}

// A second dead link isolates a voter, which the check must report.
func TestOrdinaryEvents_ReportAnOutage(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		defer func() { <-time.After(sim.Settle) }()
		c, err := sim.NewCluster(t.Context(), sim.ClusterConfig{Dir: t.TempDir(), Seed: 1, Shards: 1, Heartbeat: time.Second})
		noError(t, err)
		defer func() { noError(t, c.Close()) }()
		noError(t, c.Recovered(t.Context(), time.Minute))
		isolated, third := c.Members()[(c.Leader(1)+1)%3].Name, c.Members()[(c.Leader(1)+2)%3].Name
		defer time.AfterFunc(15*time.Second, func() { c.Network().Cut(isolated, third) }).Stop()
		_, err = c.Inject(t.Context(), sim.Fault{Kind: sim.DeadLink, KeepUnsynced: 1, Shard: 1, Hold: 20 * time.Second})
		if err == nil || strings.Count(err.Error(), "did not succeed") != 1 || !strings.Contains(err.Error(), "at "+isolated+", for") {
			t.Errorf("want one failed call, at %s: %v", isolated, err)
		}
	})
}
