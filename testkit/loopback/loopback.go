// Package loopback runs a test in virtual time, with UDP and TCP on 127.0.0.1 in memory.
// The clock advances only while every goroutine waits, so a busy machine cannot cause a
// timeout or an election.
//
// Helpers that open their sockets through [Of] or [Context] work both in such a test and in
// real time. A goroutine that waits for a real socket, a process or a mutex stops the virtual
// clock. [SetPath] makes a path slow or lossy. For failures of whole hosts, use package simnet.
package loopback

import (
	"context"
	"net"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport/sockets"
)

// networks maps each test that Simulate is running to its *network.
var networks sync.Map

// initGlobals makes the resolver and package signal create their global channels. If their
// first use were in a bubble, any use outside that bubble would crash the process.
var initGlobals = sync.OnceFunc(func() {
	_, _ = net.DefaultResolver.LookupNetIP(context.Background(), "ip", "localhost")
	_, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	stop()
})

// Simulate runs a test in a synctest bubble that has its own loopback network. The test
// must not call t.Parallel or t.Run; see [Step].
func Simulate(t *testing.T, test func(*testing.T)) {
	t.Helper()
	SimulateFrom(t, time.Time{}, test)
}

// SimulateFrom is Simulate with a clock that starts at the given time instead of in the
// year 2000. It is for a test that uses the files of an earlier one.
func SimulateFrom(t *testing.T, start time.Time, test func(*testing.T)) {
	t.Helper()
	initGlobals()
	defer watchForHang(t.Name()).Stop()
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(start))
		n := newNetwork()
		networks.Store(t, n)
		t.Cleanup(func() {
			networks.Delete(t)
			n.close()
			<-time.After(time.Minute) // the gossip library does not wait for its probes
		})
		test(t)
	})
}

// Step runs a named part of a test, because a bubble allows no subtests. If the step
// calls t.Fatal or t.Skip, the whole test stops.
func Step(t *testing.T, name string, step func(*testing.T)) {
	t.Helper()
	t.Log("step:", name)
	step(t)
}

// IsSimulated reports whether Simulate is running the test.
func IsSimulated(tb testing.TB) bool {
	_, ok := networks.Load(tb)
	return ok
}

// Context returns the test's context, which carries its simulated network if it has one.
// Clients and commands that start with this context use that network.
func Context(tb testing.TB) context.Context {
	if n, ok := networks.Load(tb); ok {
		return sockets.With(tb.Context(), n.(*network))
	}
	return tb.Context()
}

// Of returns the test's simulated network, or else the operating system's.
func Of(tb testing.TB) sockets.Network { return sockets.From(Context(tb)) }

// TickingClock returns a time.Now that also advances by a nanosecond whenever it is read.
// It is for code that measures computation or disk writes, which take no virtual time.
func TickingClock() func() time.Time {
	var readings atomic.Int64
	return func() time.Time { return time.Now().Add(time.Duration(readings.Add(1))) }
}
