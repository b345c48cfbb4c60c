package shardsim

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// pipe implements raft.AppendPipeline. Like a stream, it delivers requests and
// responses in order, and sends without waiting for responses.
type pipe struct {
	port  *port
	to    string
	slots chan struct{} // limits the requests in flight
	queue chan *flight
	done  chan raft.AppendFuture
	// last is closed when all earlier requests have completed. Only the goroutine that
	// calls AppendEntries uses the field.
	last chan struct{}

	closing sync.Once
	closed  chan struct{}
}

// flight is one pipelined request. It implements raft.AppendFuture.
type flight struct {
	start    time.Time
	due      time.Time
	arrives  bool
	request  *raft.AppendEntriesRequest // the sender's original request; the receiver gets the copy below
	sent     *raft.AppendEntriesRequest
	response *raft.AppendEntriesResponse
	before   <-chan struct{}
	ended    chan struct{} // closed once err is set
	err      error
}

func (f *flight) Error() error                          { <-f.ended; return f.err }
func (f *flight) Start() time.Time                      { return f.start }
func (f *flight) Request() *raft.AppendEntriesRequest   { return f.request }
func (f *flight) Response() *raft.AppendEntriesResponse { return f.response }

func newPipe(p *port, to string) *pipe {
	first := make(chan struct{})
	close(first)
	s := &pipe{
		port: p, to: to, slots: make(chan struct{}, inFlight), queue: make(chan *flight, inFlight),
		done: make(chan raft.AppendFuture), last: first, closed: make(chan struct{}),
	}
	p.network.carried.Go(s.run)
	return s
}

func (s *pipe) Consumer() <-chan raft.AppendFuture { return s.done }

func (s *pipe) Close() error {
	s.closing.Do(func() { close(s.closed) })
	return nil
}

func (s *pipe) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	select {
	case s.slots <- struct{}{}:
	case <-s.closed:
		return nil, raft.ErrPipelineShutdown
	case <-s.port.closed:
		return nil, raft.ErrTransportShutdown
	}
	delay, arrives, _ := s.port.network.trip(s.port.at.shard, s.port.at.node, s.to, args)
	now := time.Now()
	f := &flight{
		start: now, due: now.Add(delay), arrives: arrives, request: args, sent: cloneAppend(args), response: resp,
		before: s.last, ended: make(chan struct{}),
	}
	s.last = f.ended
	s.queue <- f // never blocks, because the queue has one element per slot
	return f, nil
}

// run delivers the requests in order and starts a goroutine to wait for each response.
func (s *pipe) run() {
	for {
		var f *flight
		select {
		case f = <-s.queue:
		case <-s.closed:
			return
		case <-s.port.closed:
			return
		}
		if !s.port.gate.pass(s.port.closed) || !pause(time.Until(f.due), s.closed) {
			return
		}
		var answer <-chan raft.RPCResponse
		q := s.port.receiver(s.to)
		if q != nil && f.arrives {
			answer, _ = q.hand(f.sent, nil)
		}
		s.port.network.carried.Go(func() { s.answer(q, answer, f) })
	}
}

// answer completes the request f with its response or a timeout, but only after all
// earlier requests have completed.
func (s *pipe) answer(q *port, answer <-chan raft.RPCResponse, f *flight) {
	answered := make(chan raft.RPCResponse, 1)
	if answer != nil {
		s.port.network.carried.Go(func() {
			if r, ok := q.hear(answer); ok {
				s.port.carryBack(q, r, answered)
			}
		})
	}
	timer := time.NewTimer(exchangeTimeout)
	defer timer.Stop()
	select {
	case r := <-answered:
		f.err = take(r, f.response)
	case <-timer.C:
		f.err = errUnreachable
	case <-s.closed:
		f.err = raft.ErrPipelineShutdown
	case <-s.port.closed:
		f.err = raft.ErrTransportShutdown
	}
	select {
	case <-f.before:
	case <-s.closed:
	case <-s.port.closed:
	}
	close(f.ended)
	select {
	case s.done <- f:
	case <-s.closed:
	case <-s.port.closed:
	}
	<-s.slots // an unread response keeps its slot, which applies backpressure
}
