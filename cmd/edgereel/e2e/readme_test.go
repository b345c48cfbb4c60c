//go:build unix

package e2e

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The commands a reader is told to type are run as they stand there. Markers on
// the line above a block of ```sh say which:
//
//	<!-- run: dev -->   runs in the background until the next of its kind
//	<!-- run -->        has to end with 0, while that dev is ready
//	<!-- run: curl -->  the same, skipped where there is no curl; an HTTP error
//	                    fails
//	<!-- run: clang --> as run, skipped where there is no clang
//	<!-- run: python --> a block of ```python, skipped where there is no python3
//	<!-- run: go -->    a block of ```go, a whole program
//	<!-- run: node -->  each line runs in the background, as on a host of its own
//	<!-- run: stopped --> as run, once all those have ended
//
// `go run ./cmd/edgereel` stands for the built program. $CA, $NODE, $NODES, $ADMIN,
// $TOKEN, $WALLET and $OPERATOR_TOKEN are set as cluster.json has them. A file
// with neither a dev block nor nodes of its own gets a dev. Ports from 7443 on stand for
// free ones, and an export holds for the blocks below it.
func TestReadmeCommands(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	bin := program(t)
	for page, blocks := range guideBlocks(t) {
		name := strings.ReplaceAll(page, "/", "-")
		t.Run(name, func(t *testing.T) {
			// Other end-to-end tests cover the features of the remaining guides.
			if !slices.Contains([]string{"README.md", "casino-guide.md", "casino-promotions.md", "operate-backup.md", "reference-access.md"}, name) {
				tier.Long(t)
			}
			if name == "data-reports.md" {
				newReader(t, bin).runReportGuide(blocks)
				return
			}
			newReader(t, bin).runAll(blocks)
		})
	}
}

// block is one fenced block with its marker.
type block struct {
	kind, script string
	line         int
}

// markedBlocks finds the blocks to run. A marker that marks nothing, and one of
// an unknown kind, are errors: the block would silently never run.
func markedBlocks(content []byte) ([]block, error) {
	var blocks []block
	var current *block
	marked := false
	lines := bufio.NewScanner(bytes.NewReader(content))
	for number := 1; lines.Scan(); number++ {
		line := lines.Text()
		switch {
		case current == nil && strings.HasPrefix(line, "<!-- run"):
			kind := strings.TrimSuffix(strings.TrimPrefix(line, "<!-- run"), "-->")
			current, marked = &block{kind: strings.Trim(kind, ": "), line: number}, true
			if !slices.Contains([]string{"", "dev", "curl", "clang", "python", "go", "node", "stopped"}, current.kind) {
				return nil, fmt.Errorf("line %d: unknown marker %q", number, line)
			}
		case marked && line != "```"+language(current.kind):
			return nil, fmt.Errorf("line %d: the marker above wants a ```%s block here", number, language(current.kind))
		case marked:
			marked = false
		case current != nil && line == "```":
			blocks, current = append(blocks, *current), nil
		case current != nil:
			current.script += line + "\n"
		}
	}
	if current != nil {
		return nil, fmt.Errorf("line %d: the block does not end", current.line)
	}
	return blocks, nil
}

// language is that of the blocks of a kind.
func language(kind string) string {
	if kind == "python" || kind == "go" {
		return kind
	}
	return "sh"
}

// reader is somebody who types the commands of one page.
type reader struct {
	t    *testing.T
	home string
	env  []string
	dev  *process
	file *clusterfile.File
	// nodes are the page's own; ports replaces theirs.
	nodes []*process
	ports *strings.Replacer
}

