package arch

import (
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

func stepsLibrary(t *testing.T) string {
	t.Helper()
	return filepath.Join(root(t), ".ci", "steps.sh")
}

// stepsScript has three steps. The second one runs the command in $SECOND.
const stepsScript = `set -euo pipefail
source "$LIBRARY"
STEPS=(one two three) RESUME=1
run_step() { echo "ran $1"; [ "$1" != two ] || eval "$SECOND"; true; }
main "$@"`

func TestSteps_Resume(t *testing.T) {
	tier.CI(t)
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	library := stepsLibrary(t)
	dir := t.TempDir()
	const create = "git init -q; touch code; git add code; git -c user.name=test -c user.email=test@example.com commit -qm first"
	for i, c := range []struct {
		before, second, ran, prints string
		code                        int
	}{
		{create, "kill $$", "one two", "three not run", 130},
		{"", "false", "two three", "two FAILED with 1", 1},
		{"", "true", "two", "in an earlier run", 0},
		{"", "false", "one two three", "FAILED: two;", 1}, // a finished run is forgotten
		{"echo change >code", "false", "one two three", "three ok", 1},
		{"touch new", "false", "one two three", "three ok", 1},
		{"export EDGEREEL_SIM_SECONDS=7", "false", "one two three", "three ok", 1},
		{"", "false", "two", "three ok", 1},
		{"set -- --fresh", "true", "one two three", "all 3 steps passed", 0},
		{"export GOFLAGS=-short", "false", "one two three", "three ok", 1},
		{"", "touch edit; false", "one two three", "three ok", 1},
		{"rm edit", "true", "two three", "all 3 steps passed", 0}, // three passed on another source
		{"", "echo '--- FAIL: TestX'; echo '{\"time\":1}'; echo why; false", "one two three", "== failed tests --- FAIL: TestX why == results", 1},
		{"", "echo no root; return $SKIPPED", "two", "== SKIPPED: two; 2 of 3 steps passed", 0},
		{"", "echo no root; return $SKIPPED", "one two three", "two SKIPPED: no root", 0},
		{"GITHUB_ACTIONS=true", "echo no root; return $SKIPPED", "one two three", "::warning title=two examined nothing::SKIPPED: no root", 0},
		{"set -- four", "true", "", "no step named four", 2},
	} {
		cmd := exec.CommandContext(t.Context(), "bash", "-c", c.before+"\n"+stepsScript)
		cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "LIBRARY=" + library, "SECOND=" + c.second}
		out, err := cmd.CombinedOutput()
		var ran []string
		for line := range strings.SplitSeq(string(out), "\n") {
			if step, found := strings.CutPrefix(line, "ran "); found {
				ran = append(ran, step)
			}
		}
		printed := strings.Join(strings.Fields(string(out)), " ")
		if cmd.ProcessState.ExitCode() != c.code || strings.Join(ran, " ") != c.ran || !strings.Contains(printed, c.prints) {
			t.Fatalf("run %d: want %+v, got %v and:\n%s", i+1, c, err, out)
		}
	}
}

func TestSteps_ScanWithoutADatabaseIsSkipped(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), filepath.Join(root(t), ".ci", "run"), "vulnerabilities")
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "EDGEREEL_VULNDB=" + filepath.Join(t.TempDir(), "missing")}
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "SKIPPED: vulnerabilities; 0 of 1") {
		t.Errorf("got %v and:\n%s", err, out)
	}
}

// interruptedScript replaces the simulator with a function. When all three simulations
// have started, one of them signals the process group, as a terminal does on Ctrl-C.
const interruptedScript = `set -euo pipefail
source "$LIBRARY"
go() { :; }
mktemp() { mkdir scratch && echo scratch; }
scratch/edgereel-chaos() (
	trap 'sleep 0.1; echo stopped >&2; exit 13' INT
	echo >>started
	if [[ $* == *--runs* ]]; then
		until [ "$(wc -l <started)" = 3 ]; do sleep 0.01; done
		kill -INT 0
	fi
	for _ in {1..200}; do sleep 0.05; done
	exit 1
)
STEPS=(simulations)
run_step() { simulations 1 1; }
main`

func TestSteps_InterruptWaitsForSimulations(t *testing.T) {
	library := stepsLibrary(t)
	// A background job ignores SIGINT, and bash would inherit that unless it is handled here.
	ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt)
	defer stop()
	cmd := exec.CommandContext(ctx, "bash", "-c", interruptedScript)
	cmd.Dir, cmd.Env = t.TempDir(), []string{"PATH=" + os.Getenv("PATH"), "LIBRARY=" + library}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := cmd.CombinedOutput()
	const want = "== 1/1 simulations stopped stopped stopped == results simulations interrupted == interrupted"
	if cmd.ProcessState.ExitCode() != 130 || strings.Join(strings.Fields(string(out)), " ") != want {
		t.Errorf("got %v and:\n%s", err, out)
	}
}

