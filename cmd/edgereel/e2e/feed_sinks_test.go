//go:build unix

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/servers"
)

type feedEvent struct {
	ID, Kind, Operator string
	Shard, Epoch       uint32
	TransactionID      string `json:"transaction_id"`
	Seq                uint64 `json:"seq,string"`
	ClosesRound        bool   `json:"closes_round"`
}

func printedEvents(t *testing.T, lines string) (events []feedEvent) {
	t.Helper()
	for line := range strings.Lines(lines) {
		var printed struct{ Event feedEvent }
		if err := json.Unmarshal([]byte(line), &printed); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		events = append(events, printed.Event)
	}
	return events
}

// validIDs applies the rewinds, and returns the sorted ids of the remaining events.
func validIDs(events []feedEvent) (ids []string) {
	var valid []feedEvent
	for _, e := range events {
		if e.Kind == "rewind" {
			valid = slices.DeleteFunc(valid, func(old feedEvent) bool { return old.Shard == e.Shard && old.Seq > e.Seq })
		} else {
			valid = append(valid, e)
		}
	}
	for _, e := range valid {
		ids = append(ids, e.ID)
	}
	slices.Sort(ids)
	return ids
}

// feedSinks is a cluster with PostgreSQL, a Parquet directory, a Redis stream and a webhook.
type feedSinks struct {
	*hosts

	redis                   *servers.Server
	databaseURL, webhookURL string
	// webhookKinds is empty if the webhook gets all kinds.
	webhookKinds []string

	mu         sync.Mutex
	received   []feedEvent
	duplicates int
}

func newFeedSinks(h *hosts, databaseURL string, webhookKinds ...string) *feedSinks {
	s := &feedSinks{hosts: h, redis: servers.Redis(h.t), databaseURL: databaseURL, webhookKinds: webhookKinds}
	receiver := httptest.NewServer(s)
	s.t.Cleanup(receiver.Close)
	s.webhookURL = receiver.URL
	s.must(os.Mkdir(filepath.Join(s.home, "lake"), 0o700))
	return s
}

// configure writes the service's settings for the current cluster, and issues its token.
func (s *feedSinks) configure(tokenFlags ...string) {
	hasFlag := strings.Contains(s.runAny("cluster", "issue-token", "--help").stdout, "--all-brands") // releases up to v0.8.0 lack it
	if hasFlag && !slices.Contains(tokenFlags, "--operator") {
		tokenFlags = append(tokenFlags, "--all-brands")
	}
	token := s.ok(s.run(append([]string{"cluster", "issue-token", "analytics", "--role", "auditor"}, tokenFlags...)...))
	s.must(os.WriteFile(filepath.Join(s.home, "analytics.token"), []byte(token), 0o600))
	s.must(os.WriteFile(filepath.Join(s.home, "analytics.yaml"), fmt.Appendf(nil, `
cluster: %q
token: {file: analytics.token}
admin: 127.0.0.1:0
database: %q
parquet: {url: lake, flush_interval: 3s}
redis: {url: %q, stream: events}
webhook_state: {url: lake}
webhooks: [{operator: acme, url: %q, secret: whsec_%s, kinds: [%s]}]
`, filepath.Join(s.dir, "cluster.json"), s.databaseURL, s.redis.URL, s.webhookURL, strings.Repeat("A", 32), strings.Join(s.webhookKinds, ", ")), 0o600))
}

func (s *feedSinks) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var message struct{ Data feedEvent }
	if json.NewDecoder(r.Body).Decode(&message) != nil {
		return // the sender was killed
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.received, message.Data) {
		s.duplicates++
	} else {
		s.received = append(s.received, message.Data)
	}
}

func (s *feedSinks) deliveries() (ids []string, duplicates int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return validIDs(s.received), s.duplicates
}