func newReader(t *testing.T, bin string) *reader {
	t.Helper()
	r := &reader{t: t, home: t.TempDir()}
	// curl answers an HTTP error with 0 unless told otherwise.
	if err := os.WriteFile(filepath.Join(r.home, ".curlrc"), []byte("fail-with-body\nsilent\nshow-error\nmax-time = 30\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	// Pages speak of files as they lie in the repository.
	for _, folder := range []string{"cmd", "gamelogic", "games"} {
		target, err := filepath.Abs(filepath.Join("..", "..", "..", folder))
		if err == nil {
			err = os.Symlink(target, filepath.Join(r.home, folder))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	path := "PATH=" + filepath.Dir(bin) + string(os.PathListSeparator) + os.Getenv("PATH")
	r.env = environment(r.home, path, "CURL_HOME="+r.home)
	return r
}

func (r *reader) runAll(blocks []block) {
	r.t.Helper()
	if slices.ContainsFunc(blocks, func(b block) bool { return b.kind == "node" }) {
		r.drawPorts()
	} else if blocks[0].kind != "dev" {
		r.startDev(block{kind: "dev", script: "edgereel dev\n"})
	}
	for _, b := range blocks {
		switch b.kind {
		case "node":
			r.startNodes(b)
		case "stopped":
			r.stopNodes()
			r.run(b)
		case "dev":
			r.startDev(b)
		case "curl", "clang", "python":
			program := strings.Replace(b.kind, "python", "python3", 1)
			if _, err := exec.LookPath(program); err != nil && os.Getenv("EDGEREEL_TOOLCHAINS") != "required" {
				r.t.Logf("line %d is skipped: there is no %s", b.line, program)
				continue
			}
			if strings.Contains(b.script, "def call(") {
				r.runRetryExample(b)
			}
			r.run(b)
		case "go":
			r.run(block{script: r.build(b), line: b.line})
		default:
			r.run(b)
		}
	}
	r.stopDev()
	r.stopNodes()
}

// build compiles a block of Go against this repository, and gives the command that runs it.
func (r *reader) build(b block) string {
	r.t.Helper()
	source := filepath.Join(r.home, "main.go")
	if err := os.WriteFile(source, []byte(b.script), 0o600); err != nil {
		r.t.Fatal(err)
	}
	inputs.Packages(r.t, source)
	if out, err := exec.CommandContext(r.t.Context(), "go", "build", "-o", filepath.Join(r.home, "shown"), source).CombinedOutput(); err != nil {
		r.t.Fatalf("line %d does not compile: %v\n%s", b.line, err, out)
	}
	return "./shown"
}

// drawPorts finds free ports for a page that names its own.
func (r *reader) drawPorts() {
	r.t.Helper()
	const count = 20 // two for each of ten nodes
	first, err := provision.FreePorts(count)
	if err != nil {
		r.t.Fatal(err)
	}
	var pairs []string
	for i := range count {
		pairs = append(pairs, fmt.Sprint("127.0.0.1:", 7443+i), fmt.Sprint("127.0.0.1:", first+i))
	}
	r.ports = strings.NewReplacer(pairs...)
}

// startNodes runs each line of a block, and returns when all nodes have started.
func (r *reader) startNodes(b block) {
	r.t.Helper()
	for line := range strings.Lines(b.script) {
		r.nodes = append(r.nodes, launch(r.t, r.command(block{kind: b.kind, script: line}), syscall.SIGTERM))
	}
	for _, n := range r.nodes {
		poll.UntilOrReport(r.t, func() string { return "a node does not start: " + n.stdout.String() + n.stderr.String() }, time.Minute, func() bool {
			return strings.Contains(n.stdout.String()+n.stderr.String(), `"msg":"node started"`)
		})
	}
}

func (r *reader) stopNodes() {
	r.t.Helper()
	for _, n := range r.nodes {
		n.end(r.t, syscall.SIGTERM)
	}
	r.nodes = nil
}

func (r *reader) command(b block, env ...string) *exec.Cmd {
	script := strings.ReplaceAll(b.script, "go run ./cmd/edgereel", "edgereel")
	if r.ports != nil {
		script = r.ports.Replace(script)
	}
	if b.kind == "dev" || b.kind == "node" {
		script = "exec " + script // the program takes the shell's place, and so gets signals
	}
	cmd := exec.Command("sh", "-euc", script) //nolint:noctx // the page under test; launch bounds it
	if b.kind == "python" {
		cmd = exec.Command("python3", "-c", script) //nolint:noctx // as above
	}
	cmd.Dir, cmd.Env = r.home, append(append([]string(nil), r.env...), env...)
	return cmd
}

// startDev runs a dev block and waits for the note that it leaves for the
// other verbs.
func (r *reader) startDev(b block) {
	r.t.Helper()
	r.stopDev()
	r.dev = launch(r.t, r.command(b), syscall.SIGINT)
	poll.UntilOrReport(r.t, func() string { return "dev is not ready: " + r.dev.stderr.String() }, time.Minute, func() bool {
		if r.dev.ended() {
			r.t.Fatalf("line %d: dev ended: %v\n%s", b.line, r.dev.err, r.dev.stderr.String())
		}
		return strings.Contains(r.dev.stdout.String(), "Press Ctrl-C to stop the cluster.")
	})
	_, rest, _ := strings.Cut(r.dev.stdout.String(), "cluster file  ")
	path, _, _ := strings.Cut(rest, "\n")
	file, err := clusterfile.Read(path)
	if err != nil {
		r.t.Fatal(err)
	}
	r.file = file
}

func (r *reader) stopDev() {
	r.t.Helper()
	if r.dev == nil {
		return
	}
	r.dev.end(r.t, syscall.SIGINT)
	if r.dev.code() != 0 {
		r.t.Errorf("dev ends with code %d: %s", r.dev.code(), r.dev.stderr.String())
	}
	r.dev = nil
}

func (r *reader) run(b block) {
	r.t.Helper()
	p := launch(r.t, r.command(b, r.variables(b)...), syscall.SIGKILL)
	if !p.await(commandLimit) {
		r.t.Fatalf("line %d does not end:\n%s", b.line, b.script)
	}
	if p.code() != 0 {
		r.t.Errorf("line %d ends with code %d:\n%s%s%s", b.line, p.code(), b.script, p.stdout.String(), p.stderr.String())
	}
	for line := range strings.Lines(b.script) {
		if variable, found := strings.CutPrefix(line, "export "); found {
			r.env = append(r.env, strings.TrimSpace(variable))
		}
	}
}

// variables are what a page tells its reader to take from cluster.json. The
// cluster itself is found without help, unless the block is about that.
func (r *reader) variables(b block) []string {
	if r.file == nil {
		return nil
	}
	player := r.file.Players[0]
	var nodes []string
	for _, n := range r.file.Nodes {
		nodes = append(nodes, n.API)
	}
	env := []string{
		"CA=" + r.file.CA, "NODES=" + strings.Join(nodes, " "), "NODE=" + r.file.Nodes[0].API, "ADMIN=" + r.file.Nodes[0].Admin,
		"TOKEN=" + player.Token, "WALLET=" + player.Wallet, "OPERATOR_TOKEN=" + r.file.OperatorToken,
	}
	if b.kind == "python" || b.kind == "go" { // a brand's program has no administrator's token
		brand, err := clusterfile.Read(filepath.Join(filepath.Dir(r.file.Path), "operator.json"))
		if err != nil {
			r.t.Fatal(err)
		}
		env = append(env, "OPERATOR_TOKEN="+brand.OperatorToken)
	}
	if strings.Contains(b.script, "EDGEREEL_CLUSTER") {
		env = append(env, "EDGEREEL_CLUSTER="+r.file.Path)
	}
	return env
}

func TestMarkedBlocks(t *testing.T) {
	page := "text\n<!-- run: dev -->\n```sh\none\n```\n```sh\nnot this\n```\n<!-- run -->\n```sh\ntwo\nthree\n```\n"
	got, err := markedBlocks([]byte(page))
	want := []block{{"dev", "one\n", 2}, {"", "two\nthree\n", 9}}
	if err != nil || len(got) != 2 || got[0] != want[0] || got[1] != want[1] {
		t.Errorf("%+v, %v, want %+v", got, err, want)
	}
	for _, bad := range []string{
		"<!-- run: twice -->\n```sh\n```\n", "<!-- run -->\n\n```sh\n```\n", "<!-- run -->\n```\nx\n```\n", "<!-- run -->\n```sh\nx\n", "<!-- run -->\n",
	} {
		if got, err := markedBlocks([]byte(bad)); err == nil {
			t.Errorf("%q gives %+v", bad, got)
		}
	}
}
