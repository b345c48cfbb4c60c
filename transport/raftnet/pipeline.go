package raftnet

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// pipeline sends AppendEntries requests on one stream without waiting for earlier
// responses. hashicorp/raft calls its AppendEntries method from a single goroutine.
type pipeline struct {
	transport *Transport
	stream    *stream
	sent      chan *future
	done      chan raft.AppendFuture
	closed    chan struct{}
	closing   sync.Once
}

// future is the pending result of a pipelined request. Its err field is set before the
// answered channel is closed.
type future struct {
	start    time.Time
	request  *raft.AppendEntriesRequest
	response *raft.AppendEntriesResponse
	answered chan struct{}
	err      error
}

func (f *future) Error() error {
	<-f.answered
	return f.err
}

func (f *future) Start() time.Time                      { return f.start }
func (f *future) Request() *raft.AppendEntriesRequest   { return f.request }
func (f *future) Response() *raft.AppendEntriesResponse { return f.response }
func (f *future) answer(err error)                      { f.err = err; close(f.answered) }

// AppendEntriesPipeline opens a pipeline to a replica.
func (t *Transport) AppendEntriesPipeline(_ raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	s, err := t.dial(target)
	if err != nil {
		return nil, err
	}
	_ = s.conn.SetDeadline(time.Time{})
	p := &pipeline{
		transport: t, stream: s, closed: make(chan struct{}),
		// The capacity is MaxInFlight-2 because two more requests can be in flight
		// outside the channel: one that receive is handling, and one that was sent and
		// is waiting to be queued.
		sent: make(chan *future, t.cfg.MaxInFlight-2), done: make(chan raft.AppendFuture, t.cfg.MaxInFlight-2),
	}
	if !t.start(p.receive) {
		t.drop(s.conn)
		return nil, ErrClosed
	}
	return p, nil
}

// start runs fn in a goroutine that Close waits for. It returns false if Close has
// been called.
func (t *Transport) start(fn func()) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isClosed {
		return false
	}
	t.work.Go(fn)
	return true
}

// receive reads the responses in the order of their requests.
func (p *pipeline) receive() {
	for {
		select {
		case f := <-p.sent:
			p.transport.setDeadline(p.stream.conn.SetReadDeadline, p.transport.cfg.Timeout)
			failed, err := p.stream.receive(f.response)
			f.answer(err)
			if failed {
				// Close just the stream. hashicorp/raft closes the pipeline when it
				// sees the error.
				_ = p.stream.conn.Close()
			}
			select {
			case p.done <- f:
			case <-p.closed:
				return
			case <-p.transport.closed:
				return
			}
		case <-p.closed:
			return
		case <-p.transport.closed:
			return
		}
	}
}

// AppendEntries sends a request. It blocks while MaxInFlight requests await their
// responses.
func (p *pipeline) AppendEntries(q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	f := &future{start: time.Now(), request: q, response: a, answered: make(chan struct{})}
	p.transport.setDeadline(p.stream.conn.SetWriteDeadline, p.transport.cfg.Timeout)
	if err := p.stream.send(q); err != nil {
		return nil, err
	}
	select {
	case p.sent <- f:
		return f, nil
	case <-p.closed:
		return nil, errPipelineDown
	case <-p.transport.closed:
		return nil, ErrClosed
	}
}

// Consumer returns the answered requests in order.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.done }

// Close closes the pipeline and abandons the requests in flight.
func (p *pipeline) Close() error {
	p.closing.Do(func() {
		close(p.closed)
		p.transport.drop(p.stream.conn)
	})
	return nil
}
