package strictraft

import (
	"errors"
	"io"

	"github.com/hashicorp/raft"
)

// A leader whose call for an installation got no answer sends the snapshot again,
// and the network may bring one twice. The library (v1.8.0) installs what it gets,
// also when its log has long gone on behind it, and then removes that whole log:
// it loses entries that it acknowledged, and panics when it is told to apply them.
// Raft's own rule is to keep a log that holds the snapshot's last entry.

// errHeld ends an installation of what is here already.
var errHeld = errors.New("the log holds what the snapshot has")

// installation is a snapshot on its way to raft. The library reads it on the one
// goroutine that also changes the log, so the first read is the moment to look.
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

// install lets raft answer for a snapshot, unless all of it is here: then the
// leader is told so, and goes on behind it.
func (t *Transport) install(rpc raft.RPC, req *raft.InstallSnapshotRequest) raft.RPC {
	last := logPosition{req.LastLogTerm, req.LastLogIndex}
	i := &installation{from: rpc.Reader, here: func() bool { return t.holds(last) }}
	answered := make(chan raft.RPCResponse, 1)
	caller := rpc.RespChan
	t.wg.Go(func() {
		select {
		case a := <-answered:
			_, _ = io.Copy(io.Discard, i.from) // raft has stopped reading; the stream goes on behind it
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

// held says that the snapshot is here, once the log that stands for it is on disk:
// the others remember it as acknowledged.
func (t *Transport) held(term uint64) raft.RPCResponse {
	if log, ok := t.logs.(*Log); ok {
		if err := log.Await(log.Ticket()); err != nil {
			return raft.RPCResponse{Error: err}
		}
	}
	return raft.RPCResponse{Response: &raft.InstallSnapshotResponse{Term: term, Success: true}}
}

// holds says whether this replica's log, or what it applied, contains an entry and
// with it all before it.
func (t *Transport) holds(p logPosition) bool {
	r := t.raft.Load()
	if p.index <= r.AppliedIndex() {
		return true
	}
	var entry raft.Log
	return p.index <= r.LastIndex() && t.logs.GetLog(p.index, &entry) == nil && entry.Term == p.term
}