// tool returns the lines that a program prints. After a failure, they include the error.
func (s *feedSinks) tool(program string, args ...string) []string {
	command := exec.CommandContext(s.t.Context(), program, args...)
	command.Dir = s.home
	out, err := command.CombinedOutput()
	if err != nil {
		out = fmt.Append(out, err)
	}
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' || r == '\r' })
}

func (s *feedSinks) duckDB(query string) []string {
	return s.tool(servers.DuckDB(s.t), "-csv", "-noheader", "-c", query)
}

func (s *feedSinks) psql(query string) []string {
	return s.tool("env", "LC_ALL=C", "psql", "--no-psqlrc", "--csv", "--tuples-only", "-c", query, s.databaseURL)
}

func (s *feedSinks) parquetIDs(dir string) []string {
	return s.duckDB("SELECT id FROM 'lake/" + dir + "/*/*.parquet' ORDER BY id")
}

func (s *feedSinks) redisIDs() []string {
	var events []feedEvent
	for _, line := range s.tool("redis-cli", "-u", s.redis.URL, "XRANGE", "events", "-", "+") {
		if e := (feedEvent{}); line[0] == '{' && json.Unmarshal([]byte(line), &e) == nil {
			events = append(events, e)
		}
	}
	return validIDs(events)
}

func (s *feedSinks) follow(flags ...string) []feedEvent {
	return printedEvents(s.t, s.ok(s.run(append([]string{"ledger", "follow", "--until-head"}, flags...)...)))
}

func (s *feedSinks) startService() *process {
	return launch(s.t, s.command("analytics", "run", "--config", "analytics.yaml"), syscall.SIGTERM)
}

// sqlPositions returns the positions of the steps, settlements and payments in PostgreSQL.
func (s *feedSinks) sqlPositions() []string {
	return slices.Sorted(slices.Values(s.psql(`SELECT shard, epoch, seq FROM rounds WHERE seq = opened_seq OR kind <> 'play'
		UNION ALL SELECT shard, epoch, seq FROM steps WHERE kind = 'play' UNION ALL SELECT shard, epoch, seq FROM transactions`)))
}

// compareEvents checks that every sink has its share of the events exactly once.
func (s *feedSinks) compareEvents(events []feedEvent) error {
	var positions, own []string
	for _, e := range events {
		if e.Kind == "play" || e.ClosesRound || e.TransactionID != "" {
			positions = append(positions, fmt.Sprintf("%d,%d,%d", e.Shard, e.Epoch, e.Seq))
		}
		if e.Kind == "new_epoch" || e.Operator == "acme" && (len(s.webhookKinds) == 0 || slices.Contains(s.webhookKinds, e.Kind)) {
			own = append(own, e.ID)
		}
	}
	ids := validIDs(events)
	for _, sink := range []struct {
		name string
		read func() []string
		want []string
	}{
		{"PostgreSQL", s.sqlPositions, positions},
		{"the webhook", func() []string { delivered, _ := s.deliveries(); return delivered }, own},
		{"Parquet", func() []string { return s.parquetIDs("events") }, ids},
		{"Redis", s.redisIDs, ids},
	} {
		slices.Sort(sink.want)
		if got := sink.read(); len(got) == 0 || !slices.Equal(got, sink.want) {
			return fmt.Errorf("the %d events in %s differ from the ledger's %d; they begin with %v", len(got), sink.name, len(sink.want), got[:min(len(got), 20)])
		}
	}
	return nil
}

// awaitLedger waits until every sink has each event exactly once, and then compares the
// totals with those of `ledger verify`. Nobody may be playing. It returns the events' ids.
func (s *feedSinks) awaitLedger(v verdict, service *process) []string {
	s.t.Helper()
	var events []feedEvent
	var err error
	poll.UntilOrReport(s.t, func() string { return fmt.Sprintf("%v\n%s", err, &service.stderr) }, 2*time.Minute, func() bool {
		events = s.follow()
		err = s.compareEvents(events)
		return err == nil
	})
	s.t.Logf("every sink has its share of %d events", len(events))
	s.checkTotals(v.Totals)
	return validIDs(events)
}
