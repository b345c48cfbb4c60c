package raftnet

import (
	"bufio"
	"context"
	"net"
	"time"

	"github.com/hashicorp/raft"
)

// router is a stream layer with several connections to each peer, called lanes. The mesh's
// layer in package transport implements it, and documents the methods.
type router interface {
	Route(target raft.ServerAddress) (distant, lane bool)
	DialLane(target raft.ServerAddress, timeout time.Duration) (net.Conn, error)
	DialPool(ctx context.Context, target raft.ServerAddress, urgent bool, timeout time.Duration) (conn net.Conn, release func(), err error)
}

// route is how entries reach a peer. They are compressed if it is distant, and use the group's
// own lane once that is connected. The zero value is the shared connection, without compression.
type route struct{ distant, lane bool }

func (t *Transport) route(target raft.ServerAddress) (r route) {
	if t.router != nil {
		r.distant, r.lane = t.router.Route(target)
	}
	return r
}

// dial returns a new stream to a replica.
func (t *Transport) dial(target raft.ServerAddress, r route) (*stream, error) {
	dial := t.cfg.Stream.Dial
	if r.lane {
		dial = t.router.DialLane
	}
	conn, err := dial(target, t.cfg.Timeout)
	if err != nil {
		return nil, err
	}
	return t.open(conn, r)
}

// open takes ownership of a new stream and writes its preface.
func (t *Transport) open(conn net.Conn, r route) (*stream, error) {
	if !t.own(conn) {
		_ = conn.Close()
		return nil, ErrClosed
	}
	version := byte(wireVersion)
	if r.distant && t.cfg.Compress {
		version = wireCompressed
	}
	s := &stream{conn: conn, r: bufio.NewReader(conn), timeout: t.cfg.Timeout, secrets: t.cfg.Hooks.Secrets}
	if _, err := s.Write([]byte{prefaceMagic, version}); err != nil {
		t.drop(conn)
		return nil, err
	}
	s.timeout, s.compress = t.cfg.StallTimeout, version == wireCompressed
	return s, nil
}

// callRouted sends one request on a new stream, and waits for the response.
func (t *Transport) callRouted(target raft.ServerAddress, r route, request, answer any) error {
	s, err := t.dial(target, r)
	if err != nil {
		return err
	}
	return t.exchange(s, request, answer, func() {})
}

// callPooled is like callRouted for a large request, which takes only the link's spare bandwidth.
func (t *Transport) callPooled(ctx context.Context, target raft.ServerAddress, r route, request, answer any) error {
	// A commit may be waiting for entries, and each group has only one such request at a time.
	_, urgent := request.(*raft.AppendEntriesRequest)
	conn, release, err := t.router.DialPool(ctx, target, urgent, t.cfg.Timeout)
	if err != nil {
		return err //nolint:wrapcheck // names the node already
	}
	s, err := t.open(conn, r)
	if err != nil {
		release()
		return err
	}
	return t.exchange(s, request, answer, release)
}

func (t *Transport) exchange(s *stream, request, answer any, written func()) error {
	defer t.drop(s.conn)
	err := s.sendLast(request)
	if written(); err == nil {
		_, err = s.receive(answer, t.cfg.StallTimeout)
	}
	return err
}
