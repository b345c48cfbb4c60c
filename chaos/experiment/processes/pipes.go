package processes

import (
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
)

// pipes is a TCP proxy. mu guards the fields after it.
type pipes struct {
	work sync.WaitGroup

	mu      sync.Mutex
	running map[io.Closer]struct{}
	closed  bool
}

// open listens on the first address and forwards each connection to the second.
func (p *pipes) open(from, to string) error {
	listener, err := net.Listen("tcp", from) //nolint:noctx // binding a local address does not wait
	if err != nil {
		return fmt.Errorf("listen on TCP %s: %w", from, err)
	}
	p.keep(listener)
	p.work.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			p.work.Go(func() { p.carry(conn, to) })
		}
	})
	return nil
}

// keep registers c to be closed with the proxy. If the proxy is already closed, keep
// closes c and returns false.
func (p *pipes) keep(c io.Closer) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		_ = c.Close()
		return false
	}
	if p.running == nil {
		p.running = map[io.Closer]struct{}{}
	}
	p.running[c] = struct{}{}
	return true
}

func (p *pipes) end(c io.Closer) {
	p.mu.Lock()
	delete(p.running, c)
	p.mu.Unlock()
	_ = c.Close()
}

// carry copies data in both directions until either side closes.
func (p *pipes) carry(conn net.Conn, to string) {
	defer p.end(conn)
	if !p.keep(conn) {
		return
	}
	other, err := net.Dial("tcp", to) //nolint:noctx // an address of this machine answers at once
	if err != nil {
		return // the node is down, so drop the connection
	}
	defer p.end(other)
	if !p.keep(other) {
		return
	}
	p.work.Go(func() {
		_, _ = io.Copy(other, conn)
		p.end(other)
	})
	_, _ = io.Copy(conn, other)
}

// close closes all connections and waits for their goroutines.
func (p *pipes) close() error {
	p.mu.Lock()
	p.closed = true
	var errs []error
	for c := range p.running {
		errs = append(errs, c.Close())
	}
	p.mu.Unlock()
	p.work.Wait()
	return errors.Join(errs...)
}
