//go:build unix

package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
)

// sixVoters is a cluster of 12 shards that gains three hosts and a shard. Its cluster file
// lists only the founders.
type sixVoters struct {
	*hosts
	target, key string
	recipient   string
	browserURLs map[string]string
}

const grownShards = 13

var laterHosts = []string{"eu-2", "us-2", "ap-2"}

func TestLong_SixVoters(t *testing.T) {
	tier.Long(t)
	s := &sixVoters{target: t.TempDir(), key: filepath.Join(t.TempDir(), "key.txt"), browserURLs: map[string]string{}}
	s.hosts = &hosts{cluster: &cluster{t: t, bin: program(t), home: t.TempDir()}}
	s.recipient = strings.TrimSpace(s.ok(s.runAny("backup", "keygen", "--out", s.key)))
	s.hosts = startShardedHosts(t, s.bin, fmt.Sprintf("raft: {heartbeat_ms: 1000}\nbackup: {target: {url: %q}, recipients: [%s]}\n", s.target, s.recipient), grownShards-1)
	s.play(120, 12)
	follower := s.background("ledger", "follow")
	s.grow()

	moves := s.background("cluster", "rebalance", "--yes", "--pause", "1s")
	s.awaitOutput("moves done; now shard", "cluster", "status")
	s.play(240, 12)
	if !moves.await(10*time.Minute) || moves.code() != 0 {
		t.Fatalf("the rebalance failed: %s%s", &moves.stdout, &moves.stderr)
	}
	s.ok(s.run("cluster", "rotate", "seeds"))
	s.ok(s.run("backup", "now"))
	earlier, beforeShard := s.copyBackup(), time.Now().UTC().Format(time.RFC3339)

	s.ok(s.run("cluster", "rebalance", "--add-shards", "eu=1", "--yes"))
	s.play(540, 120) // so many players that the new shard gets some
	s.wantLedger(900, 3)
	poll.UntilOrReport(t, follower.stderr.String, time.Minute, func() bool { return strings.Count(follower.stdout.String(), `"kind":"play"`) == 900 })
	if follower.end(t, syscall.SIGTERM); !strings.Contains(s.ok(s.run("ledger", "follow", "--shard", "13", "--until-head")), `"kind":"play"`) {
		t.Fatal("nobody has played in the added shard")
	}
	s.ok(s.run("backup", "now"))
	s.ok(s.runAny("backup", "verify", "--target", s.target, "--identity", s.key))
	s.ok(s.runAny("backup", "drill", "--target", s.target, "--identity", s.key))
	s.checkAdministration()
	latest := s.copyBackup()

	s.recoverRegion()
	s.wantLedger(900, 1)
	s.play(120, 120)

	s.ok(s.restore(latest, "latest"))
	s.wantLedger(900, 3)
	s.ok(s.restore(latest, "before-the-shard", "--time", beforeShard))
	s.wantLedger(360, 3)
	s.play(120, 120)

	// The registry's backup ends before the shard was added.
	earlierHead, err := s.openBackup(earlier).Head(t.Context(), backup.Registry)
	s.must(err)
	s.must(os.RemoveAll(s.groupDir(latest, "registry")))
	added := s.groupDir(latest, "shard-13")
	s.must(os.Rename(s.groupDir(earlier, "registry"), filepath.Join(filepath.Dir(added), "registry")))
	s.editHeads(latest, func(heads backup.Heads) { heads[backup.Registry] = earlierHead })
	s.ok(s.restore(latest, "old-registry"))
	s.wantLedger(900, 3)
	s.must(os.RemoveAll(added))
	s.editHeads(latest, func(heads backup.Heads) { delete(heads, grownShards) })
	s.refused(s.restore(latest, "incomplete"), "shard 13 was added and has no snapshot")
	s.ok(s.restore(latest, "incomplete", "--allow-missing"))
	s.play(120, 120)
}

func (s *sixVoters) play(rounds, players int) {
	s.t.Helper()
	s.ok(s.run("play", "--game", "harbor-lines", "--rounds", fmt.Sprint(rounds), "--players", fmt.Sprint(players)))
}

func (s *sixVoters) background(args ...string) *process {
	return launch(s.t, s.command(append(args, "--cluster", filepath.Join(s.dir, "cluster.json"))...), syscall.SIGKILL)
}

