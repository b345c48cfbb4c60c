package raftlog

import (
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

// listFSM remembers every command; its snapshot is the whole list.
type listFSM struct {
	mu   sync.Mutex
	list []byte
}

func (f *listFSM) Apply(l *raft.Log) any {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.list = append(f.list, l.Data...)
	return nil
}

func (f *listFSM) Snapshot() (raft.FSMSnapshot, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return listSnapshot(append([]byte(nil), f.list...)), nil
}

func (f *listFSM) Restore(r io.ReadCloser) error {
	b, err := io.ReadAll(r)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.list = b
	return err
}

func (f *listFSM) String() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return string(f.list)
}

type listSnapshot []byte

func (s listSnapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		_ = sink.Cancel()
		return err
	}
	return sink.Close()
}

func (listSnapshot) Release() {}
