package experiment

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/peers/reach"
)

const (
	// portInterval is the pause between two checks of a port. It counts as closed after
	// portFailures failed checks in a row.
	portInterval = time.Second
	portFailures = 2
)

// Port is a TCP port of an existing cluster. The test players prefer QUIC, so the run checks
// separately that other callers can connect.
type Port struct {
	Node    string `json:"node"`
	Kind    string `json:"kind"` // API or browser
	Address string `json:"address"`
	// Checked is false if the runner reached no node's browser port, so that the verdict does not cover it.
	Checked bool `json:"checked"`
}

// watchedPort counts the latest failed checks of a port.
type watchedPort struct {
	reach.Port
	failures atomic.Int32
}

func (p *watchedPort) check(ctx context.Context) {
	if p.Check(ctx) == nil {
		p.failures.Store(0)
	} else {
		p.failures.Add(1)
	}
}

func (p *watchedPort) poll(ctx context.Context) {
	for wait.For(ctx, portInterval) {
		p.check(ctx)
	}
}

func (p *watchedPort) isClosed() bool { return p.failures.Load() >= portFailures }

func (p *watchedPort) problem() string {
	return fmt.Sprintf("the %s port of %s (%s) is closed on TCP, which locks out %s", p.Kind, p.Node, p.Address, p.Callers())
}

// inspectPorts chooses the ports to watch, and warns of closed ones. A runner in a private network
// may have no route to the browser ports, so it leaves them out if it reaches none.
func (in *existing) inspectPorts(ctx context.Context) {
	for _, p := range in.advertised {
		in.watched = append(in.watched, &watchedPort{Port: p})
	}
	_ = allAtOnce(len(in.watched), func(n int) error { // it cannot fail
		for range portFailures {
			in.watched[n].check(ctx)
		}
		return nil
	})
	isBrowser := func(p *watchedPort) bool { return p.Kind == reach.Browser }
	reachesBrowsers := slices.ContainsFunc(in.watched, func(p *watchedPort) bool { return isBrowser(p) && !p.isClosed() })
	if !reachesBrowsers && slices.ContainsFunc(in.watched, isBrowser) {
		in.watched = slices.DeleteFunc(in.watched, isBrowser)
		in.warn("this machine reaches no node's browser port, so the verdict will not cover browsers")
	}
	for _, p := range in.watched {
		if p.isClosed() {
			in.warn("%s; the run injects no fault until it is open", p.problem())
		}
	}
}

// closedPort describes a closed port of one of the nodes, or returns "".
func (in *existing) closedPort(nodes []string) string {
	for _, p := range in.watched {
		if p.isClosed() && slices.Contains(nodes, p.Node) {
			return p.problem()
		}
	}
	return ""
}

// listPorts returns the ports for the timeline.
func (in *existing) listPorts() (all []Port) {
	for _, p := range in.advertised {
		checked := slices.ContainsFunc(in.watched, func(w *watchedPort) bool { return w.Port == p })
		all = append(all, Port{Node: p.Node, Kind: p.Kind, Address: p.Address, Checked: checked})
	}
	return all
}
