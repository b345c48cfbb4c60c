//go:build unix

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestChangeFeed(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	target, key := t.TempDir(), filepath.Join(t.TempDir(), "key.txt")
	recipient, err := exec.CommandContext(t.Context(), program(t), "backup", "keygen", "--out", key).Output()
	if err != nil {
		t.Fatal(err)
	}
	postgres := servers.Postgres(t)
	s := newFeedSinks(startHostsOf(t, program(t), fmt.Sprintf("backup: {target: {url: %q}, recipients: [%s]}\n", target, strings.TrimSpace(string(recipient)))), postgres.URL)
	play := func() {
		s.ok(s.run("play", "--game", "comet-spins", "--rounds", "60", "--players", "3", "--pause", "50ms"))
	}
	s.configure("--operator", "acme")
	s.refused(s.runAny("analytics", "run", "--config", "analytics.yaml"), "limited to operator acme")

	s.configure("--for", "10s")
	first := s.startService()
	poll.UntilOrReport(t, first.stderr.String, 2*time.Minute, func() bool { return strings.Contains(first.stderr.String(), "token_expired") })
	s.configure()
	fromHead := []string{"--from-head", "--cursor-file", "heads"}
	old := s.follow(fromHead...)
	play()
	all := s.awaitComplete(60, first)
	if printed := len(old) + len(s.follow(fromHead...)); printed < 60 || printed >= len(all) {
		t.Errorf("ledger follow --from-head printed %d of %d events", printed, len(all))
	}

	second := s.startService()
	live := launch(t, s.command("ledger", "follow", "--cluster", filepath.Join(s.dir, "cluster.json"), "--cursor-file", "cursors"), syscall.SIGTERM)
	rounds := 60 + s.underPlay(live, func(awaitRounds func()) {
		for _, node := range founders {
			s.hand[node].end(t, syscall.SIGKILL)
			awaitRounds()
			first.end(t, syscall.SIGKILL)
			first, second = second, s.startService()
			s.start(node)
			s.awaitLog(node, "node started")
			s.awaitVoters(founders...)
		}
		s.interrupt(postgres, s.redisIDs, awaitRounds)
		s.awaitGrowth(s.sqlPositions)
		s.interrupt(s.redis, s.sqlPositions, awaitRounds)
		s.awaitGrowth(s.redisIDs)
		if out := s.tool("redis-cli", "-u", s.redis.URL, "FLUSHALL"); !slices.Equal(out, []string{"OK"}) {
			t.Fatalf("FLUSHALL returned %v", out)
		}
	})
	s.ok(s.run("backup", "now"))
	earlier := filepath.Join(t.TempDir(), "backup")
	poll.Until(t, "the backup cannot be copied", time.Minute, func() bool { return os.RemoveAll(earlier) == nil && os.CopyFS(earlier, os.DirFS(target)) == nil })
	play()
	before := s.awaitComplete(rounds+60, first)
	for _, p := range []*process{first, second, live} {
		if p.end(t, syscall.SIGTERM); p.code() != 0 {
			t.Errorf("exit code %d: %s", p.code(), &p.stderr)
		}
	}

	s.restore(earlier, key)
	s.configure()
	first = s.startService()
	after := s.awaitComplete(rounds, first)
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
	poll.Until(t, "the replay is incomplete", time.Minute, func() bool { _, n := s.deliveries(); return n >= duplicates })

	s.ok(s.run("cluster", "revoke", "holder", "analytics"))
	poll.UntilOrReport(t, first.stderr.String, time.Minute, func() bool { return strings.Contains(first.stderr.String(), "token_revoked") })

	s.followAsSigningOperator()
}

// awaitComplete checks that the ledger has the given rounds, and waits until the sinks match it.
func (s *feedSinks) awaitComplete(rounds int64, service *process) (ids []string) {
	s.t.Helper()
	var v verdict
	if s.ask(&v, "ledger", "verify"); !v.OK || len(v.Totals) != 1 || v.Totals[0].Rounds != rounds {
		s.t.Fatalf("after %d rounds, ledger verify reports %+v", rounds, v)
	}
	return s.awaitLedger(v, service)
}

