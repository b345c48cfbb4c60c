package cli

import (
	"crypto/ed25519"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/alecthomas/kong"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// workstation is a user's machine. Its clusters share one node, which counts their sign-outs.
type workstation struct {
	t        *testing.T
	node     *httptest.Server
	signOuts atomic.Int32
}

func newWorkstation(t *testing.T) *workstation {
	for _, name := range []string{"HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "AppData", "LocalAppData", clusterfile.EnvName} {
		t.Setenv(name, t.TempDir())
	}
	w := &workstation{t: t}
	w.must(os.Unsetenv(clusterfile.EnvName))
	w.node = httptest.NewUnstartedServer(http.HandlerFunc(func(res http.ResponseWriter, req *http.Request) {
		if strings.HasSuffix(req.URL.Path, "/SignOut") {
			w.signOuts.Add(1)
		}
		res.Header().Set("Content-Type", "application/proto")
	}))
	w.node.EnableHTTP2 = true
	w.node.StartTLS()
	t.Cleanup(w.node.Close)
	return w
}

func (w *workstation) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *workstation) write(path, cluster string) string {
	text, err := token.Issuer{Key: ed25519.NewKeyFromSeed(make([]byte, 32)), KeyID: "k", Audience: cluster}.Operator("acme", []string{"operator"}, time.Hour)
	w.must(errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700)))
	w.must(os.WriteFile(path+".pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: w.node.Certificate().Raw}), 0o600))
	nodes := []clusterfile.Node{{Node: "a", Region: "west", API: w.node.Listener.Addr().String()}}
	w.must(clusterfile.Write(path, &clusterfile.File{CA: path + ".pem", OperatorToken: text, Nodes: nodes}))
	return path
}

func (w *workstation) run(args ...string) (code int, stdout, stderr string) {
	var out, errs strings.Builder
	code = Main(w.t.Context(), args, nil, &out, &errs)
	return code, out.String(), errs.String()
}

func (w *workstation) use(name string) {
	if code, _, stderr := w.run("cluster", "use", name); code != ExitOK {
		w.t.Fatal(stderr)
	}
}

func (w *workstation) login(name, cluster string) {
	path, err := clusterfile.Named(name)
	w.must(err)
	w.write(path, cluster)
	w.use(name)
}

// startDev does to the default what dev does, and returns the cluster file.
func (w *workstation) startDev(cluster string) string {
	dir := w.t.TempDir()
	path := w.write(filepath.Join(dir, "cluster.json"), cluster)
	w.must(errors.Join(os.WriteFile(filepath.Join(dir, "dev.json"), nil, 0o600), clusterfile.Remember(path)))
	return path
}

// changeTerminal swaps this terminal with another one, so a second call returns to the first.
func (w *workstation) changeTerminal() {
	cache, err := os.UserCacheDir()
	w.must(err)
	path, choices := filepath.Join(cache, "edgereel", "choices.json"), map[string]any{}
	text, err := os.ReadFile(path)
	w.must(errors.Join(err, json.Unmarshal(text, &choices)))
	for _, choice := range choices["terminals"].([]any) {
		choice := choice.(map[string]any)
		choice["terminal"] = -1 - choice["terminal"].(float64) // a session that began outside a container has the id 0
	}
	text, err = json.Marshal(choices)
	w.must(errors.Join(err, os.WriteFile(path, text, 0o600)))
}

func TestTarget_IsNamedAndChosen(t *testing.T) {
	const sandbox, refused = "dev-0000000a", ""
	for _, test := range []struct {
		name, want string
		setUp      func(*workstation)
	}{
		{"only sandboxes", sandbox + ", a sandbox", func(w *workstation) { w.login("acme", "dev-0000000b"); w.startDev("dev-0000000c"); w.startDev(sandbox) }},
		{"two logins to one cluster", "prod", func(w *workstation) { w.login("ann", "prod"); w.login("ben", "prod"); w.changeTerminal() }},
		{"dev replaces a login", refused, func(w *workstation) { w.login("live", "prod"); w.startDev(sandbox) }},
		{"dev replaces a file", refused, func(w *workstation) {
			w.use(w.write(filepath.Join(w.t.TempDir(), "cluster.json"), "prod"))
			w.startDev(sandbox)
		}},
		{"the sandbox is chosen", sandbox + ", a sandbox", func(w *workstation) { w.login("live", "prod"); w.use(w.startDev(sandbox)) }},
		{"going live", "prod", func(w *workstation) { w.startDev(sandbox); w.login("live", "prod") }},
		{"going live in another terminal", refused, func(w *workstation) { w.startDev(sandbox); w.login("live", "prod"); w.changeTerminal() }},
		{"the sandbox has stopped", "prod", func(w *workstation) {
			path := w.startDev(sandbox)
			w.login("acme", sandbox)
			w.login("live", "prod")
			w.must(os.Remove(path))
			w.changeTerminal()
		}},
		{"another terminal leaves a stopped sandbox", refused, func(w *workstation) {
			path := w.startDev(sandbox)
			w.login("acme", sandbox)
			w.must(os.Remove(path))
			w.changeTerminal()
			w.login("live", "prod")
			w.changeTerminal()
		}},
		{"two terminals choose the same", "prod", func(w *workstation) {
			w.startDev(sandbox)
			w.login("ann", "prod")
			w.changeTerminal()
			w.login("ben", "prod")
			w.changeTerminal()
		}},
		{"another terminal leaves staging", refused, func(w *workstation) { w.login("staging", "staging"); w.login("live", "prod"); w.changeTerminal() }},
		{"a variable", "prod", func(w *workstation) {
			w.login("live", "prod")
			w.startDev(sandbox)
			w.t.Setenv(clusterfile.EnvName, "live")
		}},
		{"an empty variable", refused, func(w *workstation) { w.login("live", "prod"); w.t.Setenv(clusterfile.EnvName, "") }},
	} {
		t.Run(test.name, func(t *testing.T) {
			w := newWorkstation(t)
			test.setUp(w)
			code, _, stderr := w.run("player", "sign-out", "anna")
			_, variables, envStderr := w.run("cluster", "env")
			if test.want == refused {
				if code != ExitUsage || w.signOuts.Load() > 0 || !strings.HasPrefix(variables, "unset NODE ") {
					t.Errorf("exit code %d after %d calls: %s%s", code, w.signOuts.Load(), stderr, variables)
				}
			} else if line := "Cluster: " + test.want + " ("; !strings.HasPrefix(stderr, line) || !strings.HasPrefix(envStderr, line) || w.signOuts.Load() == 0 {
				t.Errorf("%d calls, want %q in %s%s", w.signOuts.Load(), line, stderr, envStderr)
			}
			if code, _, stderr := w.run("operator", "list"); code != ExitOK || stderr != "" {
				t.Errorf("a read ends with %d: %s", code, stderr)
			}
		})
	}
}

func TestTarget_NeverFallsBack(t *testing.T) {
	w := newWorkstation(t)
	w.login("live", "prod")
	emptyFlag, _, _ := w.run("player", "sign-out", "anna", "--cluster", "")
	w.must(os.Remove(w.startDev("dev-0000000a")))
	stoppedDev, _, _ := w.run("player", "sign-out", "anna")
	if emptyFlag == ExitOK || stoppedDev == ExitOK || w.signOuts.Load() > 0 {
		t.Errorf("exit codes %d and %d after %d calls", emptyFlag, stoppedDev, w.signOuts.Load())
	}
}

func TestReadOnly_NamesCommands(t *testing.T) {
	commands := newCommandLine().Model.Leaves(true)
	for _, name := range readOnly {
		if !slices.ContainsFunc(commands, func(c *kong.Node) bool {
			return hasFlag(c, "cluster") && (c.Path() == name || c.Parent.Path() == name)
		}) {
			t.Errorf("%q is not a command that connects to a cluster", name)
		}
	}
}
