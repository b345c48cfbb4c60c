package sim

import (
	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/chaos/internal/killedlog"
	"github.com/edgereel/edgereel/storage"
)

// fence wraps a node's Raft log. The Raft library panics if it cannot store a term or
// vote, which would crash the whole simulation. When such a write fails, fence
// therefore blocks the caller until the node has been killed and can no longer affect
// anything.
type fence struct {
	storage.GroupLog
	dead <-chan struct{}
}

func (f fence) GetLog(index uint64, entry *raft.Log) error {
	return killedlog.GetLog(f.GroupLog, f.dead, index, entry)
}

func (f fence) Set(key, val []byte) error { return f.bear(f.GroupLog.Set(key, val)) }

func (f fence) SetUint64(key []byte, val uint64) error { return f.bear(f.GroupLog.SetUint64(key, val)) }

func (f fence) bear(err error) error {
	if err != nil {
		<-f.dead
	}
	return nil
}
