package raftnet

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// pipeline sends AppendEntries requests on one stream without waiting for earlier
// responses. hashicorp/raft calls its AppendEntries method from a single goroutine.
type pipeline struct {
	transport *Transport
	target    raft.ServerAddress
	stream    atomic.Pointer[stream]
	sent      chan *future
	done      chan raft.AppendFuture
	closed    chan struct{}
	closing   sync.Once

	// Only AppendEntries uses these fields. last is the newest request, or nil.
	route  route
	routed time.Time
	last   *future
}

// distantInFlightFactor lengthens the pipeline to a distant peer, where most requests are on the wire.
const distantInFlightFactor = 4

// rerouteEvery is how often a busy pipeline checks that its route still suits the link.
const rerouteEvery = 100 * time.Millisecond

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
	r := t.route(target)
	s, err := t.dial(target, r)
	if err != nil {
		return nil, err
	}
	inFlight := t.cfg.MaxInFlight
	if r.distant {
		inFlight *= distantInFlightFactor
	}
	p := &pipeline{
		transport: t, target: target, route: r, closed: make(chan struct{}),
		// The capacity is inFlight-2 because two more requests can be in flight
		// outside the channel: one that receive is handling, and one that was sent and
		// is waiting to be queued.
		sent: make(chan *future, inFlight-2), done: make(chan raft.AppendFuture, inFlight-2),
	}
	p.stream.Store(s)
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
			s := p.stream.Load()
			failed, err := s.receive(f.response, p.transport.cfg.StallTimeout)
			f.answer(err)
			if failed {
				// Close just the stream. hashicorp/raft closes the pipeline when it
				// sees the error.
				_ = s.conn.Close()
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

// AppendEntries sends a request. It blocks while the pipeline is full.
func (p *pipeline) AppendEntries(q *raft.AppendEntriesRequest, a *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	f := &future{start: time.Now(), request: q, response: a, answered: make(chan struct{})}
	if f.start.Sub(p.routed) >= rerouteEvery {
		p.routed = f.start
		p.reroute()
	}
	if err := p.stream.Load().send(q); err != nil {
		return nil, err
	}
	select {
	case p.sent <- f:
		p.last = f
		return f, nil
	case <-p.closed:
		return nil, errPipelineDown
	case <-p.transport.closed:
		return nil, ErrClosed
	}
}

// reroute moves the pipeline to a new stream if its route has changed. It first waits for the
// requests in flight, so that none is overtaken. After a failure, the old stream stays.
func (p *pipeline) reroute() {
	t := p.transport
	r := t.route(p.target)
	if r == p.route {
		return
	}
	if p.last != nil {
		select {
		case <-p.last.answered:
		case <-p.closed:
			return
		case <-t.closed:
			return
		}
		if p.last.err != nil {
			return
		}
	}
	s, err := t.dial(p.target, r)
	if err != nil {
		return
	}
	p.route = r
	t.drop(p.stream.Swap(s).conn)
	select {
	case <-p.closed: // Close may have seen only the old stream
		t.drop(s.conn)
	default:
	}
}

// Consumer returns the answered requests in order.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.done }

// Close closes the pipeline and abandons the requests in flight.
func (p *pipeline) Close() error {
	p.closing.Do(func() {
		close(p.closed)
		p.transport.drop(p.stream.Load().conn)
	})
	return nil
}
