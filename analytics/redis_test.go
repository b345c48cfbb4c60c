package analytics_test

import (
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/redissink"
	"github.com/edgereel/edgereel/testkit/servers"
)

func TestRedis(t *testing.T) {
	server := connectRedis(t, servers.Redis(t).URL)
	ctx, sink := t.Context(), &redissink.Sink{Client: server, Stream: "events", MaxLength: 1000}
	// fill runs two instances, and returns the stream's ids with "rewind" for a rewind.
	fill := func(h history) (ids []string) {
		var instances sync.WaitGroup
		for _, h.batchSize = range []uint64{3, 7} {
			own := h
			instances.Go(func() {
				for err := own.copyTo(ctx, sink); err != nil; err = own.copyTo(ctx, sink) {
					if !errors.Is(err, analytics.ErrCursorMoved) {
						t.Error(err)
						return
					}
				}
			})
		}
		instances.Wait()
		for _, entry := range streamEntries(t, server) {
			if entry["kind"] == "rewind" {
				entry["id"] = "rewind"
			}
			ids = append(ids, entry["id"])
		}
		return ids
	}
	for _, scope := range []string{"first", "second"} {
		if stored, err := analytics.Scoped(sink).ClaimScope(ctx, scope); stored != "first" {
			t.Errorf("the stream's scope is %q: %v", stored, err)
		}
	}
	a := newHistory(100)
	wantIDs(t, "the stream", fill(a), a.ids())
	for _, loss := range [][]any{{"FLUSHALL"}, {"DEL", "events"}, {"DEL", "{events}:cursors"}} {
		redisDo(t, server, loss...)
		wantIDs(t, "the refilled stream", fill(a), a.ids())
	}
	b := a.restored(90, "b", 95)
	wantIDs(t, "the stream after a restore", fill(b), slices.Concat(a.ids(), []string{"rewind"}, b.ids()[90:]))

	large := newHistory(4096)
	large.batchSize, sink.Stream = 4096, "large"
	check(t, large.copyTo(ctx, sink))
	if n := redisDo(t, server, "XLEN", "large").(int64); n < 1000 || n > 1200 {
		t.Errorf("the stream has %d entries, want about 1000", n)
	}

	sink.Stream = "orders"
	redisDo(t, server, "XADD", "orders", "*", "order", "1")
	if err := a.copyTo(ctx, sink); err == nil || redisDo(t, server, "XLEN", "orders").(int64) != 1 {
		t.Errorf("the sink changed another program's stream: %v", err)
	}
}
