package arch

import (
	"regexp"
	"strings"
	"testing"
)

var mappedClause = regexp.MustCompile(`^\| (RTS )?[0-9AB][0-9.A-G ,]`)

func TestRegulation_EveryMappingNamesTestsThatExist(t *testing.T) {
	files := committedFiles(t)
	page, tests, rows := string(files["docs/reference/regulation.md"]), definedTests(files), 0
	for _, name := range testNamed.FindAllStringSubmatch(page, -1) {
		if !tests[name[1]] {
			t.Errorf("%s does not exist", name[1])
		}
	}
	mapped, _, _ := strings.Cut(page, "\n## What is absent")
	for line := range strings.Lines(mapped) {
		if mappedClause.MatchString(line) {
			if rows++; !testNamed.MatchString(line) {
				t.Errorf("no test is named in: %s", line)
			}
		}
	}
	if rows == 0 || strings.Contains(strings.ToLower(page), "complian") {
		t.Errorf("the page must map clauses (it has %d), and must claim no more than that", rows)
	}
}
