package sim

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The registry's leader has a hung disk. Another voter takes over long before the disk
// timeout. If the node is then told to stop, which needs the disk, the timeout still applies.
func TestHungDisk_RegistryLeader(t *testing.T) {
	tier.CI(t)
	synctest.Test(t, func(t *testing.T) {
		defer func() { <-time.After(Settle) }()
		cfg := Config{Seed: 1, Players: 3, Faults: []Fault{}, Cluster: ClusterConfig{Dir: t.TempDir(), Raft: config.Raft{SnapshotEntries: 300}}}
		cfg.setDefaults()
		c, err := NewCluster(t.Context(), cfg.Cluster)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		<-time.After(5 * time.Second)
		people, err := newWorkload(t.Context(), c, cfg)
		if err != nil {
			t.Fatal(err)
		}
		playing, stop := context.WithCancel(t.Context())
		played := make(chan struct{})
		go func() { defer close(played); _ = people.work(playing) }()
		defer func() { stop(); <-played; _ = people.close() }()
		leaderKnownTo := func(i int) int {
			status, err := c.members[i].Node.Status(t.Context(), &edgereelv1.StatusRequest{})
			leader := slices.IndexFunc(c.members, func(m *Member) bool { return m.Name == status.GetRegistry().GetLeader() })
			if leader < 0 {
				t.Fatalf("the registry has no leader: %v", err)
			}
			return leader
		}

		first := leaderKnownTo(0)
		victim := c.members[first]
		victim.disk.setLatency(time.Hour)
		<-time.After(4 * time.Second)
		if leaderKnownTo((first+1)%3) == first || victim.Node.Err() != nil {
			t.Errorf("the node must give up the registry and keep running: %v", victim.Node.Err())
		}

		closed := make(chan struct{})
		go func() { defer close(closed); _ = victim.Node.Close() }()
		select {
		case <-victim.Node.Failed():
		case <-time.After(20 * time.Second):
			t.Error("the node waits for its disk beyond the timeout")
		}
		victim.disk.heal()
		<-closed
	})
}
