package members

import (
	"log/slog"
	"sync"
	"testing"

	"github.com/hashicorp/memberlist"

	"github.com/edgereel/edgereel/node/mesh/membership"
)

type mockTransport struct{ *memberlist.MockTransport }

func (m mockTransport) Configure(cfg *memberlist.Config) { cfg.Transport = m }

// A node without a replica of a shard finds its leader in gossip, and nothing repeats the list.
func TestSetLeading_GossipsEveryConcurrentChange(t *testing.T) {
	gossip, err := membership.New(membership.Config{Node: "eu-1", Transport: mockTransport{new(memberlist.MockNetwork).NewTransport("eu-1")}})
	if err != nil {
		t.Fatal(err)
	}
	defer gossip.Close()
	ro := NewRoster(RosterConfig{Gossip: gossip, Log: slog.New(slog.DiscardHandler)})
	const shards = 16
	for round := range 2000 {
		want := shards * (1 - round%2)
		var changes sync.WaitGroup
		for shard := range uint32(shards) {
			changes.Go(func() { ro.SetLeading(shard+1, want > 0) })
		}
		changes.Wait()
		var led []uint32
		if err := gossip.UpdateMeta(func(s *membership.Status) { led = s.Leads }); err != nil || len(led) != want {
			t.Fatalf("round %d: gossip has the shards %v, want %d of them: %v", round, led, want, err)
		}
	}
}
