package e2e

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/child"
	"github.com/edgereel/edgereel/testkit/binaries"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// devCluster is a running `edgereel dev`, which knows nothing of experiments.
type devCluster struct {
	t         *testing.T
	bin, dir  string
	file      string
	name      string
	tokenFile string
}

// startDev starts one of the builds.
func startDev(t *testing.T, program string) *devCluster {
	d := &devCluster{t: t, bin: binaries.Dir(t, "edgereel-chaos", "edgereel", program), dir: t.TempDir()}
	d.file, d.tokenFile = filepath.Join(d.dir, "cluster.json"), filepath.Join(d.dir, "chaos.token")
	dev := exec.CommandContext(context.Background(), filepath.Join(d.bin, program), "dev", "--no-jackpot", "--data", d.dir)
	dev.Stdout = os.Stderr
	wait, err := child.Start(dev, syscall.SIGTERM)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = dev.Process.Signal(syscall.SIGTERM)
		if err := wait(); err != nil {
			t.Errorf("dev: %v", err)
		}
	})
	poll.Until(t, "the cluster is there", time.Minute, func() bool { _, err := os.Stat(d.file); return err == nil })
	token := d.chaos("token", "--keys", filepath.Join(d.dir, "keys", "tokens.json"))
	if err := os.WriteFile(d.tokenFile, []byte(token), 0o600); err != nil {
		t.Fatal(err)
	}
	return d
}

func (d *devCluster) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(d.t.Context(), filepath.Join(d.bin, "edgereel-chaos"), args...)
	cmd.Env = append(os.Environ(), clusterfile.EnvName+"="+d.file, "EDGEREEL_CHAOS_TOKEN_FILE="+d.tokenFile)
	return cmd
}

// chaos runs the command and gives its output; it must end well.
func (d *devCluster) chaos(args ...string) string {
	d.t.Helper()
	cmd := d.command(args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		d.t.Fatalf("%v: %v\n%s", args, err, out)
	}
	return string(out)
}

// scenario writes a file with one fault of a node. keys has the step's other keys.
func (d *devCluster) scenario(fault, node, keys string) string {
	path := filepath.Join(d.t.TempDir(), fault+".yaml")
	text := fmt.Sprintf(`version: 1
name: %s
proves: A cluster of others can be broken. It heals by itself.
load: {players: 4, think: 100ms}
hypothesis: {acked_per_second: 1, for: 1s}
method:
  - {at: 1s, fault: %s, select: node=%s, %s}
`, fault, fault, node, keys)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		d.t.Fatal(err)
	}
	return path
}

// node reads the file anew: a restarted node has another process.
func (d *devCluster) node(name string) clusterfile.Node {
	file, err := clusterfile.Read(d.file)
	if err != nil {
		d.t.Fatal(err)
	}
	for _, n := range file.Nodes {
		if n.Node == name {
			return n
		}
	}
	d.t.Fatalf("no node %s", name)
	return clusterfile.Node{}
}

// state is the kernel's letter for a process: T stands still, "" is gone.
func state(pid int) string {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return ""
	}
	_, rest, _ := strings.Cut(string(b), ") ")
	return rest[:1]
}

// outlastsTest is the duration of a fault that only the runner's death may end.
const outlastsTest = "for: 10m"

// clusterName returns the name that a dry run asks the user to confirm.
func clusterName(dryRun string) string {
	_, rest, _ := strings.Cut(dryRun, "--confirm ")
	name, _, _ := strings.Cut(rest, " ")
	return name
}

// TestLive_FaultEndsWithRunner kills one runner. TestLong_Live kills several, and has to
// wait for the cluster's lock to expire after each.
func TestLive_FaultEndsWithRunner(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	d := startDev(t, "edgereel")
	pause := d.scenario("pause", "us-east-1", outlastsTest)
	d.name = clusterName(d.chaos("live", pause))
	d.killRunner(t, pause)
}