func (s *sixVoters) awaitOutput(want string, args ...string) {
	s.t.Helper()
	var r result
	poll.UntilOrReport(s.t, func() string { return r.stdout + r.stderr }, time.Minute, func() bool {
		r = s.run(args...)
		return r.code == 0 && strings.Contains(r.stdout, want)
	})
	s.t.Log(r.stdout)
}

// grow adds the hosts. Each knows only its own URL for browsers.
func (s *sixVoters) grow() {
	from, to := time.Now().Add(-time.Minute), time.Now().Add(60*24*time.Hour)
	ca, err := transport.NewAuthority(transport.AuthorityConfig{Cluster: "web", NotBefore: from, NotAfter: to})
	s.must(err)
	issued, err := ca.Issue(transport.IssueConfig{Identity: transport.Identity{Region: "web", Node: "web", Role: transport.RoleNode}, NotBefore: from, NotAfter: to})
	s.must(err)
	certificate := filepath.Join(s.home, "web")
	s.must(issued.Save(certificate))
	port, err := provision.FreePorts(len(laterHosts))
	s.must(err)
	for i, node := range laterHosts {
		s.ok(s.runAny("node", "join", s.invite(node, "voter", "--empty"), "--out", s.path(node)))
		s.editConfig(node, func(cfg *config.Config) {
			cfg.Browser = config.Browser{Address: fmt.Sprint("127.0.0.1:", port+i), Cert: filepath.Join(certificate, transport.CertFile), Key: filepath.Join(certificate, transport.KeyFile)}
			s.browserURLs[node] = "https://" + cfg.Browser.Address
			cfg.Peers[slices.IndexFunc(cfg.Peers, func(p config.Peer) bool { return p.Node == node })].Browser = s.browserURLs[node]
		})
		s.start(node)
		s.awaitLog(node, `"action":"node admitted","about":"`+node)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca.CertPEM())
	browser := &http.Transport{TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots}}
	defer browser.CloseIdleConnections()
	last := s.browserURLs["ap-2"]
	fetch := func(method, path string) (http.Header, string) {
		req, err := http.NewRequestWithContext(s.t.Context(), method, s.browserURLs["eu-2"]+path, nil)
		s.must(err)
		req.Header.Set("Origin", last)
		res, err := browser.RoundTrip(req)
		s.must(err)
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		s.must(err)
		return res.Header, string(body)
	}
	poll.Until(s.t, "the pages do not know a voter that joined later", time.Minute, func() bool {
		_, nodes := fetch(http.MethodGet, "/nodes.json")
		page, _ := fetch(http.MethodGet, "/console")
		call, _ := fetch(http.MethodPost, "/edgereel.v1.ClusterService/Status")
		return strings.Contains(nodes, last) && strings.Contains(page.Get("Content-Security-Policy"), last) && call.Get("Access-Control-Allow-Origin") == last
	})
}

func (s *sixVoters) editConfig(node string, edit func(*config.Config)) {
	cfg, err := config.Read(s.path(node, "node.yaml"))
	s.must(err)
	edit(&cfg)
	s.must(cfg.Write(s.path(node, "node.yaml")))
}

func (s *sixVoters) wantLedger(rounds int64, replicas int) {
	s.t.Helper()
	var v verdict
	s.ask(&v, "ledger", "verify")
	if !v.OK || len(v.Shards) != grownShards || len(v.Totals) != 1 || v.Totals[0].Rounds != rounds {
		s.t.Fatalf("want %d rounds, but ledger verify reports %+v", rounds, v)
	}
	for _, shard := range v.Shards {
		if shard.Replicas != replicas {
			s.t.Errorf("want %d replicas: %+v", replicas, shard)
		}
	}
}

func (s *sixVoters) checkAdministration() {
	s.awaitOutput("APPLIED/S", "cluster", "status")
	s.awaitOutput("", "doctor")
	// One voter's shards must not pass for the whole ledger.
	s.file = s.readFile()
	report, err := verify.Ledger(s.t.Context(), verify.Config{Client: s.reach("eu-1"), Nodes: []string{"eu-1"}, Token: s.file.OperatorToken, SkipReplay: true})
	if s.must(err); report.OK || len(report.Coverage) != grownShards {
		s.t.Errorf("the verification of one voter: %+v", report)
	}
	s.ok(s.run("cluster", "login"))
	if nodes := s.readFile().Nodes; len(nodes) != 6 {
		s.t.Errorf("the cluster file lists %+v", nodes)
	}
	s.ok(s.run("cluster", "activate")) // runs the health checks of a rolling upgrade
}

