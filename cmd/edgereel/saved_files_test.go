package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/edgereel/edgereel/internal/child"
)

// userDir is a directory in which a user saves files and runs commands. No cluster runs.
type userDir struct {
	t    *testing.T
	path string
}

// newUserDir starts with the manual's proof and its key.
func newUserDir(t *testing.T) userDir {
	t.Helper()
	d, docs := userDir{t, t.TempDir()}, userDir{t, "../../docs"}
	d.write("proof.json", docs.read("data/example-proof.json"))
	d.write("keys", regexp.MustCompile(`\nkey +(.*)`).FindStringSubmatch(docs.read("reference/proofs.md"))[1])
	return d
}

func (d userDir) read(name string) string {
	d.t.Helper()
	text, err := os.ReadFile(filepath.Join(d.path, name))
	if err != nil {
		d.t.Fatal(err)
	}
	return string(text)
}

func (d userDir) write(name, text string) {
	d.t.Helper()
	if err := os.WriteFile(filepath.Join(d.path, name), []byte(text), 0o600); err != nil {
		d.t.Fatal(err)
	}
}

func (d userDir) encode(text string, e encoding.Encoding) string {
	d.t.Helper()
	saved, err := e.NewEncoder().String(text)
	if err != nil {
		d.t.Fatal(err)
	}
	return saved
}

func (d userDir) run(command, input string) (code int, output string) {
	d.t.Helper()
	cmd := exec.CommandContext(d.t.Context(), "edgereel", strings.Fields(command)...)
	var out bytes.Buffer
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = d.path, strings.NewReader(input), &out, &out
	cmd.Env = append(child.WithoutSettings(os.Environ()), "HOME="+d.path, "XDG_CACHE_HOME="+d.path, "XDG_CONFIG_HOME="+d.path)
	if err := cmd.Run(); cmd.ProcessState == nil {
		d.t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), out.String()
}

// A command that needs a running cluster gets a file with a mistake, and must quote it.
func TestSavedFiles_AreReadWithAnyByteOrderMark(t *testing.T) {
	d := newUserDir(t)
	d.write("plan.yaml", `cluster: test
operators: [{id: acme, jurisdiction: demo}]
nodes:
  - {node: a, region: a, address: "127.0.0.1:7443"}
  - {node: b, region: b, address: "127.0.0.1:7445"}
  - {node: c, region: c, address: "127.0.0.1:7447"}
`)
	for _, command := range []string{"cluster init --offline --plan plan.yaml --out test", "studio keys new --out private.pem"} {
		if code, out := d.run(command, ""); code != 0 {
			t.Fatal(out)
		}
	}
	d.write("wrong.yaml", "süß: 1\n")
	d.write("players.txt", "süß;1\n")
	d.write("casino.csv", "id,amount\nsüß,1\n")
	d.write("ticket.txt", "edgereel1.short\n")
	const (
		verify = "round verify --record proof.json --keys keys"
		renew  = "cluster certificate --config test/nodes/a/node.yaml"
	)
	for _, tc := range []struct{ file, command, want string }{
		{"proof.json", verify, "The round is consistent"},
		{"proof.json", "round verify --record - --keys keys", "The round is consistent"},
		{"keys", verify, "The round is consistent"},
		{"test/cluster.json", "cluster env --cluster test/cluster.json", "export NODE='127.0.0.1:7443'"},
		{"test/nodes/a/node.yaml", renew, "a has a certificate"},
		{"test/nodes/a/ca.pem", renew, "a has a certificate"},
		{"test/nodes/a/seeds.json", renew, "a has a certificate"},
		{"test/nodes/a/wrap-key.txt", renew, "a has a certificate"},
		{"test/ca/ca-key.pem", renew + " --authority test/ca", "a has a certificate"},
		{"private.pem", "operator access acme --add-key private.pem --reason test", "this is a private key"},
		{"ticket.txt", "cluster login - --out login", "the token is truncated"},
		{"wrong.yaml", "cluster init --offline --plan wrong.yaml --out other", "süß"},
		{"wrong.yaml", "operator catalogue set acme - --reason test", "süß"},
		{"wrong.yaml", "analytics status --config wrong.yaml", "süß"},
		{"players.txt", "player import-exclusions players.txt --until 2100-01-01 --person ann --reason test", "süß"},
		{"casino.csv", "operator reconcile casino.csv --from 2026-01-01 --to 2026-01-02", "süß"},
	} {
		plain := d.read(tc.file)
		for e, want := range map[encoding.Encoding]string{
			unicode.UTF8BOM: tc.want,
			unicode.UTF16(unicode.LittleEndian, unicode.UseBOM):    tc.want,
			unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM): "line 1: the text has a zero byte",
		} {
			saved := d.encode(strings.ReplaceAll(plain, "\n", "\r\n"), e)
			d.write(tc.file, saved)
			if _, out := d.run(tc.command, saved); !strings.Contains(out, want) {
				t.Errorf("%s in %s, edgereel %s: want %q in:\n%s", tc.file, e, tc.command, want, out)
			}
		}
		if strings.Contains(plain, "süß") {
			saved := d.encode(plain, charmap.Windows1252)
			d.write(tc.file, saved)
			if _, out := d.run(tc.command, saved); !regexp.MustCompile(`line \d: .*not UTF-8: save`).MatchString(out) {
				t.Errorf("%s in Windows-1252, edgereel %s:\n%s", tc.file, tc.command, out)
			}
		}
		d.write(tc.file, plain)
	}
}

