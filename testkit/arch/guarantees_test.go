package arch

import (
	"regexp"
	"strings"
	"testing"
)

var testFunction = regexp.MustCompile(`(?ms)^func (Test\w+)\((?:[^\n]*\}$|.*?^\})`)

// A promise is only as good as its last check, so every change must run the tests that
// GUARANTEES.md cites. A name that ends with an underscore cites a family of tests.
func TestGuarantees_CitedTestsRunOnEveryChange(t *testing.T) {
	files := committedFiles(t)
	longOnly := map[string]bool{}
	for file, content := range files {
		if strings.HasSuffix(file, "_test.go") {
			for _, found := range testFunction.FindAllStringSubmatch(string(content), -1) {
				longOnly[found[1]] = longOnly[found[1]] || strings.Contains(found[0], "\n\ttier.Long(t)")
			}
		}
	}
	cited := testNamed.FindAllStringSubmatch(string(files["docs/design/GUARANTEES.md"]), -1)
	if len(cited) == 0 || !longOnly["TestLongDay"] {
		t.Fatalf("found %d citations; TestLongDay is recognized as long: %t", len(cited), longOnly["TestLongDay"])
	}
	for _, citation := range cited {
		name, runs := citation[1], false
		for test, long := range longOnly {
			runs = runs || !long && (test == name || strings.HasSuffix(name, "_") && strings.HasPrefix(test, name))
		}
		if !runs {
			t.Errorf("GUARANTEES.md cites %s, which .ci/run does not run; cite a form of it that starts with tier.CI", name)
		}
	}
}
