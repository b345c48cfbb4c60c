package strictraft

import (
	"errors"
	"io"

	"github.com/hashicorp/raft"
)

// A snapshot can arrive twice, because the leader resends it after a lost response or
// the network duplicates it. The library (v1.8.0) installs it even if the log has
// advanced past it, and then deletes the whole log. It thus loses acknowledged entries
// and panics when it has to apply them. The Raft algorithm requires keeping a log that
// contains the snapshot's last entry.

// errHeld aborts the installation of a snapshot that the log already covers.
var errHeld = errors.New("the log already covers the snapshot")

// installation wraps the data of an incoming snapshot. The library reads it on the
// goroutine that also modifies the log, so the first Read can check the log without a
// race.
type installation struct {
	from   io.Reader
	here   func() bool
	looked bool
}

// Read implements io.Reader.
func (i *installation) Read(p []byte) (int, error) {
	if !i.looked {
		i.looked = true
		if i.here() {
			return 0, errHeld
		}
	}
	return i.from.Read(p) //nolint:wrapcheck // the transport's own error
}

// install wraps an InstallSnapshot request. If the log already covers the snapshot,
// the installation is skipped and the leader gets a success, so that it continues with
// the next entry.
func (t *Transport) install(rpc raft.RPC, req *raft.InstallSnapshotRequest) raft.RPC {
	last := logPosition{req.LastLogTerm, req.LastLogIndex}
	i := &installation{from: rpc.Reader, here: func() bool { return t.holds(last) }}
	answered := make(chan raft.RPCResponse, 1)
	caller := rpc.RespChan
	t.wg.Go(func() {
		select {
		case a := <-answered:
			_, _ = io.Copy(io.Discard, i.from) // drain unread data so that the stream stays usable
			if resp, ok := a.Response.(*raft.InstallSnapshotResponse); ok && errors.Is(a.Error, errHeld) {
				a = t.held(resp.Term)
			} else if log, own := t.logs.(*Log); ok && resp.Success && own && !GhostTail {
				log.installed(last, lastEntry(t.raft.Load()))
			}
			select {
			case caller <- a:
			case <-t.ctx.Done():
			}
		case <-t.ctx.Done():
		}
	})
	rpc.Reader, rpc.RespChan = i, answered
	return rpc
}

// held returns the success response for a skipped snapshot. It first waits for the log
// to be durable, because peers record the response as an acknowledgement.
func (t *Transport) held(term uint64) raft.RPCResponse {
	if log, ok := t.logs.(*Log); ok {
		if err := log.Await(log.Ticket()); err != nil {
			return raft.RPCResponse{Error: err}
		}
	}
	return raft.RPCResponse{Response: &raft.InstallSnapshotResponse{Term: term, Success: true}}
}

// holds reports whether this replica has stored or applied the entry at p, and thus
// all earlier ones.
func (t *Transport) holds(p logPosition) bool {
	r := t.raft.Load()
	if p.index <= r.AppliedIndex() {
		return true
	}
	var entry raft.Log
	return p.index <= r.LastIndex() && t.logs.GetLog(p.index, &entry) == nil && entry.Term == p.term
}
