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
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/testkit/servers"
	"github.com/edgereel/edgereel/internal/testkit/tier"
)

type feedEvent struct {
	ID, Kind, Operator string
	Shard              uint32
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

// feedSinks is a cluster with a Parquet directory, a Redis stream and a webhook.
type feedSinks struct {
	*hosts

	redis *servers.Server

	mu         sync.Mutex
	received   []feedEvent
	duplicates int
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

// tool returns the words that a program prints. A failure shows as missing events.
func (s *feedSinks) tool(program string, args ...string) []string {
	command := exec.CommandContext(s.t.Context(), program, args...)
	command.Dir = s.home
	out, _ := command.Output()
	return strings.Fields(string(out))
}

func (s *feedSinks) parquetIDs(dir string) []string {
	return s.tool(servers.DuckDB(s.t), "-csv", "-noheader", "-c", "SELECT id FROM 'lake/"+dir+"/*/*.parquet' ORDER BY id")
}

func (s *feedSinks) redisIDs() []string {
	var events []feedEvent
	for _, word := range s.tool("redis-cli", "-u", s.redis.URL, "XRANGE", "events", "-", "+") {
		if e := (feedEvent{}); json.Unmarshal([]byte(word), &e) == nil {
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

// awaitComplete waits until the ledger has the given rounds, and every sink has its events once.
func (s *feedSinks) awaitComplete(rounds int, service *process) (ids []string) {
	s.t.Helper()
	var state string
	eventually(s.t, 2*time.Minute, func() string { return state + service.stderr.String() }, func() bool {
		events := s.follow()
		ids = validIDs(events)
		closed := len(slices.DeleteFunc(events, func(e feedEvent) bool { return !e.ClosesRound }))
		parquet, redis, own := s.parquetIDs("events"), s.redisIDs(), validIDs(s.follow("--operator", "acme"))
		delivered, _ := s.deliveries()
		state = fmt.Sprintf("%d rounds and %d events; Parquet has %d, Redis %d, the webhook %d of %d\n", closed, len(ids), len(parquet), len(redis), len(delivered), len(own))
		return closed == rounds && slices.Equal(parquet, ids) && slices.Equal(redis, ids) && slices.Equal(delivered, own)
	})
	s.t.Log(state)
	return ids
}

func TestLong_ChangeFeed(t *testing.T) {
	tier.Long(t)
	target, key := t.TempDir(), filepath.Join(t.TempDir(), "key.txt")
	recipient, err := exec.CommandContext(t.Context(), program(t), "backup", "keygen", "--out", key).Output()
	if err != nil {
		t.Fatal(err)
	}
	s := &feedSinks{redis: servers.Redis(t)}
	s.hosts = startHostsOf(t, program(t), fmt.Sprintf("backup: {target: {url: %q}, recipients: [%s]}\n", target, strings.TrimSpace(string(recipient))))
	receiver := httptest.NewServer(s)
	t.Cleanup(receiver.Close)
	s.must(os.Mkdir(filepath.Join(s.home, "lake"), 0o700))
	s.must(os.WriteFile(filepath.Join(s.home, "analytics.yaml"), fmt.Appendf(nil, `
cluster: %q
token: {file: token}
admin: 127.0.0.1:0
parquet: {url: lake, flush_interval: 500ms}
redis: {url: %q, stream: events}
webhook_state: {url: lake}
webhooks: [{operator: acme, url: %q, secret: whsec_%s}]
`, filepath.Join(s.dir, "cluster.json"), s.redis.URL, receiver.URL, strings.Repeat("A", 32)), 0o600))
	issue := func(flags ...string) {
		token := s.ok(s.run(append([]string{"cluster", "token", "analytics", "--role", "auditor"}, flags...)...))
		s.must(os.WriteFile(filepath.Join(s.home, "token"), []byte(token), 0o600))
	}
	play := func() {
		s.ok(s.run("play", "--game", "comet-spins", "--rounds", "60", "--players", "3", "--pause", "50ms"))
	}
	issue("--operator", "acme")
	s.refused(s.runAny("analytics", "run", "--config", "analytics.yaml"), "limited to operator acme")

	issue("--for", "10s")
	first := s.startService()
	eventually(t, 2*time.Minute, first.stderr.String, func() bool { return strings.Contains(first.stderr.String(), "token_expired") })
	issue()
	play()
	s.awaitComplete(60, first)

	second := s.startService()
	live := launch(t, s.command("ledger", "follow", "--cluster", filepath.Join(s.dir, "cluster.json"), "--cursor-file", "cursors"), syscall.SIGTERM)
	for _, node := range founders {
		s.hand[node].end(t, syscall.SIGKILL)
		play()
		first.end(t, syscall.SIGKILL)
		first, second = second, s.startService()
		s.start(node)
		s.awaitLog(node, "node started")
		s.awaitVoters(founders...)
	}
	s.redis.Stop()
	s.redis.Start()
	s.ok(s.run("backup", "now"))
	earlier := filepath.Join(t.TempDir(), "backup")
	eventually(t, time.Minute, text("the backup cannot be copied"), func() bool { return os.RemoveAll(earlier) == nil && os.CopyFS(earlier, os.DirFS(target)) == nil })
	play()
	before := s.awaitComplete(300, first)
	for _, p := range []*process{first, second, live} {
		if p.end(t, syscall.SIGTERM); p.code() != 0 {
			t.Errorf("exit code %d: %s", p.code(), &p.stderr)
		}
	}

	s.restore(earlier, key)
	issue()
	first = s.startService()
	after := s.awaitComplete(240, first)
	lost := slices.DeleteFunc(before, func(id string) bool { return slices.Contains(after, id) })
	if void := s.parquetIDs("void"); len(lost) < 60 || !slices.Equal(void, lost) {
		t.Errorf("%d events were lost, and %d are void", len(lost), len(void))
	}
	if printed := validIDs(append(printedEvents(t, live.stdout.String()), s.follow("--cursor-file", "cursors")...)); !slices.Equal(printed, after) {
		t.Errorf("ledger follow printed %d valid events, want %d", len(printed), len(after))
	}

	_, duplicates := s.deliveries()
	duplicates += len(s.follow("--shard", "1", "--operator", "acme"))
	s.ok(s.runAny("analytics", "replay", "--config", "analytics.yaml", "--webhook", "acme", "--after", "1:0"))
	eventually(t, time.Minute, text("the replay is incomplete"), func() bool { _, n := s.deliveries(); return n >= duplicates })

	s.ok(s.run("cluster", "revoke", "holder", "analytics"))
	eventually(t, time.Minute, first.stderr.String, func() bool { return strings.Contains(first.stderr.String(), "token_revoked") })

	s.followAsSigningOperator()
}

func (s *feedSinks) followAsSigningOperator() {
	want := validIDs(s.follow("--operator", "acme"))
	s.tool("openssl", "genpkey", "-algorithm", "ed25519", "-out", "signing.pem")
	s.tool("openssl", "pkey", "-in", "signing.pem", "-pubout", "-out", "signing.pub.pem")
	file := s.readFile()
	file.OperatorToken = s.ok(s.run("cluster", "token", "acme", "--role", "operator"))
	s.ok(s.run("operator", "access", "acme", "--add-key", "signing.pub.pem", "--require-signatures", "true"))
	s.must(clusterfile.Write(file.Path, file))
	eventually(s.t, time.Minute, text("an unsigned request is served"), func() bool {
		return strings.Contains(s.run("ledger", "follow", "--until-head").stderr, "signature_missing")
	})
	file.SigningKey = filepath.Join(s.home, "signing.pem")
	s.must(clusterfile.Write(file.Path, file))
	if got := validIDs(s.follow()); !slices.Equal(got, want) {
		s.t.Errorf("the operator got %d events, want %d", len(got), len(want))
	}
}

// restore replaces the cluster with one from a backup.
func (s *feedSinks) restore(target, key string) {
	plan := "cluster: prod-2\noperators: [{id: acme, jurisdiction: MT}]\nnodes:\n"
	for _, node := range founders {
		s.hand[node].end(s.t, syscall.SIGKILL)
		plan += fmt.Sprintf("  - {node: %s, region: %s, address: %q}\n", node, regionOf(node), s.address(node))
	}
	s.must(os.RemoveAll(s.dir))
	s.must(os.WriteFile(filepath.Join(s.home, "plan.yaml"), []byte(plan), 0o600))
	s.ok(s.runAny("backup", "restore", "--target", target, "--identity", key, "--plan", "plan.yaml", "--out", s.dir, "--yes"))
	for _, node := range founders {
		s.start(node)
	}
	s.awaitVoters(founders...)
}

func TestLong_ChangeFeedGuide(t *testing.T) {
	tier.Long(t)
	duckdb, h := servers.DuckDB(t), startHosts(t)
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(readFile(t, "../../../docs/change-feed.md")), -1)
	if len(blocks) != 3 {
		t.Fatalf("the guide has %d blocks of commands, want 3", len(blocks))
	}
	shell := func(script string) *exec.Cmd {
		command := exec.Command("sh", "-euc", script) //nolint:noctx // launch ends the service gracefully
		path := strings.Join([]string{filepath.Dir(h.bin), filepath.Dir(duckdb), os.Getenv("PATH")}, ":")
		command.Dir, command.Env = h.home, environment(h.home, "PATH="+path, "EDGEREEL_CLUSTER="+filepath.Join(h.dir, "cluster.json"))
		return command
	}
	out, err := shell(blocks[0][1]).CombinedOutput()
	if err != nil || len(printedEvents(t, string(readFile(t, filepath.Join(h.home, "events.jsonl"))))) < 100 {
		t.Fatalf("too few events were printed: %v\n%s", err, out)
	}
	// The service gets a free port, and replaces the shell so that the test can end it.
	script := strings.NewReplacer("parquet:", "admin: "+h.address("analytics")+"\nparquet:", "edgereel ", "exec edgereel ", " &", "").Replace(blocks[1][1])
	service := launch(t, shell(script), syscall.SIGTERM)
	eventually(t, time.Minute, func() string { return string(out) + service.stderr.String() }, func() bool {
		out, err = shell(blocks[2][1]).CombinedOutput()
		return err == nil && strings.Contains(string(out), "comet-spins")
	})
	t.Logf("\n%s", out)
}
