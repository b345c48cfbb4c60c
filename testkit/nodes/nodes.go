// Package nodes runs whole nodes in a test's process, on loopback or on a simulated network.
package nodes

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/transport/simnet"
)

// Port is the port of every node on a simulated network.
const Port = 7443

// NewNetwork returns a network for a test that runs in a synctest bubble. Call it before
// starting nodes, so that it is closed after them.
func NewNetwork(t *testing.T, random *rand.Rand) *simnet.Network {
	t.Helper()
	network := simnet.New(simnet.Config{Rand: random, Default: simnet.Path{Delay: 5 * time.Millisecond}})
	t.Cleanup(func() {
		if err := network.Close(); err != nil {
			t.Error(err)
		}
		<-time.After(time.Minute) // the gossip library does not wait for its probes
	})
	return network
}

// Launcher starts nodes that run until the test ends. The zero value starts them on the
// addresses in their configurations, with the options of a real node. Under
// [loopback.Simulate], those addresses are in memory.
type Launcher struct {
	// Network replaces loopback. Each node listens on the host with its name.
	Network *simnet.Network
	// Telemetry and Options may change the settings of each node.
	Telemetry func(*telemetry.Config)
	Options   func(*node.Options)
}

// Node is a running node. A test may close it early.
type Node struct {
	*node.Node

	Telemetry *telemetry.Telemetry
	// Log is printed if the test fails.
	Log *Log
}

// Start starts nodes at the same time, and fails the test if one does not start.
func (l Launcher) Start(t *testing.T, configs ...config.Config) []*Node {
	t.Helper()
	started, errs := make([]*Node, len(configs)), make([]error, len(configs))
	var starting sync.WaitGroup
	for i, cfg := range configs {
		starting.Go(func() { started[i], errs[i] = l.Try(t, cfg) })
	}
	starting.Wait()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	return started
}

// Try starts one node. The result has a log even if there is an error.
func (l Launcher) Try(t *testing.T, cfg config.Config) (n *Node, err error) {
	t.Helper()
	n = &Node{Log: &Log{}}
	t.Cleanup(func() {
		if err := n.stop(); err != nil {
			t.Errorf("close %s: %v", cfg.Node, err)
		}
		if t.Failed() {
			_, _ = io.WriteString(t.Output(), n.Log.String())
		}
	})
	observing := telemetry.Config{Cluster: cfg.Cluster, Node: cfg.Node, Region: cfg.Region, Build: node.Build(), LogOutput: n.Log}
	if l.Telemetry != nil {
		l.Telemetry(&observing)
	}
	if n.Telemetry, err = telemetry.New(observing); err != nil {
		return n, err
	}
	options := node.Options{Config: cfg, Telemetry: n.Telemetry}
	if options.Sockets, err = l.listen(t, cfg); err != nil {
		return n, err
	}
	if l.Options != nil {
		l.Options(&options)
	}
	n.Node, err = node.New(t.Context(), options)
	return n, err
}

func (l Launcher) listen(t *testing.T, cfg config.Config) (s node.Sockets, err error) {
	if l.Network != nil {
		s.Mesh, err = l.Network.ListenPacket(cfg.Node, Port)
		return s, err
	}
	if !loopback.IsSimulated(t) {
		return node.OpenSockets(cfg)
	}
	var errs [6]error
	network := loopback.Of(t)
	s.Dialer = network
	s.Mesh, errs[0] = network.ListenUDP(cfg.Addresses.Mesh)
	s.PublicTCP, errs[1] = network.ListenTCP(cfg.Addresses.Public)
	s.Admin, errs[2] = network.ListenTCP(cfg.Addresses.Admin)
	if !cfg.SharesPort() {
		s.Public, errs[3] = network.ListenUDP(cfg.Addresses.Public)
	}
	if cfg.Browser.Address != "" {
		s.Browser, errs[4] = network.ListenUDP(cfg.Browser.Address)
		s.BrowserTCP, errs[5] = network.ListenTCP(cfg.Browser.Address)
	}
	if err := errors.Join(errs[:]...); err != nil {
		return s, errors.Join(err, s.Close())
	}
	return s, nil
}

func (n *Node) stop() (err error) {
	if n.Node != nil {
		err = n.Close()
	}
	if n.Telemetry != nil {
		err = errors.Join(err, n.Telemetry.Close(context.Background()))
	}
	return err
}

// Log holds what a node has logged. The node cannot write to the test's output directly,
// because the gossip library may still log after the test has ended.
type Log struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}