// TestLong_Live: a cluster that runs already is shown what would be done, is
// broken, and heals although the runner is killed in the middle.
func TestLong_Live(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	d := startDev(t, "edgereel")
	pause, kill := d.scenario("pause", "us-east-1", outlastsTest), d.scenario("kill", "ap-south-1", outlastsTest)

	t.Run("rehearsal", func(t *testing.T) {
		var rehearsal struct {
			Cluster string `json:"cluster"`
			Faults  []struct{ Does []string }
		}
		if err := json.Unmarshal([]byte(d.chaos("live", pause, "--json")), &rehearsal); err != nil {
			t.Fatal(err)
		}
		d.name = rehearsal.Cluster
		pid := d.node("us-east-1").PID
		if want := fmt.Sprintf("[kill -STOP %d kill -CONT %d]", pid, pid); len(rehearsal.Faults) != 1 || fmt.Sprint(rehearsal.Faults[0].Does) != want {
			t.Errorf("%+v, want %s", rehearsal, want)
		}
		if state(pid) == "T" {
			t.Error("a rehearsal did it")
		}
		for _, args := range [][]string{{"--confirm", "another", "--out", filepath.Join(d.dir, "never")}, {"--token", d.file}} {
			if out, err := d.command(append([]string{"live", pause}, args...)...).CombinedOutput(); err == nil {
				t.Errorf("%v was taken: %s", args, out)
			}
		}
	})

	for _, fault := range []string{pause, kill} {
		t.Run("killed runner "+filepath.Base(fault), func(t *testing.T) { d.killRunner(t, fault) })
	}

	t.Run("run", func(t *testing.T) {
		out := filepath.Join(d.dir, "out")
		if said := d.chaos("live", d.scenario("kill", "ap-south-1", "for: 5s"), "--confirm", d.name, "--out", out); !strings.Contains(said, "\npass. ") {
			t.Error(said)
		}
		if said := d.chaos("verify", out); !strings.Contains(said, "\npass. ") {
			t.Error(said)
		}
	})
}

// TestLong_LiveWithin: nodes that were built for it are given faults by a runner
// of another process, start again after one they must not survive, and heal when
// the runner is killed.
func TestLong_LiveWithin(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	d := startDev(t, "edgereel-faults")
	status, err := exec.CommandContext(t.Context(), filepath.Join(d.bin, "edgereel"), "cluster", "status", "--cluster", d.file).Output()
	if err != nil || strings.Count(string(status), "runs a test build") != 3 {
		t.Errorf("%v\n%s", err, status)
	}
	full, slow := d.scenario("disk_full", "us-east-1", "for: 5s"), d.scenario("disk_slow", "us-east-1", outlastsTest+", with: {by: 300ms}")
	said := d.chaos("live", full)
	if !strings.Contains(said, "PUT http://"+d.node("us-east-1").Admin+"/faults/disk_full") {
		t.Error(said)
	}
	d.name = clusterName(said)
	if said := d.chaos("live", full, "--confirm", d.name, "--out", filepath.Join(d.dir, "out")); !strings.Contains(said, "\npass. ") {
		t.Error(said)
	}
	runner := d.begin(slow)
	token, err := os.ReadFile(d.tokenFile)
	if err != nil {
		t.Fatal(err)
	}
	made := func() string {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+d.node("us-east-1").Admin+"/faults/", http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err.Error()
		}
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		return strings.TrimSpace(string(text))
	}
	poll.Until(t, "the fault is made", time.Minute, func() bool { return strings.Contains(made(), "disk_slow") })
	if err := runner.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = runner.Wait()
	poll.Until(t, "the fault is healed", 11*time.Second, func() bool { return made() == "[]" })
}

// begin starts a runner and returns once its fault is made.
func (d *devCluster) begin(fault string) *exec.Cmd {
	runner := d.command("live", fault, "--confirm", d.name, "--out", strings.TrimSuffix(fault, ".yaml")+"-killed")
	progress, err := runner.StderrPipe()
	if err != nil {
		d.t.Fatal(err)
	}
	if err := runner.Start(); err != nil {
		d.t.Fatal(err)
	}
	for lines := bufio.NewScanner(progress); lines.Scan(); {
		d.t.Log(lines.Text())
		if strings.Contains(lines.Text(), "  inject ") {
			return runner
		}
	}
	d.t.Fatalf("the runner ended before its fault: %v", runner.Wait())
	return nil
}

// killRunner kills a runner as soon as its fault is made. The node is back
// within the time of a lease and of its own start.
func (d *devCluster) killRunner(t *testing.T, fault string) {
	paused := filepath.Base(fault) == "pause.yaml"
	name := "ap-south-1"
	if paused {
		name = "us-east-1"
	}
	before := d.node(name).PID
	runner := d.begin(fault)
	runs := func(pid int) bool { return strings.Contains("SRD", state(pid)) && state(pid) != "" }
	poll.Until(t, "the fault is made", time.Minute, func() bool { return !runs(before) })
	if err := runner.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = runner.Wait()
	poll.Until(t, name+" runs again", 10*time.Second, func() bool {
		now := d.node(name).PID
		return runs(now) && (now != before) != paused
	})
}