func TestSavedFiles_UnreadableProofHasNoVerdict(t *testing.T) {
	d := newUserDir(t)
	proof := d.read("proof.json")
	for _, tc := range []struct {
		saved, want string
		code        int
	}{
		{"", "not a proof", 1},
		{proof[:len(proof)/2], "not a proof", 1},
		{proof + proof, "more than one", 1},
		{d.encode(proof, charmap.Windows1252), "not UTF-8", 1},
		{d.encode(proof, unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)), "without a byte order mark", 1},
		// Windows PowerShell reads a command's output in the console's code page.
		{strings.ReplaceAll(proof, "—", "ΓÇö"), "the dash", 1},
		{regexp.MustCompile(`"epoch": ?`).ReplaceAllString(proof, `"epoch":9`), "NOT valid", 10},
	} {
		if code, out := d.run("round verify --record - --keys keys", tc.saved); code != tc.code || !strings.Contains(out, tc.want) {
			t.Errorf("exit code %d, want %d and %q:\n%s", code, tc.code, tc.want, out)
		}
	}
}

func TestSavedFiles_TooLargeAreRefused(t *testing.T) {
	d := newUserDir(t)
	d.write("huge", "")
	if err := os.Truncate(filepath.Join(d.path, "huge"), 3<<30); err != nil { // a hole needs no disk space
		t.Fatal(err)
	}
	for command, limit := range map[string]string{
		"wallet rebook huge": "256 MiB",
		"operator reconcile huge --from 2026-01-01 --to 2026-01-02":                   "1 GiB",
		"player import-exclusions huge --until 2100-01-01 --person ann --reason test": "256 MiB",
		"round verify --record huge --keys keys":                                      "256 MiB",
		"round verify --record proof.json --keys huge":                                "16 MiB",
		"cluster init --offline --plan huge --out test":                               "16 MiB",
		"cluster status --cluster huge":                                               "16 MiB",
		"node check --config huge":                                                    "16 MiB",
		"analytics status --config huge":                                              "16 MiB",
		"operator access acme --add-key huge --reason test":                           "16 MiB",
		"operator catalogue set acme huge --reason test":                              "1 MiB",
	} {
		if code, out := d.run(command, ""); code == 0 || !strings.Contains(out, "larger than the limit of "+limit) {
			t.Errorf("edgereel %s exits with %d, and does not name the limit of %s:\n%s", command, code, limit, out)
		}
	}
}
