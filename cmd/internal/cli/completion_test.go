package cli

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/completion"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestCompletion_Candidates(t *testing.T) {
	tier.CI(t)
	for typed, want := range map[string]string{
		"ga":                             "words games", // gate-child is hidden
		"studio keys ":                   "words new add revoke list",
		"help cluster re":                "words rebalance revoke recover",
		"nonsense ":                      "words",
		"games --":                       "words --help --cluster --json --timeout",
		"games --nonsense=":              "words",
		"games --json=":                  "words",
		"node r":                         "words run reload",
		"node --c":                       "words --config",
		"node --config ":                 "files",
		"node --config node.yaml ":       "words",
		"node wrap a.pem b.pem ":         "files",
		"node wrap -- -":                 "files",
		"studio build -o ":               "files",
		"studio replay --record=":        "files",
		"cluster init --out ":            "directories",
		"bench spins --store ":           "words bolt segments",
		"cluster rotate --json s":        "words seeds",
		"cluster rotate --reason ":       "words",
		"cluster rotate --reason lost s": "words seeds",
		"cluster rotate --reason=lost s": "words seeds",
		"cluster rotate seeds ":          "words",
		"cluster issue-token ann --role=operator,a": "words operator,auditor operator,admin operator,access-policy",
		"cluster invite a --role voter,":            "words",
	} {
		var got []string
		for line := range strings.Lines(outputOf(t, strings.Split(completion.Request+" "+typed, " ")...)) {
			got = append(got, strings.Fields(line)[0])
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: got %q, want %q", typed, got, want)
		}
	}
}
