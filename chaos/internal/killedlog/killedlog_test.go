package killedlog

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage"
)

// dyingLog is killed as soon as its node has stored an entry, and so before that is applied.
type dyingLog struct {
	raft.LogStore
	killed chan struct{}
}

func (l dyingLog) StoreLogs(entries []*raft.Log) error {
	defer close(l.killed)
	return l.LogStore.StoreLogs(entries)
}

func (l dyingLog) GetLog(index uint64, entry *raft.Log) error {
	select {
	case <-l.killed:
		return storage.ErrClosed
	default:
		return l.LogStore.GetLog(index, entry)
	}
}

type guardedLog struct{ dyingLog }

func (l guardedLog) GetLog(index uint64, entry *raft.Log) error {
	return GetLog(l.dyingLog, l.killed, index, entry)
}

func TestGetLog_HidesTheErrorOnlyFromTheApplier(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, store, snapshots := raft.DefaultConfig(), raft.NewInmemStore(), raft.NewInmemSnapshotStore()
		cfg.LocalID, cfg.LogOutput = "a", io.Discard
		address, transport := raft.NewInmemTransport("a")
		voters := raft.Configuration{Servers: []raft.Server{{ID: cfg.LocalID, Address: address}}}
		err := errors.Join(raft.BootstrapCluster(cfg, store, store, snapshots, transport, voters),
			store.StoreLog(&raft.Log{Index: 2, Term: 1, Type: raft.LogCommand, Data: []byte("earlier")}))
		if err != nil {
			t.Fatal(err)
		}
		log, machine := guardedLog{dyingLog{store, make(chan struct{})}}, &raft.MockFSM{}
		node, err := raft.NewRaft(cfg, machine, log, store, snapshots, transport)
		if err != nil {
			t.Fatal(err)
		}
		<-log.killed
		synctest.Wait()
		if applied := node.AppliedIndex(); applied != 3 || len(machine.Logs()) > 0 {
			t.Errorf("the node reached index %d, and applied %q", applied, machine.Logs())
		}
		if err := log.GetLog(2, &raft.Log{}); !errors.Is(err, storage.ErrClosed) {
			t.Errorf("another reader got %v", err)
		}
		if err := node.Shutdown().Error(); err != nil {
			t.Error(err)
		}
	})
}
