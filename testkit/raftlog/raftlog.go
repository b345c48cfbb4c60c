// Package raftlog tests a log store by running the Raft library on it.
package raftlog

import (
	"fmt"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// A Voter is a Raft group with one member. It remembers what it has acknowledged.
type Voter struct {
	round int
	want  string
}

// Run starts the voter and checks that it has kept every earlier command. It then applies more,
// compacts the log in every second run, and calls crash, after which the log must refuse writes.
// Call it in a synctest bubble.
func (v *Voter) Run(t *testing.T, log raft.LogStore, stable raft.StableStore, snaps raft.SnapshotStore, crash func()) {
	cfg := raft.DefaultConfig()
	cfg.LocalID, cfg.Logger = "a", hclog.NewNullLogger()
	cfg.TrailingLogs, cfg.NoLegacyTelemetry = 3, true
	addr, trans := raft.NewInmemTransport("a")
	if v.round == 0 {
		servers := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: addr}}}
		if err := raft.BootstrapCluster(cfg, log, stable, snaps, trans, servers); err != nil {
			t.Fatal(err)
		}
	}
	fsm := &listFSM{}
	node, err := raft.NewRaft(cfg, fsm, log, stable, snaps, trans)
	if err != nil {
		t.Fatal(err)
	}
	<-node.LeaderCh()
	if err := node.Barrier(time.Minute).Error(); err != nil {
		t.Fatal(err)
	}
	if got := fsm.String(); got != v.want {
		t.Fatalf("round %d restored %q, should be %q", v.round, got, v.want)
	}
	for i := range 20 {
		cmd := fmt.Sprintf("%d.%d ", v.round, i)
		if err := node.Apply([]byte(cmd), time.Minute).Error(); err != nil {
			t.Fatal(err)
		}
		v.want += cmd
		if i == 12 && v.round%2 == 0 {
			if err := node.Snapshot().Error(); err != nil {
				t.Fatal(err)
			}
			if first, _ := log.FirstIndex(); first < 5 {
				t.Fatalf("log still begins at %d", first)
			}
		}
	}
	crash()
	if err := node.Apply([]byte("lost"), time.Minute).Error(); err == nil {
		t.Fatal("an abandoned node acknowledged a write")
	}
	if err := node.Shutdown().Error(); err != nil {
		t.Fatal(err)
	}
	v.round++
}
