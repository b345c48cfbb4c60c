package chaoscli

import (
	"bytes"
	"testing"

	"github.com/edgereel/edgereel/testkit/released"
)

// TestReleased_Verbs checks that every command and flag of the latest release still exists.
func TestReleased_Verbs(t *testing.T) {
	r := released.Latest()
	noted := released.Recorded(t, r, r.File("verbs.json"), func() []released.Verb {
		return released.Verbs(released.HelpOf(r.Binary(t, "edgereel-chaos")))
	})
	help := func(verb ...string) string {
		var out bytes.Buffer
		Main(t.Context(), append(verb, "--help"), &out, &out)
		return out.String()
	}
	if len(noted) < 9 {
		t.Errorf("only %d verbs", len(noted))
	}
	released.Judge(t, released.VerbDifferences(noted, help), map[string]string{})
}
