package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestReleased_Verbs checks that every released command and flag still exists.
func TestReleased_Verbs(t *testing.T) {
	tier.CI(t)
	printed := map[string]string{} // each call builds the whole command line, and the releases share most verbs
	help := func(verb ...string) string {
		name := strings.Join(verb, " ")
		if printed[name] == "" {
			var out bytes.Buffer
			Main(t.Context(), append(verb, "--help"), strings.NewReader(""), &out, &out)
			printed[name] = out.String()
		}
		return printed[name]
	}
	released.Each(t, func(t *testing.T, r released.Release) { checkReleasedVerbs(t, r, help) })
}

func checkReleasedVerbs(t *testing.T, r released.Release, help released.Help) {
	noted := released.Recorded(t, r, filepath.Join("../../edgereel", r.File("verbs.json")), func() []released.Verb {
		return released.Verbs(released.HelpOf(r.Program(t)))
	})
	if len(noted) < 30 {
		t.Errorf("only %d verbs", len(noted))
	}
	accepted := map[released.Release]map[string]string{released.V010: {
		"node: 1 to 1 arguments in place of 0 to 0": "it has verbs of its own, of which run may be left out",
		"node: no --config=":                        "it is a flag of run",
	}}
	released.Judge(t, released.VerbDifferences(noted, help), accepted[r])
}

// TestReleased_JSON checks that --json output still has every released field. It
// compares the examples, which TestJSON_Golden keeps up to date.
func TestReleased_JSON(t *testing.T) { released.Each(t, checkReleasedJSON) }

func checkReleasedJSON(t *testing.T, r released.Release) {
	noted := released.Recorded(t, r, filepath.Join("../../edgereel", r.File("json.json")), func() map[string]any {
		shapes := map[string]any{}
		for name, example := range examples(t, filepath.Join(r.Source(t), "cmd/edgereel/testdata/json")) {
			shapes[name] = released.Shape(example)
		}
		return shapes
	})
	now := examples(t, "../../edgereel/testdata/json")
	var found []string
	for name, shape := range noted {
		for _, difference := range released.Differences(shape, now[name]) {
			found = append(found, name+": "+difference)
		}
	}
	if len(noted) < 20 {
		t.Errorf("only %d examples", len(noted))
	}
	released.Judge(t, found, map[string]string{})
}

func examples(t *testing.T, folder string) map[string]any {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, "*.json"))
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]any{}
	for _, path := range files {
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		all[strings.TrimSuffix(filepath.Base(path), ".json")] = released.Decode(t, content)
	}
	return all
}

// renamedCommands lists each renamed command with valid arguments.
var renamedCommands = []struct{ former, current, args string }{
	{"cluster blocks", "cluster throttled", "--lift-all"},
	{"cluster token", "cluster issue-token", "ann --role auditor"},
	{"ledger round", "ledger export-round", exampleWallet + "-41"},
	{"operator verify", "operator test-wallet", "--url http://127.0.0.1 --key-file cli.go --player ann --casino-token t"},
	{"player exclude", "player import-exclusions", "- --until forever --reason register"},
	{"studio release", "studio show", "comet-spins@1.0.0"},
}

// Both names must select the same command with the same values, which gives them the same
// JSON and exit codes. The end-to-end tests run the former names against clusters.
func TestReleased_FormerNames(t *testing.T) {
	tier.CI(t)
	for _, r := range renamedCommands {
		var selected []any
		for _, name := range []string{r.former, r.current} {
			parsed, err := newCommandLine().Parse(strings.Fields(name + " " + r.args + " --json"))
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			selected = append(selected, parsed.Selected().Target.Interface())
		}
		if !reflect.DeepEqual(selected[0], selected[1]) {
			t.Errorf("%s runs %#v, but %s runs %#v", r.former, selected[0], r.current, selected[1])
		}
		help := outputOf(t, strings.Fields(r.former+" --help")...)
		if !strings.HasPrefix(help, "Usage: edgereel "+r.current+" ") || !strings.Contains(help, `"`+r.former+`"`) {
			t.Errorf("the help of %s lacks one of its names:\n%s", r.former, help)
		}
		var out bytes.Buffer
		code := Main(t.Context(), strings.Fields(r.former+" --nonsense"), nil, &out, &out)
		if code != ExitUsage || !strings.Contains(out.String(), "edgereel "+r.current+" --help") {
			t.Errorf("%s --nonsense: exit code %d: %s", r.former, code, &out)
		}
	}
}
