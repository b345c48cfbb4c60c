//go:build unix

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A real Prometheus watches real nodes by the files of deploy. It is silent about a healthy
// cluster, fills the dashboard, and pages when the majority is gone.
func TestLong_Prometheus(t *testing.T) {
	tier.Long(t)
	c := startCluster(t, t.TempDir())
	p := startPrometheus(t, c)
	// The dashboard shows the age of the last drill.
	h := &hosts{cluster: c}
	h.ok(c.run("backup", "now"))
	h.ok(c.runAny("backup", "drill", "--target", filepath.Join(c.dir, "dev-backup"), "--identity", filepath.Join(c.dir, "keys", "backup-key.txt")))
	h.ok(c.run("backup", "status")) // makes a voter read the result now
	regional := startPrometheus(t, c, "us-east", "ap-south")
	playing := c.play(100_000_000, 3, "--pause", "20ms")

	// These have nothing to show while all is well.
	empty := []string{
		"Alerts", "Errors per second by code", "Unreachable nodes", "Diverged replicas", "Stalled replicas",
		"Payout alarms of live versions", "Canary RTP", "Module failures", "Time to catch up", "Shards that are not gaining",
	}
	var dashboard struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	if err := json.Unmarshal(readFile(t, filepath.Join(deployFolder, "grafana", "edgereel.json")), &dashboard); err != nil {
		t.Fatal(err)
	}
	variables := strings.NewReplacer("$cluster", "prod", "$__rate_interval", "1m")
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			poll.Until(t, "the panel is empty: "+panel.Title, time.Minute, func() bool {
				return len(p.query(variables.Replace(target.Expr))) > 0 || slices.Contains(empty, panel.Title)
			})
		}
	}
	p.awaitSilence()
	signalPID(t, playing.pid(), syscall.SIGINT)
	playing.finish(1)
	poll.Until(t, "the rules do not detect a single region", time.Minute, func() bool { return len(regional.query("edgereel:regional offset 5s")) == 1 })
	regional.awaitSilence()

	kill(t, c.pidOf("us-east-1"))
	p.awaitAlert("EdgereelQuorumAtRisk", "pending", 3)
	p.awaitAlert("EdgereelNodeDown", "pending", 1)
	p.awaitAlert("EdgereelVoterUnhealthy", "pending", 1)
	kill(t, c.pidOf("ap-south-1"))
	began := time.Now()
	p.awaitAlert("EdgereelNoLeader", "firing", 3)
	t.Logf("EdgereelNoLeader fires %.0f s after the majority was lost", time.Since(began).Seconds())
	regional.awaitAlert("EdgereelNoLeader", "firing", 3)
	if failures := p.query("prometheus_rule_evaluation_failures_total > 0"); len(failures) > 0 || len(p.query("prometheus_rule_evaluations_total")) == 0 {
		t.Errorf("rules fail, or none was evaluated: %v", failures)
	}
}

var deployFolder = filepath.Join("..", "..", "..", "deploy")

type prometheus struct {
	t       *testing.T
	address string
}

// startPrometheus takes the example's configuration, with the cluster's addresses and a
// faster beat. It does not scrape the omitted regions.
func startPrometheus(t *testing.T, c *cluster, omitted ...string) prometheus {
	t.Helper()
	if _, err := exec.LookPath("prometheus"); err != nil {
		lacking(t, "there is no prometheus: run deploy/prometheus/install.sh")
	}
	port, err := provision.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	p, dir := prometheus{t, fmt.Sprint("127.0.0.1:", port)}, t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(deployFolder, "prometheus"))); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "prometheus.yaml")
	config := strings.NewReplacer(
		"15s", "1s", "10.0.1.5:7444", c.node("eu-west-1").Admin, "10.0.2.5:7444", c.node("us-east-1").Admin, "10.0.3.5:7444", c.node("ap-south-1").Admin,
	).Replace(string(readFile(t, path)))
	config = regexp.MustCompile(`(?m)^ *#.*\n`).ReplaceAllString(config, "") // a comment has an example target
	for _, region := range omitted {
		config = regexp.MustCompile(`.*region: `+region+`.*\n`).ReplaceAllString(config, "")
	}
	if strings.Count(config, "targets:") != strings.Count(config, `targets: ["127.0.0.1:`) {
		t.Fatalf("a target is not the test's own:\n%s", config)
	}
	config += fmt.Sprintf("  - {job_name: prometheus, static_configs: [{targets: [%q]}]}\n", p.address)
	if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("prometheus", "--config.file", path, "--storage.tsdb.path", filepath.Join(dir, "data"), "--web.listen-address", p.address) //nolint:noctx // launch ends it
	server := launch(t, cmd, syscall.SIGTERM)
	poll.UntilOrReport(t, server.stderr.String, time.Minute, func() bool { return strings.Contains(server.stderr.String(), "Server is ready") })
	return p
}

// query gives the labels of each series that an expression has now.
func (p prometheus) query(expr string) (series []map[string]string) {
	p.t.Helper()
	req, err := http.NewRequestWithContext(p.t.Context(), http.MethodGet, "http://"+p.address+"/api/v1/query?query="+url.QueryEscape(expr), nil)
	if err != nil {
		p.t.Fatal(err)
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		p.t.Fatal(err)
	}
	defer res.Body.Close()
	var answer struct {
		Status, Error string
		Data          struct {
			Result []struct{ Metric map[string]string }
		}
	}
	if err := json.NewDecoder(res.Body).Decode(&answer); err != nil || answer.Status != "success" {
		p.t.Fatalf("%s: %s %v", expr, answer.Error, err)
	}
	for _, r := range answer.Data.Result {
		series = append(series, r.Metric)
	}
	return series
}

func (p prometheus) awaitSilence() {
	p.t.Helper()
	poll.UntilOrReport(p.t, func() string { return fmt.Sprint("a healthy cluster has the alerts ", p.query("ALERTS")) }, time.Minute, func() bool {
		// The disk of this machine is what it is.
		return len(p.query(`ALERTS{alertname!~"EdgereelDisk(Full|Stalls)"}`)) == 0
	})
}

func (p prometheus) awaitAlert(name, state string, count int) {
	p.t.Helper()
	poll.UntilOrReport(p.t, func() string { return fmt.Sprintf("%s is not %s %d times: %v", name, state, count, p.query("ALERTS")) }, 3*time.Minute, func() bool {
		return len(p.query(fmt.Sprintf("ALERTS{alertname=%q, alertstate=%q}", name, state))) == count
	})
}