func (s *sixVoters) copyBackup() string {
	dir := filepath.Join(s.t.TempDir(), "backup")
	poll.Until(s.t, "the backup cannot be copied", time.Minute, func() bool {
		return os.RemoveAll(dir) == nil && os.CopyFS(dir, os.DirFS(s.target)) == nil && s.runAny("backup", "verify", "--target", dir).code == 0
	})
	return dir
}

func (s *sixVoters) groupDir(target, group string) string {
	found, _ := filepath.Glob(filepath.Join(target, "prod", "*", group))
	if len(found) != 1 {
		s.t.Fatalf("the directories of %s are %v", group, found)
	}
	return found[0]
}

func (s *sixVoters) openBackup(target string) *backup.Reader {
	identities, err := backup.ReadIdentities(s.key)
	s.must(err)
	r, err := backup.Open(s.t.Context(), backup.ReaderConfig{Store: objectstore.Dir{Root: target}, Cluster: "prod", Identities: identities})
	s.must(err)
	return r
}

// editHeads changes and signs every node's heads, which record how far each group's backup reaches.
func (s *sixVoters) editHeads(target string, edit func(backup.Heads)) {
	r := s.openBackup(target)
	nodes, err := r.Nodes(s.t.Context())
	s.must(err)
	for _, node := range nodes {
		heads, err := r.HeadsOf(s.t.Context(), node)
		s.must(err)
		edit(heads)
		w, err := backup.NewWriter(backup.WriterConfig{Store: r.Store, Cluster: "prod", Node: node, Recipients: []string{s.recipient}, SigningKey: r.Keys.SigningKey})
		s.must(err)
		s.must(w.PutHeads(s.t.Context(), heads))
	}
}

func (s *sixVoters) kill(nodes ...string) {
	for _, node := range nodes {
		if p := s.hand[node]; !p.ended() {
			p.end(s.t, syscall.SIGKILL)
		}
	}
}

// recoverRegion loses all regions but one, and recovers on the host that joined later.
func (s *sixVoters) recoverRegion() {
	s.kill("us-1", "us-2", "ap-1", "ap-2", "eu-1")
	s.awaitOutput("no replica responded", "cluster", "status")
	s.kill("eu-2")
	file := s.path("eu-2", "node.yaml")
	s.refused(s.runAny("cluster", "recover", "--config", file, "--to", "recovered", "--yes"), "add one of theirs with --from")
	s.ok(s.runAny("cluster", "recover", "--config", file, "--from", s.path("eu-1", "data"), "--to", "recovered", "--yes"))
	s.editConfig("eu-2", func(cfg *config.Config) { cfg.Cluster = "recovered" })
	s.ok(s.runAny("cluster", "certificate", "--config", file, "--authority", "prod/ca", "--new-authority"))
	s.ok(s.runAny("cluster", "issue-token", "acme", "--role", "operator,auditor,admin,studio", "--config", file, "--into", "prod/cluster.json"))
	s.must(os.WriteFile(filepath.Join(s.dir, "cluster-ca.pem"), readFile(s.t, filepath.Join(s.dir, "ca", "ca.pem")), 0o600))
	s.start("eu-2")
	s.awaitVoters("eu-2")
	s.ok(s.run("cluster", "login"))
}

// restore replaces the running cluster with three voters.
func (s *sixVoters) restore(target, id string, flags ...string) result {
	s.t.Helper()
	s.kill(slices.Concat(founders, laterHosts)...)
	s.must(os.RemoveAll(s.dir))
	plan := "cluster: " + id + "\noperators: [{id: acme, jurisdiction: TEST}]\nnodes:\n"
	for _, node := range founders {
		plan += fmt.Sprintf("  - {node: %s, region: %s, address: %q}\n", node, regionOf(node), s.address(node))
	}
	s.must(os.WriteFile(filepath.Join(s.home, "plan.yaml"), []byte(plan), 0o600))
	r := s.runAny(append([]string{"backup", "restore", "--as", "takeover", "--wait=0s", "--target", target, "--identity", s.key, "--plan", "plan.yaml", "--out", s.dir, "--yes"}, flags...)...)
	if r.code == 0 {
		for _, node := range founders {
			s.start(node)
		}
		for _, node := range founders {
			s.awaitLog(node, "node started")
		}
		s.awaitVoters(founders...)
	}
	return r
}
