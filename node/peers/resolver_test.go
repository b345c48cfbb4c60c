package peers

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/mesh/membership"
)

// nameWorld has a node's metadata, and a DNS server that knows only the name "b".
type nameWorld struct {
	*Resolver
	t     *testing.T
	marks sync.Map
	// response is a list of IP addresses, "refuse" or "hang".
	response atomic.Value
	failing  atomic.Bool
	stop     func()
}

func (w *nameWorld) Mark(key string) ([]byte, bool) {
	value, ok := w.marks.Load(key)
	data, _ := value.([]byte)
	return data, ok
}

func (w *nameWorld) SetMark(key string, value []byte) error {
	w.marks.Store(key, value)
	return nil
}

func (w *nameWorld) serve(ctx context.Context, _, _ string) ([]netip.Addr, error) {
	response := w.response.Load().(string)
	if response == "hang" {
		<-ctx.Done()
	}
	if ips := addresses(response); ips != nil {
		return ips, nil
	}
	return nil, errors.New("no response")
}

func addresses(list string) (ips []netip.Addr) {
	for _, text := range strings.Fields(list) {
		if ip, err := netip.ParseAddr(text); err == nil {
			ips = append(ips, ip)
		}
	}
	return ips
}

// restart also sets what DNS responds from now on.
func (w *nameWorld) restart(response string, watched ...string) {
	if w.stop != nil {
		synctest.Wait()
		w.stop()
	}
	w.response.Store(response)
	r := NewResolver(ResolverConfig{Lookup: w.serve, Store: w, Report: func(_ string, _ []netip.Addr, failing bool) { w.failing.Store(failing) }, Log: slog.New(slog.DiscardHandler)})
	ctx, cancel := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	running.Go(func() { r.Run(ctx, func() (_, _ []string) { return watched, nil }) })
	w.Resolver, w.stop = r, func() { cancel(); running.Wait(); _ = r.Close() }
	synctest.Wait()
}

// want checks a lookup, which must fail if ips is empty.
func (w *nameWorld) want(ips string, within time.Duration) {
	w.t.Helper()
	began := time.Now()
	got, err := w.LookupHost(w.t.Context(), "b")
	if !slices.Equal(got, addresses(ips)) || (err == nil) != (ips != "") || time.Since(began) > within {
		w.t.Errorf("got %v, %v after %s; want %q within %s", got, err, time.Since(began), ips, within)
	}
}

func TestResolver_UsesTheLastKnownAddress(t *testing.T) {
	for _, failure := range []string{"refuse", "hang"} {
		synctest.Test(t, func(t *testing.T) {
			w := &nameWorld{t: t}
			defer func() { w.stop() }()
			w.restart(failure, "b:1")
			w.want("", unknownWait)

			w.restart("10.0.0.1", "b:1") // nobody asks before DNS fails
			w.restart(failure, "b:1")
			w.want("10.0.0.1", knownWait)
			w.want("10.0.0.1", 0)
			<-time.After(lookupTimeout)
			if synctest.Wait(); !w.failing.Load() {
				t.Errorf("%s is not reported", failure)
			}

			w.response.Store("10.0.0.2")
			<-time.After(lookupTimeout + refreshEvery)
			if w.failing.Load() {
				t.Error("the report stays")
			}
			w.response.Store("10.0.0.3")
			w.want("10.0.0.3", 0)

			w.restart(failure) // the node has left
			w.restart(failure, "b:1")
			w.want("", unknownWait)
		})
	}
}

func TestResolver_FollowsGossipWithoutDNS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &nameWorld{t: t}
		defer func() { w.stop() }()
		meet := func(ip string) { w.Meet(membership.Member{Mesh: "b:1", IP: netip.MustParseAddr(ip)}) }
		w.restart("refuse", "b:1")
		meet("100::1")
		w.want("", 0)
		meet("10.0.0.1")
		w.want("10.0.0.1", 0)

		w.restart("10.0.0.2", "b:1") // the record follows a move
		w.restart("refuse", "b:1")
		meet("10.0.0.1")
		w.want("10.0.0.2", 0)
		meet("10.0.0.3")
		w.want("10.0.0.3 10.0.0.2", 0)
		meet("10.0.0.2")
		w.want("10.0.0.2 10.0.0.3", 0)
		w.response.Store("10.0.0.2")
		w.want("10.0.0.2", 0)
	})
}

func TestResolver_HalfAResponseKeepsTheOtherFamily(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &nameWorld{t: t}
		defer func() { w.stop() }()
		w.marks.Store(hostsKey, []byte(`{"b":{"ips":["2001:db8::1","10.0.0.1"],"announced":"10.0.0.1"}}`)) // as v0.8.0 stores it
		for _, step := range [][2]string{
			{"refuse", "2001:db8::1 10.0.0.1"},
			{"2001:db8::2", "2001:db8::2 10.0.0.1"},
			{"10.0.0.2 10.0.0.3", "10.0.0.2 10.0.0.3 2001:db8::2"},
			{"2001:db8::3 10.0.0.4", "2001:db8::3 10.0.0.4"},
			{"::ffff:10.0.0.9", "::ffff:10.0.0.9 2001:db8::3 10.0.0.4"},
		} {
			w.restart(step[0], "b:1")
			w.want(step[1], 0)
			w.restart("refuse", "b:1")
			w.want(step[1], 0)
		}
	})
}
