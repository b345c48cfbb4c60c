package analytics_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/redisclient"
	"github.com/edgereel/edgereel/analytics/redissink"
	"github.com/edgereel/edgereel/testkit/servers"
)

func connectRedis(t *testing.T, url string) *redisclient.Client {
	t.Helper()
	client, err := redisclient.New(url)
	check(t, err)
	t.Cleanup(func() { client.Close() })
	return client
}

func redisDo(t *testing.T, server *redisclient.Client, command ...any) any {
	t.Helper()
	reply, err := server.Do(t.Context(), command[0].(string), command[1:]...)
	check(t, err)
	return reply
}

func streamEntries(t *testing.T, server *redisclient.Client) (entries []map[string]string) {
	t.Helper()
	for _, entry := range redisDo(t, server, "XRANGE", "events", "-", "+").([]any) {
		fields, err := redis.StringMap(entry.([]any)[1], nil)
		check(t, err)
		entries = append(entries, fields)
	}
	return entries
}

func streamEvents(t *testing.T, server *redisclient.Client) (events []*event) {
	t.Helper()
	for _, entry := range streamEntries(t, server) {
		events = append(events, parseEvent(t, []byte(entry["event"])))
	}
	return events
}

func TestRedis_Refill(t *testing.T) {
	url := servers.Redis(t).URL
	run := func(name string, test func(t *testing.T, l *ledger, server *redisclient.Client, p analytics.Pipeline)) {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				l, server := newLedger(2), connectRedis(t, url)
				redisDo(t, server, "FLUSHALL")
				test(t, l, server, analytics.Pipeline{Name: "redis", Feed: l, Sink: &redissink.Sink{Client: server, Stream: "events", MaxLength: 160}})
			})
		})
	}
	run("only what the stream keeps", func(t *testing.T, l *ledger, server *redisclient.Client, p analytics.Pipeline) {
		service, stop := start(t, p)
		defer stop()
		pause(t, time.Minute)
		l.change(func() { l.down = true })
		var newest []string
		for hour := range 100 { // shard 1 is nine times as busy, and half of its records have no event
			l.pass(time.Hour)
			if ids := slices.Concat(l.add(1, deposits(18)...), l.add(2, deposits(2)...)); hour >= 94 {
				newest = append(newest, ids...)
			}
			l.add(1, make([]string, 18)...)
		}
		redisDo(t, server, "FLUSHALL")
		l.change(func() { l.down = false })
		pause(t, 2*time.Minute)
		stored, status := idsOf(streamEvents(t, server)), service.Status()
		if written := status.Sinks[0].Events + status.Sinks[1].Events; written < 120 || written > 240 || !status.OK {
			t.Errorf("wrote %d of 2000 events to a stream that keeps 160: %+v", written, status)
		}
		if missing := slices.DeleteFunc(newest, func(id string) bool { return slices.Contains(stored, id) }); len(missing) > 0 {
			t.Errorf("the stream lacks %d of the newest 120 events", len(missing))
		}
		if s := status.Sinks[0]; s.StartSeq == 0 || s.SkippedSeqs != s.StartSeq-1 || s.Repeats+status.Sinks[1].Repeats == 0 {
			t.Errorf("the status does not show the refill: %+v", status)
		}
	})
	run("not before the pruned records", func(t *testing.T, l *ledger, server *redisclient.Client, p analytics.Pipeline) {
		ids := l.add(1, deposits(300)...)
		l.add(2, make([]string, 3000)...)
		l.change(func() { l.now.shards[0].prunedTo = 201 })
		service, stop := start(t, p)
		defer stop()
		pause(t, time.Minute)
		if wantIDs(t, "the stream", idsOf(streamEvents(t, server)), ids[200:]); !service.Status().OK {
			t.Errorf("the status is %+v", service.Status())
		}
	})
	run("from_head, and repeated loss", func(t *testing.T, l *ledger, server *redisclient.Client, p analytics.Pipeline) {
		l.add(1, deposits(5)...)
		p.FromHead = true
		service, stop := start(t, p)
		defer stop()
		pause(t, time.Minute)
		var want []string
		for losses := range 4 {
			want = append(want, l.add(1, deposits(2)...)...)
			pause(t, 2*time.Minute)
			wantIDs(t, "the stream", idsOf(streamEvents(t, server)), want)
			if status := service.Status(); status.OK != (losses < 3) || strings.Contains(status.Sinks[0].Error, "lost its data") == status.OK {
				t.Errorf("after %d losses: %+v", losses, status)
			}
			redisDo(t, server, "FLUSHALL")
		}
		if pause(t, 15*time.Minute); !service.Status().OK {
			t.Errorf("long after the last loss: %+v", service.Status())
		}
	})
	run("from_head, and a loss after the start is pruned", func(t *testing.T, l *ledger, server *redisclient.Client, p analytics.Pipeline) {
		p.FromHead = true
		service, stop := start(t, p)
		defer stop()
		pause(t, time.Minute)
		ids := l.add(1, deposits(5)...)
		pause(t, time.Minute)
		l.change(func() { l.now.shards[0].prunedTo = 4 })
		redisDo(t, server, "FLUSHALL")
		pause(t, 2*time.Minute)
		events := streamEvents(t, server)
		if status := service.Status(); !status.OK || len(events) == 0 || events[0].GetKind() != "gap" {
			t.Fatalf("the stream has %v, and the status is %+v", events, status)
		}
		wantIDs(t, "the stream after the gap", idsOf(events[1:]), ids[3:])
	})
	for name, test := range map[string]struct {
		commands [][]any
		repeated int
	}{
		"lost, and created again by a consumer": {[][]any{{"DEL", "events"}, {"XGROUP", "CREATE", "events", "crm", "$", "MKSTREAM"}}, 3},
		"emptied by a consumer":                 {[][]any{{"XTRIM", "events", "MAXLEN", 0}, {"XGROUP", "CREATE", "events", "crm", "$", "MKSTREAM"}}, 0},
	} {
		run(name, func(t *testing.T, l *ledger, server *redisclient.Client, p analytics.Pipeline) {
			ids := l.add(1, deposits(3)...)
			service, stop := start(t, p)
			defer stop()
			pause(t, time.Minute)
			for _, command := range test.commands {
				redisDo(t, server, command...)
			}
			ids = append(ids, l.add(1, deposits(2)...)...)
			pause(t, time.Minute)
			wantIDs(t, "the stream", idsOf(streamEvents(t, server)), ids[3-test.repeated:])
			if s := service.Status(); !s.OK || (s.Sinks[0].Repeats+s.Sinks[1].Repeats > 0) != (test.repeated > 0) {
				t.Errorf("the status is %+v", s)
			}
			redisDo(t, server, "XREADGROUP", "GROUP", "crm", "reader", "STREAMS", "events", ">") // the group is kept
		})
	}
	run("a stream of v0.3.0 continues", func(t *testing.T, l *ledger, server *redisclient.Client, p analytics.Pipeline) {
		ids := slices.Concat(l.add(1, deposits(3)...), l.add(2, "block"))
		redisDo(t, server, "XADD", "events", "*", "event", `{"id":"`+ids[0]+`"}`)
		redisDo(t, server, "HSET", "{events}:cursors", "filled", 1, "1", "1:1:2:"+ids[0])
		p.FromHead = true
		_, stop := start(t, p)
		defer stop()
		pause(t, time.Minute)
		wantIDs(t, "the stream", sorted(idsOf(streamEvents(t, server))), sorted(ids))
		if redisDo(t, server, "HGET", "{events}:cursors", "starts") == nil {
			t.Error("the migration was not recorded")
		}
	})
	run("a full server is trimmed", func(t *testing.T, l *ledger, server *redisclient.Client, p analytics.Pipeline) {
		sink := p.Sink.(*redissink.Sink)
		sink.MaxLength = 10_000
		_, stop := start(t, p)
		l.add(1, deposits(3000)...)
		pause(t, time.Minute)
		stop()
		_, info, _ := strings.Cut(string(redisDo(t, server, "INFO", "memory").([]byte)), "used_memory:")
		used, err := strconv.Atoi(strings.Fields(info)[0])
		check(t, err)
		redisDo(t, server, "CONFIG", "SET", "maxmemory", strconv.Itoa(used-500_000))
		last := l.add(1, "block")[0]
		for _, sink.MaxLength = range []int64{10_000, 100} {
			service, stop := start(t, p)
			pause(t, 5*time.Second)
			stop()
			if stored := idsOf(streamEvents(t, server)); slices.Contains(stored, last) != (sink.MaxLength == 100) || service.Status().OK != (sink.MaxLength == 100) {
				t.Errorf("with max_length %d, the stream has %d entries: %+v", sink.MaxLength, len(stored), service.Status())
			}
		}
	})
}
