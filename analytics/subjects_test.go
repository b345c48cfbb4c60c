package analytics_test

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/parquetsink"
	"github.com/edgereel/edgereel/analytics/redissink"
	"github.com/edgereel/edgereel/analytics/settings"
	"github.com/edgereel/edgereel/analytics/sqlstore"
	"github.com/edgereel/edgereel/analytics/webhook"
	"github.com/edgereel/edgereel/testkit/servers"
)

func parquetSubject(_ *testing.T, f *faults) func(*testing.T, *ledger) subject {
	return func(t *testing.T, l *ledger) subject {
		lake := newWatchedLake(t, l)
		return subject{
			settles: 10 * time.Minute,
			open: func(killed *atomic.Bool) (analytics.Sink, func()) {
				return parquetsink.New(faultyStore{lake, f, killed}, time.Second), func() {}
			},
			lose:   func(rng *rand.Rand) { lake.lose([]string{"", "cursors/1", "complete"}[rng.IntN(3)]) },
			verify: func([]*event) { lake.verifyFinished() },
		}
	}
}

// consumer applies messages as the guide tells the reader of a stream or the receiver of a webhook to.
type consumer struct {
	valid   []*event
	notices map[string]bool
}

// apply reports whether the message is new.
func (c *consumer) apply(e *event) bool {
	if c.notices[e.GetId()] || slices.Contains(idsOf(c.valid), e.GetId()) {
		return false
	}
	c.valid = slices.DeleteFunc(c.valid, func(old *event) bool {
		return old.GetShard() == e.GetShard() && (e.GetKind() == "rewind" && old.GetSeq() > e.GetSeq() || e.GetKind() == "new_epoch" && old.GetSeq() >= e.GetSeq())
	})
	if e.GetKind() == "rewind" {
		c.notices[e.GetId()] = true
	} else {
		c.valid = append(c.valid, e)
	}
	return true
}

func parseEvent(t *testing.T, text []byte) *event {
	t.Helper()
	e := &event{}
	if err := protojson.Unmarshal(text, e); err != nil {
		t.Error(err)
	}
	return e
}

// serveOnce starts a receiver that keeps no connection open, which would stop a bubble's time.
func serveOnce(t *testing.T, handle func(w http.ResponseWriter, e *event)) string {
	t.Helper()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		var message struct{ Data json.RawMessage }
		if body, err := io.ReadAll(req.Body); err == nil && json.Unmarshal(body, &message) == nil {
			handle(w, parseEvent(t, message.Data))
		}
	}))
	server.Config.SetKeepAlivesEnabled(false)
	server.Config.ReadHeaderTimeout = time.Second // a canceled request can leave an unused connection
	server.Start()
	t.Cleanup(server.Close)
	return server.URL
}

func webhookSubject(t *testing.T, f *faults, fromHead bool) func(*testing.T, *ledger) subject {
	var mu sync.Mutex
	received := consumer{notices: map[string]bool{}}
	url := serveOnce(t, func(w http.ResponseWriter, e *event) {
		mu.Lock()
		defer mu.Unlock()
		lost := f.strike(1)
		if !lost {
			received.apply(e)
		}
		if lost || f.strike(1) {
			w.WriteHeader(http.StatusBadGateway)
		}
	})
	return func(t *testing.T, _ *ledger) subject {
		store := newDir(t)
		return subject{
			fromHead: fromHead,
			open: func(killed *atomic.Bool) (analytics.Sink, func()) {
				cfg := settings.Webhook{Name: "acme", URL: settings.Secret{Value: url}, Secret: settings.Secret{Value: newSecret}}
				sink, err := webhook.New(cfg, faultyStore{store, f, killed})
				check(t, err)
				return sink, func() { _ = sink.Close() } // it fails if the instance is killed
			},
			lose: func(rng *rand.Rand) {
				check(t, os.RemoveAll(filepath.Join(store.Root, "webhooks", []string{"", "acme/1.json"}[rng.IntN(2)])))
			},
			verify: func(want []*event) {
				mu.Lock()
				defer mu.Unlock()
				got := idsOf(received.valid)
				if fromHead { // a restore can bring back an event from before the start
					got = slices.DeleteFunc(got, func(id string) bool { return !slices.Contains(idsOf(want), id) })
				}
				wantIDs(t, "the receiver", sorted(got), sorted(idsOf(want)))
			},
		}
	}
}