// summaryScript runs two steps as separate commands, as a full run does. The second simulation
// of the first one fails.
const summaryScript = `set -euo pipefail
source "$LIBRARY"
go() { :; }
mktemp() { mkdir scratch && echo scratch; }
scratch/edgereel-chaos() {
	echo '{"stack":"shards","faults":{},"violations":[],"again":"sim --seed 1","cpu_s":1}'
	echo '{"stack":"shards","faults":{},"violations":["a cent is missing"],"again":"sim --seed 2","cpu_s":1}'
	echo '{"virtual_hours":0,"faults":0,"acknowledged":9,"unknown":0,"violations":1,"cpu_s":2}'
	return 1
}
ln -s "${LIBRARY%/*}" .ci
STEPS=(simulations later)
run_step() { [ "$1" = later ] || simulations 1 1; }
export EDGEREEL_SUMMARY=summary
(main simulations) >/dev/null || true
(main later) >/dev/null
cat summary`

func TestSteps_SummaryNamesAFailedSimulation(t *testing.T) {
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip(err)
	}
	cmd := exec.CommandContext(t.Context(), "bash", "-c", summaryScript)
	cmd.Dir, cmd.Env = t.TempDir(), []string{"PATH=" + os.Getenv("PATH"), "LIBRARY=" + stepsLibrary(t)}
	out, err := cmd.CombinedOutput()
	printed := strings.Join(strings.Fields(string(out)), " ")
	for _, want := range []string{"FAIL: shards: sim --seed 2 a cent is missing", "simulations FAILED with 1", "later ok"} {
		if err != nil || !strings.Contains(printed, want) || strings.Contains(printed, "--seed 1") {
			t.Errorf("want %q, got %v and:\n%s", want, err, out)
		}
	}
}

// installerScript tries to take the lock while an installer runs, and again afterwards,
// when a server that the installer started is still running.
const installerScript = `set -euo pipefail
source "$LIBRARY"
try='flock --nonblock edgereel/install.lock echo free || echo locked'
mkfifo stop
run_installer bash -c "cat stop & $try"
bash -c "$try"
: >stop`

func TestSteps_InstallerHoldsTheLockOnlyWhileItRuns(t *testing.T) {
	if _, err := exec.LookPath("flock"); err != nil {
		t.Skip(err)
	}
	library := stepsLibrary(t)
	cmd := exec.CommandContext(t.Context(), "bash", "-c", installerScript)
	cmd.Dir = t.TempDir()
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "LIBRARY=" + library, "XDG_CACHE_HOME=" + cmd.Dir}
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != "locked\nfree\n" {
		t.Errorf("got %v and:\n%s", err, out)
	}
}

// goTestScript runs a test that uses a temporary directory twice, as two runs of a step would.
const goTestScript = `set -euo pipefail
source "$LIBRARY"
echo 'module sample' >go.mod
echo 'package sample; import "testing"; func Test(t *testing.T) { t.TempDir() }' >sample_test.go
(in_memory test; go test . >/dev/null)
(in_memory test; go test .)`

func TestSteps_InMemoryKeepsTheTestCache(t *testing.T) {
	tier.CI(t)
	cmd := exec.CommandContext(t.Context(), "bash", "-c", goTestScript)
	cmd.Dir, cmd.Env = t.TempDir(), append(os.Environ(), "GOFLAGS=", "LIBRARY="+stepsLibrary(t))
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "(cached)") {
		t.Errorf("got %v and:\n%s", err, out)
	}
}

const cachedScript = `set -euo pipefail
source "$LIBRARY"
inputs() { hash_files '*.ts' && [ ! -f unreadable ]; }
check() { echo ran; eval "$CHECK"; true; }
cached inputs check`

func TestSteps_Cached(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	for _, c := range []struct {
		before, check string
		ran, passed   bool
	}{
		{"git init -q; touch a.ts; git add a.ts", "false", true, false},
		{"", "true", true, true},
		{"touch a.ts other.go", "false", false, true},
		{"echo change >a.ts", "true", true, true},
		{"touch 'new file.ts'", "true", true, true},
		{"rm a.ts", "true", true, true},
		{"mkdir .ci; touch .ci/run", "true", true, true},
		{"export GOFLAGS=-count=1", "false", true, false},
		{"", "touch during.ts", true, true}, // the failure replaced the earlier pass
		{"rm during.ts", "true", true, true},
		{"touch unreadable", "true", false, false},
	} {
		cmd := exec.CommandContext(t.Context(), "bash", "-c", c.before+"\n"+cachedScript)
		cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "LIBRARY=" + stepsLibrary(t), "CHECK=" + c.check}
		if out, err := cmd.CombinedOutput(); strings.HasPrefix(string(out), "ran") != c.ran || (err == nil) != c.passed {
			t.Fatalf("want %+v, got %v and:\n%s", c, err, out)
		}
	}
}
