package cli

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
	"github.com/edgereel/edgereel/node/config"
)

var deployed = filepath.Join("..", "..", "..", "deploy")

func readPage(t *testing.T, elements ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(elements...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// nodeConfig gives the configuration that a command line of a node names.
func nodeConfig(t *testing.T, args ...string) string {
	t.Helper()
	parser := newCommandLine()
	if parsed, err := parser.Parse(args); err != nil || parsed.Command() != "node run" {
		t.Fatalf("%q is no command line of a node: %v", args, err)
	}
	return filepath.ToSlash(parser.commands.Node.Run.Config)
}

// unit reads the keys of the systemd unit; of a key that is there twice, the last.
func unit(t *testing.T) map[string]string {
	t.Helper()
	keys := map[string]string{}
	for line := range strings.Lines(readPage(t, deployed, "systemd", "edgereel.service")) {
		if key, value, found := strings.Cut(strings.TrimSpace(line), "="); found && !strings.HasPrefix(key, "#") {
			keys[key] = value
		}
	}
	return keys
}

func TestDeploy_Unit(t *testing.T) {
	keys := unit(t)
	line := strings.Fields(keys["ExecStart"])
	if file := nodeConfig(t, line[1:]...); path.Dir(file) != "/var/lib/"+keys["StateDirectory"] {
		t.Errorf("the node reads %s, outside of its folder %s", file, keys["StateDirectory"])
	}
	if keys["OOMPolicy"] != "continue" {
		t.Error("the OOM kill of a game check would stop the node")
	}
	if keys["RestartPreventExitStatus"] != strconv.Itoa(nodecmd.ExitUsage) {
		t.Errorf("only a configuration that cannot be used, exit code %d, makes a start useless; the unit says %s", nodecmd.ExitUsage, keys["RestartPreventExitStatus"])
	}
}

// A crash of the program ends with 2 as a configuration does that cannot be used, unless
// the unit has it end with a signal.
func TestDeploy_UnitRestartsAfterCrash(t *testing.T) {
	if os.Getenv("DEPLOY_TEST_CRASH") != "" {
		panic("asked for")
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	crash := exec.CommandContext(t.Context(), program, "-test.run=^"+t.Name()+"$")
	// Its own folder takes the core file, if there is one.
	crash.Dir, crash.Env = t.TempDir(), append(os.Environ(), "DEPLOY_TEST_CRASH=1", unit(t)["Environment"])
	_ = crash.Run()
	if status, ok := crash.ProcessState.Sys().(syscall.WaitStatus); !ok || !status.Signaled() {
		t.Errorf("a crash ends with %v: systemd would not start the node again", crash.ProcessState)
	}
}

func TestDeploy_SystemdTakesTheUnit(t *testing.T) {
	analyze, err := exec.LookPath("systemd-analyze")
	if err != nil {
		t.Skip("there is no systemd-analyze")
	}
	dir := t.TempDir()
	var files []string
	for _, name := range []string{"edgereel.service", "edgereel-drill.service", "edgereel-drill.timer"} {
		// The program that it names is not installed here.
		text := strings.ReplaceAll(readPage(t, deployed, "systemd", name), "=/usr/bin/edgereel", "=/bin/true")
		files = append(files, filepath.Join(dir, name))
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	out, err := exec.CommandContext(t.Context(), analyze, append([]string{"verify"}, files...)...).CombinedOutput()
	if err != nil || strings.Contains(string(out), "edgereel") {
		t.Errorf("verify: %v\n%s", err, out)
	}
	for _, service := range files[:2] {
		// 20 is an exposure of 2.0, of 10.
		out, err = exec.CommandContext(t.Context(), analyze, "security", "--offline=true", "--threshold=20", "--no-pager", service).CombinedOutput()
		if err != nil {
			t.Errorf("security: %v\n%s", err, out)
		}
	}
}

// composeFile is what we use of the format.
type composeFile struct {
	Name     string                    `yaml:"name"`
	Node     any                       `yaml:"x-node"`
	Services map[string]composeService `yaml:"services"`
}

type composeService struct {
	Image    string `yaml:"image"`
	Build    struct{ Context, Dockerfile string }
	User     string         `yaml:"user"`
	Network  string         `yaml:"network_mode"`
	Command  []string       `yaml:"command"`
	Restart  string         `yaml:"restart"`
	Grace    string         `yaml:"stop_grace_period"`
	Fixed    bool           `yaml:"read_only"`
	Tmpfs    []string       `yaml:"tmpfs"`
	Drop     []string       `yaml:"cap_drop"`
	Options  []string       `yaml:"security_opt"`
	Limits   map[string]int `yaml:"ulimits"`
	Volumes  []string       `yaml:"volumes"`
	Profiles []string       `yaml:"profiles"`
}

var planInPage = regexp.MustCompile(`(?s)cat > plan\.yaml <<'END'\n(.*?)\nEND\nedgereel (cluster init [^\n]*)`)

// The compose file runs the nodes of the manual's plan, from the folders that its command makes.
func TestDeploy_Compose(t *testing.T) {
	var file composeFile
	decoder := yaml.NewDecoder(strings.NewReader(readPage(t, deployed, "compose.yaml")))
	decoder.KnownFields(true)
	if err := decoder.Decode(&file); err != nil {
		t.Fatal(err)
	}
	page := planInPage.FindStringSubmatch(readPage(t, deployed, "..", "docs", "operate", "install.md"))
	if page == nil {
		t.Fatal("docs/operate/install.md has no plan")
	}
	t.Chdir(t.TempDir())
	if err := os.WriteFile("plan.yaml", []byte(page[1]), 0o600); err != nil {
		t.Fatal(err)
	}
	var stderr bytes.Buffer
	if code := Main(t.Context(), strings.Fields(page[2]+" --offline"), strings.NewReader(""), io.Discard, &stderr); code != ExitOK {
		t.Fatalf("%s: %d, %s", page[2], code, stderr.String())
	}
	if len(file.Services["analytics"].Profiles) == 0 {
		t.Error("the analytics service must start only on request")
	}
	delete(file.Services, "analytics") // TestLong_Compose runs it
	made, err := filepath.Glob("prod/nodes/*")
	if err != nil || len(made) != len(file.Services) {
		t.Errorf("%d services for the nodes %q, %v", len(file.Services), made, err)
	}
	for name, service := range file.Services {
		folder, inside, _ := strings.Cut(service.Volumes[0], ":")
		inside, _, _ = strings.Cut(inside, ":")
		at, err := filepath.Rel(inside, nodeConfig(t, service.Command...))
		if err != nil {
			t.Fatal(err)
		}
		cfg, err := config.Load(filepath.Join(folder, at))
		if err != nil || cfg.Node != name {
			t.Errorf("service %s runs node %q: %v", name, cfg.Node, err)
		}
		if service.Network != "host" {
			t.Errorf("service %s does not have the addresses of the plan", name)
		}
	}
}
