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
var removedFlags = map[string]string{}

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
	released.Judge(t, released.VerbDifferences(noted, help), removedFlags)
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
