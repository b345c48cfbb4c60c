package cli

import (
	"bytes"
	"crypto/ed25519"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// TestMain_Help: people ask for help in three ways.
func TestMain_Help(t *testing.T) {
	shown := func(args ...string) string {
		var out, err bytes.Buffer
		if code := Main(t.Context(), args, strings.NewReader(""), &out, &err); code != ExitOK {
			t.Errorf("%q ends with %d: %s", args, code, err.String())
		}
		return out.String()
	}
	if got := shown("help"); got != shown("--help") || !strings.Contains(got, "play") {
		t.Errorf("help shows %q", got)
	}
	if got := shown("help", "cluster", "status"); got != shown("cluster", "status", "--help") {
		t.Errorf("help of a verb shows %q", got)
	}
}

// TestClusterEnv: a shell takes the variables as they are, whatever is in them.
func TestClusterEnv(t *testing.T) {
	path := filepath.Join(t.TempDir(), "cluster.json")
	token := `a'b "$(exit 3)" c`
	err := clusterfile.Write(path, &clusterfile.File{
		CA: "ca.pem", Nodes: []clusterfile.Node{{Node: "n", API: "localhost:1", Admin: "localhost:2"}, {Node: "m", API: "localhost:3"}},
		Players: []clusterfile.Player{{Player: "p", Wallet: "w", Token: token}},
	})
	if err != nil {
		t.Fatal(err)
	}
	var out, stderr bytes.Buffer
	if code := Main(t.Context(), []string{"cluster", "env", "--cluster", path}, strings.NewReader(""), &out, &stderr); code != ExitOK {
		t.Fatal(stderr.String())
	}
	shell := exec.CommandContext(t.Context(), "sh", "-euc", out.String()+`printf '%s|%s|%s|%s|%s' "$NODE" "$NODES" "$WALLET" "$CA" "$TOKEN"`)
	got, err := shell.Output()
	if want := "localhost:1|localhost:1 localhost:3|w|" + filepath.Join(filepath.Dir(path), "ca.pem") + "|" + token; err != nil || string(got) != want {
		t.Errorf("the shell has %q, want %q: %v", got, want, err)
	}
}

func TestClusterEnv_GivesOnlyABrandsToken(t *testing.T) {
	const sandbox = "dev-0123abcd"
	issue := func(cluster string, roles ...string) string {
		issuer := token.Issuer{Key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), KeyID: "k", Audience: cluster}
		text, err := issuer.Operator("acme", roles, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	brand := issue("prod", "operator")
	demoBrand := issue(sandbox, "operator")
	for name, test := range map[string]struct{ own, beside, want string }{
		"a brand":                     {own: brand, want: brand},
		"an administrator":            {own: issue("prod", "operator", "auditor", "admin", "studio"), beside: brand},
		"an auditor of every brand":   {own: issue("prod", "auditor")},
		"dev":                         {own: issue(sandbox, "operator", "admin"), beside: demoBrand, want: demoBrand},
		"dev, beside another cluster": {own: issue(sandbox, "operator", "admin"), beside: brand},
	} {
		dir := t.TempDir()
		for file, text := range map[string]string{"cluster.json": test.own, clusterfile.DevOperatorFile: test.beside} {
			content := &clusterfile.File{CA: "ca.pem", Nodes: []clusterfile.Node{{Node: "n", API: "localhost:1"}}, OperatorToken: text}
			if err := clusterfile.Write(filepath.Join(dir, file), content); err != nil {
				t.Fatal(err)
			}
		}
		_, out, said := mainRun(t, "cluster", "env", "--cluster", filepath.Join(dir, "cluster.json"))
		script := "OPERATOR_TOKEN=earlier\n" + out + `printf %s "$OPERATOR_TOKEN"`
		got, err := exec.CommandContext(t.Context(), "sh", "-ec", script).Output()
		if err != nil || string(got) != test.want {
			t.Errorf("%s: the shell has %q, want %q: %v", name, got, test.want, err)
		}
		if strings.Contains(said, "issue-token") != (test.want == "") {
			t.Errorf("%s: the command says %q", name, said)
		}
	}
}