func redisSubject(t *testing.T, f *faults, server *servers.Server) func(*testing.T, *ledger) subject {
	proxy := faultyProxy(t, f, server.URL)
	return func(t *testing.T, _ *ledger) subject {
		direct := connectRedis(t, server.URL)
		redisDo(t, direct, "FLUSHALL")
		return subject{
			open: func(*atomic.Bool) (analytics.Sink, func()) {
				client := connectRedis(t, proxy.String())
				return &redissink.Sink{Client: client, Stream: "events", MaxLength: 10_000}, func() { client.Close() }
			},
			lose: func(rng *rand.Rand) {
				redisDo(t, direct, [][]any{{"FLUSHALL"}, {"DEL", "events"}, {"DEL", "{events}:cursors"}}[rng.IntN(3)]...)
			},
			verify: func(want []*event) {
				reader := consumer{notices: map[string]bool{}}
				for _, e := range streamEvents(t, direct) {
					if !reader.apply(e) {
						t.Errorf("the stream has %v twice", e)
					}
				}
				wantIDs(t, "the stream", sorted(idsOf(reader.valid)), sorted(idsOf(want)))
			},
		}
	}
}

func sqliteSubject(*testing.T, *faults) func(*testing.T, *ledger) subject {
	return func(t *testing.T, _ *ledger) subject {
		dir := t.TempDir()
		path := filepath.Join(dir, "analytics.db")
		return sqlSubject(t, path, "sqlite", path, func() {
			check(t, os.RemoveAll(dir))
			check(t, os.Mkdir(dir, 0o700))
		})
	}
}

func postgresSubject(t *testing.T, f *faults, server *servers.Server) func(*testing.T, *ledger) subject {
	proxy := faultyProxy(t, f, server.URL)
	return func(t *testing.T, _ *ledger) subject {
		wipe := func() {
			db, err := sql.Open("pgx", server.URL)
			check(t, err)
			defer db.Close()
			_, err = db.ExecContext(t.Context(), "DROP SCHEMA public CASCADE; CREATE SCHEMA public")
			check(t, err)
		}
		wipe()
		return sqlSubject(t, proxy.String(), "pgx", server.URL, wipe)
	}
}

func sqlSubject(t *testing.T, database, driver, source string, wipe func()) subject {
	return subject{
		needsRestart: true,
		open: func(*atomic.Bool) (analytics.Sink, func()) {
			store, err := sqlstore.Open(sqlstore.Config{Database: database})
			check(t, err)
			return store, func() { store.Close() }
		},
		lose: func(*rand.Rand) { wipe() },
		verify: func(events []*event) {
			db, err := sql.Open(driver, source)
			check(t, err)
			defer db.Close()
			rows, err := db.QueryContext(t.Context(), "SELECT transaction_id FROM transactions UNION ALL SELECT 'sum ' || sum(change_minor) FROM daily_balances")
			check(t, err)
			defer rows.Close()
			var got, want []string
			for rows.Next() {
				var id string
				check(t, rows.Scan(&id))
				got = append(got, id)
			}
			check(t, rows.Err())
			var sumMinor int64
			for _, e := range events {
				if e.GetKind() == "deposit" {
					want, sumMinor = append(want, e.GetId()), sumMinor+e.GetChangeMinor()
				}
			}
			wantIDs(t, "the payments and their sum", sorted(got), sorted(append(want, fmt.Sprint("sum ", sumMinor))))
		},
	}
}
