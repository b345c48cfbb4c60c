package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// removedFlags lists the flags of the latest release that are gone, with the reasons.
func removedFlags() map[string]string {
	reasons := map[string]string{
		"report large-wins: no --min-win-minor=":         "it was the former name of --min-win",
		"studio simulate: no --resume=":                  "it was the former name of --checkpoint",
		"node check: no --wait=":                         "it was the former name of --timeout",
		"cluster rebalance: no --plan=":                  "it was the former name of --plan-id",
		"studio import stake-engine: no --no-unit-stake": "only clusters of v0.2.0 needed it",
		"cluster activate: no --draw-algorithm=":         "the activation always switches",
		"cluster activate: no --cap-rule=":               "the activation always switches",
	}
	for _, verb := range []string{
		"ledger retention set", "ledger retention hold", "ledger retention release", "ledger write-off",
		"studio canary", "studio promote", "studio rollback", "studio retire", "node join", "backup now",
		"cluster invite", "cluster join", "cluster rebalance", "cluster decommission", "cluster upgrade",
		"cluster activate", "cluster issue-token", "cluster rotate", "cluster revoke",
	} {
		reasons[verb+": no --within="] = "it was the former name of --timeout"
	}
	return reasons
}

// TestReleased_Verbs checks that every command and flag of the latest release still exists.
func TestReleased_Verbs(t *testing.T) {
	tier.CI(t)
	r := released.Latest()
	help := func(verb ...string) string {
		var out bytes.Buffer
		Main(t.Context(), append(verb, "--help"), strings.NewReader(""), &out, &out)
		return out.String()
	}
	noted := released.Recorded(t, r, filepath.Join("../../edgereel", r.File("verbs.json")), func() []released.Verb {
		return released.Verbs(released.HelpOf(r.Program(t)))
	})
	if len(noted) < 30 {
		t.Errorf("only %d verbs", len(noted))
	}
	released.Judge(t, released.VerbDifferences(noted, help), removedFlags())
}

// A script with a removed spelling must stop, and must not run another command or flag.
func TestReleased_RemovedSpellingsAreUsageErrors(t *testing.T) {
	tier.CI(t)
	refused := func(line, want string) {
		t.Helper()
		if code, _, said := mainRun(t, strings.Fields(line)...); code != ExitUsage || !strings.Contains(said, want) {
			t.Errorf("%s exits with %d and does not say %q: %s", line, code, want, said)
		}
	}
	for _, command := range []string{"cluster blocks", "cluster token", "ledger round", "operator verify", "player exclude", "studio release"} {
		refused(command, "unexpected argument "+strings.Fields(command)[1])
	}
	for difference := range removedFlags() {
		verb, flag, _ := strings.Cut(difference, ": no ")
		refused(verb+" "+strings.Replace(flag, "=", " 1", 1), "unknown flag "+strings.TrimSuffix(flag, "="))
	}
}

// TestReleased_JSON checks that --json output still has every field of the latest release.
// It compares the examples, which TestJSON_Golden keeps up to date.
func TestReleased_JSON(t *testing.T) {
	r := released.Latest()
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
