package raftnet

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// linkIdle is how long a link stays open without heartbeats.
	linkIdle = time.Minute
	// redialPause is the pause after a link has failed or was refused.
	redialPause = time.Second
)

// heartbeatLink sends batches to one peer.
type heartbeatLink struct {
	*Heartbeats
	target raft.ServerAddress
	timer  *time.Timer // fires at due, or after linkIdle if the queue is empty

	ready bool
	queue []*pendingHeartbeat
	due   time.Time
}

// pendingHeartbeat waits for its batch. If response and err are both nil when done is
// closed, it was not sent or was declined.
type pendingHeartbeat struct {
	groupHeartbeat
	wanted   func() bool
	done     chan struct{}
	response *raft.AppendEntriesResponse
	err      error
}

func finish(batch []*pendingHeartbeat, err error) {
	for _, p := range batch {
		p.err = err
		close(p.done)
	}
}

// enqueue adds a heartbeat to the next batch. It returns false if the link is not ready,
// so that no heartbeat waits for a dial.
func (h *Heartbeats) enqueue(target raft.ServerAddress, due time.Time, p *pendingHeartbeat) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	l := h.links[target]
	if l == nil {
		l = &heartbeatLink{Heartbeats: h, target: target, timer: time.NewTimer(linkIdle)}
		h.links[target] = l
		h.streams.start(l.run)
	}
	if !l.ready || len(l.queue) == maxBatch {
		return false
	}
	if len(l.queue) == 0 || due.Before(l.due) {
		l.due = due
		l.timer.Reset(time.Until(due))
	}
	l.queue = append(l.queue, p)
	return true
}

// take empties the queue, and sets whether the link accepts more heartbeats.
func (l *heartbeatLink) take(ready bool) []*pendingHeartbeat {
	l.mu.Lock()
	defer l.mu.Unlock()
	queue := l.queue
	l.queue, l.ready = nil, ready
	l.timer.Reset(linkIdle)
	return queue
}

func (l *heartbeatLink) run() {
	if s, err := l.streams.dial(l.target, route{}); err == nil {
		l.use(s)
	}
	select {
	case <-time.After(redialPause):
	case <-l.streams.closed:
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.links, l.target)
}

// use sends batches until the stream fails or is idle, and then closes it.
func (l *heartbeatLink) use(s *stream) {
	// An empty batch shows whether the peer accepts the stream.
	if l.write(s, nil) != nil || l.read(s, nil) != nil {
		l.streams.drop(s.conn)
		return
	}
	l.take(true)
	// Each group waits for its response, so there are never more batches than groups.
	sent, failed := make(chan []*pendingHeartbeat, maxBatch), make(chan struct{})
	l.streams.work.Go(func() { l.receive(s, sent, failed) })
	l.send(s, sent, failed)
	finish(l.take(false), nil)
	close(sent)
	l.streams.drop(s.conn)
}

func (l *heartbeatLink) send(s *stream, sent chan<- []*pendingHeartbeat, failed <-chan struct{}) {
	for {
		select {
		case <-l.timer.C:
		case <-failed:
			return
		case <-l.streams.closed:
			return
		}
		queue := l.take(true)
		if len(queue) == 0 {
			return
		}
		batch := queue[:0]
		for _, p := range queue {
			if p.wanted() {
				batch = append(batch, p)
			} else {
				close(p.done)
			}
		}
		if l.write(s, batch) != nil {
			finish(batch, nil)
			return
		}
		sent <- batch
	}
}

// receive completes the batches in order. After an error, it fails all further ones.
func (l *heartbeatLink) receive(s *stream, sent <-chan []*pendingHeartbeat, failed chan<- struct{}) {
	var err error
	for batch := range sent {
		if err == nil {
			if err = l.read(s, batch); err != nil {
				close(failed)
			}
		}
		finish(batch, err)
	}
}

func (l *heartbeatLink) write(s *stream, batch []*pendingHeartbeat) (err error) {
	if s.buf, err = encodeHeartbeats(s.buf, batch); err != nil {
		return err
	}
	setDeadline(s.conn.SetWriteDeadline, l.streams.cfg.Timeout)
	if _, err := s.conn.Write(s.buf); err != nil {
		return fmt.Errorf("send heartbeats: %w", err)
	}
	return nil
}

func (l *heartbeatLink) read(s *stream, batch []*pendingHeartbeat) error {
	setDeadline(s.conn.SetReadDeadline, l.streams.cfg.Timeout)
	responses, err := readHeartbeatResponses(s.r, len(batch))
	if err != nil {
		return fmt.Errorf("receive heartbeat responses: %w", err)
	}
	for i, p := range batch {
		p.response = responses[i]
	}
	return nil
}
