//go:build unix

package e2e

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

const typeScriptClient = "../../../sdk/client/typescript"

// clientTool finds a program that the TypeScript client's tests need.
func clientTool(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err != nil && os.Getenv("EDGEREEL_TOOLCHAINS") == "required" {
		t.Fatal(err)
	}
	if err != nil {
		t.Skipf("%s is missing: run sdk/install.sh client", filepath.Base(name))
	}
	return path
}

func runIn(t *testing.T, dir string, env []string, name string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s %v: %v\n%s", name, args, err, out)
	}
}

// typeScriptProject is a fresh project with the packed client, its tests, and the examples of
// its README compiled with strict types.
func typeScriptProject(t *testing.T) string {
	t.Helper()
	return typeScriptProjectOf(t, typeScriptClient)
}

// declareTypeScriptClient declares the client's sources, but not dist, which every build rewrites.
func declareTypeScriptClient(t *testing.T) {
	t.Helper()
	for _, name := range []string{"src", "package.json", "package-lock.json", "tsconfig.json"} {
		inputs.Files(t, filepath.Join(typeScriptClient, name))
	}
}

// buildingClient keeps parallel tests from building the client in the same directory at once.
var buildingClient sync.Mutex

// typeScriptProjectOf is typeScriptProject with the tests and the README in another directory.
func typeScriptProjectOf(t *testing.T, programs string) string {
	t.Helper()
	buildingClient.Lock()
	defer buildingClient.Unlock()
	npm, tsc, dir := clientTool(t, "npm"), clientTool(t, typeScriptClient+"/node_modules/.bin/tsc"), t.TempDir()
	declareTypeScriptClient(t)
	if err := os.CopyFS(dir, os.DirFS(programs+"/test")); err != nil {
		t.Fatal(err)
	}
	runIn(t, typeScriptClient, nil, npm, "pack", "--pack-destination", dir)
	packed, _ := filepath.Glob(filepath.Join(dir, "*.tgz"))
	write(t, filepath.Join(dir, "package.json"), []byte(`{"type": "module"}`))
	runIn(t, dir, nil, npm, append([]string{"install", "--offline", "--no-audit"}, packed...)...)

	blocks := strings.Split(string(readFile(t, programs+"/README.md")), "```ts\n")
	launched, _, _ := strings.Cut(blocks[1], "```")
	example, _, _ := strings.Cut(blocks[2], "```")
	write(t, filepath.Join(dir, "launched.ts"), []byte(launched))
	write(t, filepath.Join(dir, "example.ts"), []byte(example+`
export async function careless(session: Session) {
  // @ts-expect-error: amounts are bigints
  const result = await session.play({ mode: "base", stakeMinor: 0.1 });
  if (result.effect === "not_applied" || result.effect === "not_applied_retryable") return;
  // @ts-expect-error: the effect may be unknown
  return result.value;
}`))
	runIn(t, dir, nil, tsc, "--strict", "--exactOptionalPropertyTypes", "--target", "es2022", "--module", "nodenext", "example.ts", "launched.ts")
	return dir
}

func TestTypeScriptClient(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	program(t)
	project := typeScriptProject(t)
	c := startCluster(t, t.TempDir())
	c.awaitActivation()
	t.Run("in Node.js over a bad network", func(t *testing.T) {
		env := []string{"EDGEREEL_CLUSTER=" + c.file.Path, "NODE_EXTRA_CA_CERTS=" + filepath.Join(c.dir, "ca", "ca.pem")}
		runIn(t, project, env, clientTool(t, "node"), "--test", "cluster.test.js")
	})
	t.Run("in Chromium while its node dies", func(t *testing.T) { c.playInBrowser(t, project) })
	if r := c.run("ledger", "verify"); r.code != 0 {
		t.Errorf("the ledger is not right: %s%s", r.stdout, r.stderr)
	}
}

// pageReport is what test/page.html saw.
type pageReport struct {
	Nodes    []string
	NetMinor int64
	GapMS    float64
	Fair     bool
	Error    string
}

func (c *cluster) playInBrowser(t *testing.T, project string) {
	chromium, player := clientTool(t, "chromium"), c.file.Players[0]
	balance := func() int64 { return c.views([]string{player.Wallet})[0].BalanceMinor }
	before := balance()
	var nodes []map[string]string
	pids := map[string]int{}
	for _, n := range c.file.Nodes {
		nodes, pids[n.Node] = append(nodes, map[string]string{"name": n.Node, "region": n.Region, "url": "https://" + n.API}), c.pidOf(n.Node)
	}
	victims, reports := make(chan string, 1), make(chan pageReport, 1)
	mux := http.NewServeMux()
	mux.Handle("/", http.FileServer(http.Dir(project)))
	mux.HandleFunc("/config", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(map[string]any{"nodes": nodes, "wallet": player.Wallet, "token": player.Token})
	})
	mux.HandleFunc("/kill", func(_ http.ResponseWriter, r *http.Request) {
		if node := r.FormValue("node"); pids[node] > 0 && syscall.Kill(pids[node], syscall.SIGKILL) == nil {
			victims <- node
		}
	})
	mux.HandleFunc("/report", func(_ http.ResponseWriter, r *http.Request) {
		var report pageReport
		if err := json.NewDecoder(r.Body).Decode(&report); err != nil {
			report.Error = err.Error()
		}
		reports <- report
	})
	site := httptest.NewServer(mux)
	t.Cleanup(site.Close)

	browser := c.browse(t, chromium, site.URL+"/page.html")
	poll.UntilOrReport(t, browser.stderr.String, 2*time.Minute, func() bool { return len(reports) > 0 })
	report := <-reports
	t.Logf("the page saw %+v", report)
	if report.Error != "" || !report.Fair || len(victims) == 0 {
		t.Fatalf("%d nodes were killed, and the page did not play to its end", len(victims))
	}
	victim := <-victims
	if got := balance(); got != before+report.NetMinor || report.Nodes[len(report.Nodes)-1] == victim {
		t.Errorf("%s was killed, and the ledger went from %d to %d", victim, before, got)
	}
	c.startNode(victim)
	c.awaitCaughtUp(victim)
}

// trustedKeys lists the keys of the certificates in a folder of each node, as Chromium takes them.
func (c *cluster) trustedKeys(t *testing.T, folder string) string {
	t.Helper()
	var keys []string
	files, _ := filepath.Glob(filepath.Join(c.dir, "nodes", "*", folder, "*.pem"))
	for _, path := range files {
		if block, _ := pem.Decode(readFile(t, path)); block != nil && block.Type == "CERTIFICATE" {
			certificate, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				t.Fatal(err)
			}
			digest := sha256.Sum256(certificate.RawSubjectPublicKeyInfo)
			keys = append(keys, base64.StdEncoding.EncodeToString(digest[:]))
		}
	}
	return strings.Join(keys, ",")
}

// browse opens a page in a Chromium that trusts the keys of the nodes and reaches no other host.
func (c *cluster) browse(t *testing.T, chromium, url string) *process {
	t.Helper()
	args := []string{
		"--headless", "--disable-gpu", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync",
		"--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--user-data-dir=" + filepath.Join(c.home, "browser"),
		"--ignore-certificate-errors-spki-list=" + c.trustedKeys(t, "."),
	}
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox") // it does not start otherwise
	}
	return launch(t, exec.CommandContext(context.WithoutCancel(t.Context()), chromium, append(args, url)...), syscall.SIGTERM)
}
