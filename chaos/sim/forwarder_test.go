package sim_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport/simnet"
)

// The fault itself checks that the node leads nothing and that every wallet plays.
func TestDeadForwarder_PlayContinues(t *testing.T) {
	tier.CI(t)
	result := passes(t, sim.Config{Seed: 1, Players: 3, Think: time.Second, Faults: []sim.Fault{
		{Kind: sim.DeadForwarder, Shard: 1, Pause: 2 * time.Second, Hold: 5 * time.Second},
		{Kind: sim.DeadForwarder, Shard: 1, Pause: 8 * time.Second, Hold: tier.Size(5*time.Second, 90*time.Second), Persisted: true},
	}})
	for _, f := range result.Faults {
		if len(f.Led) == 0 || f.Gap == 0 || f.Gap > 6*time.Second {
			t.Errorf("want a leader hit and play back within 6 s of virtual time: %s", f)
		}
	}
}

func TestDeadForwarder_StalledPlayIsAViolation(t *testing.T) {
	tier.CI(t)
	result := bubble(t, sim.Config{
		Seed: 1, Players: 1, Cluster: sim.ClusterConfig{Shards: 1},
		Faults: []sim.Fault{{Kind: sim.DeadForwarder, Shard: 1, Pause: time.Second, Hold: time.Second}},
		History: func(records []history.Record) {
			for i := range records {
				records[i].Effect = history.NotAppliedRetryable
			}
		},
	})
	if !strings.Contains(strings.Join(result.Violations, "\n"), "could not play while the forwarder") {
		t.Errorf("violations: %q", result.Violations)
	}
}

func TestDeadForwarder_LeadsNothingUntilItReturns(t *testing.T) {
	tier.CI(t)
	withCluster(t, func(t *testing.T, c forwarded) {
		target := c.registryLeader()
		c.moveTo(t, target)
		c.setForwarder(target, simnet.Dropping)
		<-time.After(6 * time.Second)
		if shard, registry := c.Leader(1), c.registryLeader(); shard == target || registry == target || shard < 0 || registry < 0 {
			t.Fatalf("node %d is unreachable; %d leads the shard and %d the registry", target, shard, registry)
		}
		if _ = c.offer(t, target); c.Leader(1) == target {
			t.Fatal("the unreachable node accepted a transfer")
		}
		c.deposit(t)
		c.setForwarder(target, simnet.Forwarding)
		<-time.After(2 * time.Second)
		c.moveTo(t, target)
	})
}

// The two nodes that run are still a quorum, whichever of them leads.
func TestDeadForwarder_AndADeadVoter(t *testing.T) {
	withCluster(t, func(t *testing.T, c forwarded) {
		target := c.Leader(1)
		c.setForwarder(target, simnet.Refusing)
		<-time.After(6 * time.Second)
		if c.Leader(1) == target {
			t.Fatal("the unreachable node still leads")
		}
		c.Kill(0, c.Leader(1))
		<-time.After(3 * time.Second)
		c.deposit(t)
	})
}

// The peers never stop sending, so a conntrack entry that points to the old pod never expires.
func TestStaleConntrack_RestartedVoterCatchesUp(t *testing.T) {
	withCluster(t, func(t *testing.T, c forwarded) {
		target := c.Leader(1)
		noError(t, c.Stop(t.Context(), target))
		c.setForwarder(target, simnet.Stale)
		c.deposit(t)
		noError(t, c.Start(t.Context(), target))
		noError(t, c.Recovered(t.Context(), 6*time.Second))
	})
}

func TestReachability_SlowLossyLinksAreNoFailure(t *testing.T) {
	withCluster(t, func(t *testing.T, c forwarded) {
		for _, m := range c.Members()[1:] {
			c.Network().SetLink(c.Members()[0].Name, m.Name, simnet.Path{Delay: 200 * time.Millisecond, Loss: 0.02})
		}
		// To the others, a host that gets no CPU is silent in both directions.
		for _, pause := range []time.Duration{1500 * time.Millisecond, 3 * time.Second} {
			c.Network().Down(c.Members()[0].Name)
			<-time.After(pause)
			c.Network().Up(c.Members()[0].Name)
			<-time.After(6 * time.Second)
		}
		const warning = "voters cannot reach this node's address"
		if strings.Contains(c.logs.String(), warning) {
			t.Fatal("a node was reported as unreachable")
		}
		c.setForwarder(0, simnet.Dropping)
		<-time.After(6 * time.Second)
		if !strings.Contains(c.logs.String(), warning) {
			t.Fatal("a dead forwarder on the same links was not reported")
		}
	})
}

// forwarded is a cluster with one shard.
type forwarded struct {
	*sim.Cluster
	logs *sim.Tail
}

func withCluster(t *testing.T, test func(*testing.T, forwarded)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		defer func() { <-time.After(sim.Settle) }() // a bubble's clock stops with this function
		logs := &sim.Tail{}
		c, err := sim.NewCluster(t.Context(), sim.ClusterConfig{Dir: t.TempDir(), Seed: 1, Shards: 1, LogOutput: logs})
		noError(t, err)
		defer func() {
			if t.Failed() {
				t.Log(logs)
			}
			noError(t, c.Close())
		}()
		noError(t, c.Recovered(t.Context(), 10*time.Second))
		<-time.After(3 * time.Second) // the registry elects more slowly
		test(t, forwarded{c, logs})
	})
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (c forwarded) setForwarder(i int, state simnet.ForwarderState) {
	c.Network().SetForwarder(c.Members()[i].Name, state)
}

func (c forwarded) registryLeader() int {
	for i, status := range c.Statuses() {
		if status.GetRegistry().GetLeader() == status.GetNode() {
			return i
		}
	}
	return -1
}

// offer asks the leader to transfer the shard to a node.
func (c forwarded) offer(t *testing.T, i int) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	err := c.Members()[c.Leader(1)].Node.Group(1).GiveTo(ctx, c.Members()[i].Name)
	<-ctx.Done()
	return err
}

func (c forwarded) moveTo(t *testing.T, i int) {
	t.Helper()
	if err := c.offer(t, i); c.Leader(1) != i {
		t.Fatalf("node %d did not take over: %v", i, err)
	}
}

// deposit opens and funds a wallet through a new client.
func (c forwarded) deposit(t *testing.T) {
	t.Helper()
	region := c.Members()[0].Region
	operator, err := c.Client(t.Context(), "operator", region, client.Config{})
	noError(t, err)
	defer operator.Close()
	_, err = load.OpenSeats(t.Context(), operator, c.OperatorToken(), 1, load.OpenConfig{
		Currency: "EUR", HomeRegions: []string{region}, AmountMinor: 100, TTLSeconds: 60,
	})
	noError(t, err)
}