// underPlay has players on every shard play until faults returns, and returns their rounds.
// live is a running `ledger follow`.
func (s *feedSinks) underPlay(live *process, faults func(awaitRounds func())) int64 {
	players := launch(s.t, s.command("play", "--game", "comet-spins", "--rounds", "1000000", "--players", "6", "--pause", "100ms", "--json",
		"--cluster", filepath.Join(s.dir, "cluster.json")), syscall.SIGTERM)
	awaitRounds := func() {
		printed := func() int { return strings.Count(live.stdout.String(), `"closes_round"`) }
		want := printed() + 100
		poll.UntilOrReport(s.t, players.stderr.String, 2*time.Minute, func() bool { return printed() >= want })
	}
	awaitRounds()
	faults(awaitRounds)
	awaitRounds()
	players.end(s.t, syscall.SIGTERM)
	var result struct{ Rounds, Refused, Unknown int64 }
	if err := json.Unmarshal([]byte(players.stdout.String()), &result); err != nil || result.Refused+result.Unknown > 0 {
		s.t.Fatalf("the players report %s%s", &players.stdout, &players.stderr)
	}
	return result.Rounds
}

// interrupt crashes a server, and starts it again once play and another sink have advanced.
func (s *feedSinks) interrupt(server *servers.Server, otherSink func() []string, awaitRounds func()) {
	server.Stop()
	awaitRounds()
	s.awaitGrowth(otherSink)
	server.Start()
}

func (s *feedSinks) awaitGrowth(sink func() []string) {
	s.t.Helper()
	before := len(sink())
	poll.Until(s.t, "a sink gets no events", 2*time.Minute, func() bool { return len(sink()) > before })
}

func (s *feedSinks) followAsSigningOperator() {
	want := validIDs(s.follow("--operator", "acme"))
	s.tool("openssl", "genpkey", "-algorithm", "ed25519", "-out", "signing.pem")
	s.tool("openssl", "pkey", "-in", "signing.pem", "-pubout", "-out", "signing.pub.pem")
	file := s.readFile()
	file.OperatorToken = s.ok(s.run("cluster", "issue-token", "acme", "--role", "operator"))
	s.ok(s.run("operator", "access", "acme", "--add-key", "signing.pub.pem", "--require-signatures", "true"))
	s.must(clusterfile.Write(file.Path, file))
	poll.Until(s.t, "an unsigned request is served", time.Minute, func() bool {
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
	plan := "cluster: prod-2\noperators: [{id: acme, jurisdiction: TEST}]\nnodes:\n"
	for _, node := range founders {
		s.hand[node].end(s.t, syscall.SIGKILL)
		plan += fmt.Sprintf("  - {node: %s, region: %s, address: %q}\n", node, regionOf(node), s.address(node))
	}
	s.must(os.RemoveAll(s.dir))
	s.must(os.WriteFile(filepath.Join(s.home, "plan.yaml"), []byte(plan), 0o600))
	s.ok(s.runAny("backup", "restore", "--as", "takeover", "--wait=0s", "--target", target, "--identity", key, "--plan", "plan.yaml", "--out", s.dir, "--yes"))
	for _, node := range founders {
		s.start(node)
	}
	s.awaitVoters(founders...)
}

func TestLong_ChangeFeedGuide(t *testing.T) {
	tier.Long(t)
	duckdb, h := servers.DuckDB(t), startHosts(t)
	guide := guideSection(t, "data/change-feed.md", "Print events") + guideSection(t, "data/change-feed.md", "Copy events to a sink")
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(guide, -1)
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
	poll.UntilOrReport(t, func() string { return string(out) + service.stderr.String() }, time.Minute, func() bool {
		out, err = shell(blocks[2][1]).CombinedOutput()
		return err == nil && strings.Contains(string(out), "comet-spins")
	})
	t.Logf("\n%s", out)
}
