package strictraft

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// pipeline wraps a raft.AppendPipeline. It delivers each successful response once the
// local log is durable up to the point at which the request was sent, and closes after
// the first failed response.
//
// Closing avoids a deadlock in the library (v1.8.0, upstream 611 and 612). Its
// response reader exits on a failure, while its sender may be blocked on a full
// pipeline. The follower would then get only heartbeats, and the leader's shutdown
// would hang.
//
// mu guards tickets, which has one element per pending request, in order.
type pipeline struct {
	raft.AppendPipeline
	transport *Transport
	id        raft.ServerID
	out       chan raft.AppendFuture
	done      chan struct{}
	closing   sync.Once
	// notice is the last request without entries. Only AppendEntries uses these fields.
	notice     commitNotice
	noticeSent time.Time

	mu      sync.Mutex
	tickets []uint64
}

// AppendEntriesPipeline opens a pipeline only if the follower has nearly caught up.
// Otherwise it returns an error, and hashicorp/raft sends one request at a time. There
// is no pause between those requests, because entries that arrive during one request
// trigger the next.
func (t *Transport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	if !t.near(id) {
		return nil, raft.ErrPipelineReplicationNotSupported
	}
	inner, err := t.Transport.AppendEntriesPipeline(id, target)
	if err != nil {
		return nil, err //nolint:wrapcheck // the library's own error goes back to it
	}
	p := &pipeline{AppendPipeline: inner, transport: t, id: id, out: make(chan raft.AppendFuture), done: make(chan struct{})}
	t.wg.Go(p.deliver)
	return p, nil
}

// AppendEntries sends a request on the pipeline without waiting for its response.
func (p *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if err := p.transport.prepare(p.id, args); err != nil {
		return nil, err
	}
	if p.redundant(args) {
		return nil, nil //nolint:nilnil // the library takes futures only from Consumer
	}
	p.mu.Lock()
	p.tickets = append(p.tickets, p.transport.ticket())
	p.mu.Unlock()
	return p.AppendPipeline.AppendEntries(args, resp) //nolint:wrapcheck // the library's own error goes back to it
}

// next removes and returns the Log.Ticket value that was saved when the oldest pending
// request was sent. It identifies the local writes that must be durable before the
// response is delivered.
func (p *pipeline) next() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	ticket := p.tickets[0]
	p.tickets = p.tickets[1:]
	return ticket
}

// deliver forwards responses up to and including the first failure.
func (p *pipeline) deliver() {
	for {
		var f raft.AppendFuture
		select {
		case f = <-p.AppendPipeline.Consumer():
		case <-p.done:
			return
		}
		ticket, err := p.next(), f.Error()
		if err == nil {
			err = p.transport.answered(p.id, f.Request(), f.Response(), ticket)
		}
		if err != nil {
			f.Response().Success = false
		}
		select {
		case p.out <- f:
		case <-p.done:
			return
		}
		if (!f.Response().Success || f.Response().Term > f.Request().Term) && !DeafPipeline {
			_ = p.AppendPipeline.Close() // fails the sender's blocked or next request
			return
		}
	}
}

// Consumer returns the answered calls in order.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.out }

// Close ends the pipeline.
func (p *pipeline) Close() error {
	p.closing.Do(func() { close(p.done) })
	return p.AppendPipeline.Close() //nolint:wrapcheck // the library's own error goes back to it
}
