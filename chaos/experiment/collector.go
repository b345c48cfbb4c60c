package experiment

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/chaos/scenario"
)

// collector is a trace collector that discards what it receives.
type collector struct {
	url    string
	server *http.Server
	ended  chan error
	// silent counts the active collector_down faults. taken counts the accepted
	// requests.
	silent, taken atomic.Int32
}

func openCollector() (*collector, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // binding a local address does not wait
	if err != nil {
		return nil, fmt.Errorf("start the trace collector: %w", err)
	}
	c := &collector{url: "http://" + listener.Addr().String(), ended: make(chan error, 1)}
	c.server = &http.Server{Handler: http.HandlerFunc(c.take), ReadHeaderTimeout: 5 * time.Second}
	go func() { c.ended <- c.server.Serve(listener) }()
	return c, nil
}

func (c *collector) take(_ http.ResponseWriter, r *http.Request) {
	if c.silent.Load() > 0 {
		<-r.Context().Done()
		return
	}
	_, _ = io.Copy(io.Discard, r.Body) // fails only if the node disconnects
	c.taken.Add(1)
}

func (c *collector) close() error {
	err := c.server.Close()
	if ended := <-c.ended; !errors.Is(ended, http.ErrServerClosed) {
		err = errors.Join(err, ended)
	}
	if err != nil {
		return fmt.Errorf("close the trace collector: %w", err)
	}
	return nil
}

var errNoTraces = errors.New("no node sends traces")

// injectCollectorDown makes the trace collector stop responding.
func injectCollectorDown(in *spawned, _ context.Context, _ scenario.Injection, _ []string) (effect, error) {
	if in.collector.taken.Load() == 0 {
		return effect{}, errNoTraces
	}
	in.collector.silent.Add(1)
	return effect{heal: func(context.Context) error {
		in.collector.silent.Add(-1)
		return nil
	}}, nil
}
