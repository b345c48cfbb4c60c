package arch

import (
	"strings"
	"testing"
)

// Every claim about what a stolen credential cannot do names tests that exist.
func TestThreats_EveryClaimNamesATest(t *testing.T) {
	files := committedFiles(t)
	tests, claims := definedTests(files), 0
	for line := range strings.Lines(string(files["docs/design/threats.md"])) {
		if !strings.HasPrefix(line, "- It cannot ") {
			continue
		}
		claims++
		named := testNamed.FindAllStringSubmatch(line, -1)
		if len(named) == 0 {
			t.Errorf("no test is named in: %s", line)
		}
		for _, name := range named {
			if !tests[name[1]] {
				t.Errorf("%s does not exist", name[1])
			}
		}
	}
	if claims == 0 {
		t.Error("docs/design/threats.md makes no claims")
	}
}
