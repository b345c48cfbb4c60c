package arch

import (
	"bytes"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var (
	fence    = regexp.MustCompile("(?ms)^[ \t]*```.*?^[ \t]*```[ \t]*$")
	heading  = regexp.MustCompile(`(?m)^#{1,6} +(.+?) *$`)
	pageLink = regexp.MustCompile(`\]\(([^()\s]+)\)`)
	notInID  = regexp.MustCompile(`[^\p{L}\p{N}\- _]`)

	pageNamed = regexp.MustCompile(`\bdocs/[\w/-]+\.md(?:#[\w-]+)?`)

	ruleHeading = regexp.MustCompile(`(?m)^## (\d+)\. `)
	ruleCited   = regexp.MustCompile(`PROTOCOL(?:'s rules)? (\d+(?:(?:, | and |-|–)\d+)*)`)
	testNamed   = regexp.MustCompile("`(Test\\w+)`")
	testDefined = regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	number      = regexp.MustCompile(`\d+`)
)

// anchors returns the ids that a page's headings have when they are shown.
func anchors(page string) []string {
	var ids []string
	for _, found := range heading.FindAllStringSubmatch(fence.ReplaceAllString(page, ""), -1) {
		id := notInID.ReplaceAllString(strings.ToLower(pageLink.ReplaceAllString(found[1], "]")), "")
		ids = append(ids, strings.ReplaceAll(id, " ", "-"))
	}
	return ids
}

// deadLinks returns one line per link of a page that leads to no committed file
// or to no heading there. Links to other hosts are not followed.
func deadLinks(name string, files map[string][]byte) []string {
	var dead []string
	for _, found := range pageLink.FindAllStringSubmatch(fence.ReplaceAllString(string(files[name]), ""), -1) {
		if strings.Contains(found[1], "://") || strings.HasPrefix(found[1], "mailto:") {
			continue
		}
		file, anchor, _ := strings.Cut(found[1], "#")
		target := name
		if file != "" {
			target = path.Join(path.Dir(name), file)
		}
		page, here := files[target]
		folder := slices.ContainsFunc(keys(files), func(f string) bool { return strings.HasPrefix(f, target+"/") })
		switch {
		case !here && !folder:
			dead = append(dead, fmt.Sprintf("%s: %s leads to no file", name, found[1]))
		case anchor != "" && !slices.Contains(anchors(string(page)), anchor):
			dead = append(dead, fmt.Sprintf("%s: %s leads to no heading", name, found[1]))
		}
	}
	return dead
}

func keys(files map[string][]byte) []string {
	var names []string
	for name := range files {
		names = append(names, name)
	}
	return names
}

func TestPages_LinksLeadSomewhere(t *testing.T) {
	files := committedFiles(t)
	for _, name := range keys(files) {
		if path.Ext(name) == ".md" {
			for _, line := range deadLinks(name, files) {
				t.Error(line)
			}
		}
	}
}

// Messages, help texts, alerts and comments name pages by their path in the repository.
func TestPages_NamedPathsExist(t *testing.T) {
	files := committedFiles(t)
	named := 0
	for name, content := range files {
		if keepsFormerPaths(name) || bytes.IndexByte(content, 0) >= 0 {
			continue
		}
		for _, found := range pageNamed.FindAllString(string(content), -1) {
			named++
			switch page, anchor, _ := strings.Cut(found, "#"); {
			case files[page] == nil:
				t.Errorf("%s names %s, which does not exist", name, found)
			case anchor != "" && !slices.Contains(anchors(string(files[page])), anchor):
				t.Errorf("%s names %s, and the page has no such heading", name, found)
			}
		}
	}
	if named == 0 {
		t.Error("no file names a page")
	}
}

// keepsFormerPaths reports whether a file is a recording of a release, a released SQL
// migration, which must never change, or a test that makes up pages.
func keepsFormerPaths(name string) bool {
	return strings.Contains(name, "/testdata/released/") || slices.Contains([]string{
		"analytics/sqlstore/migrations/001_initial.sql", "testkit/arch/pages_test.go", "testkit/arch/tidy_test.go",
	}, name)
}

// Every page that is not for look-up is a guide, which belongs to one kind of reader and is short
// enough to read whole. Words are counted as wc -w counts them.
func TestPages_GuidesAreShort(t *testing.T) {
	const wordLimit = 1400
	guides := 0
	for name, content := range committedFiles(t) {
		page, inManual := strings.CutPrefix(name, "docs/")
		if !inManual || path.Ext(page) != ".md" || page == "README.md" || page == "cli-json.md" {
			continue
		}
		switch path.Dir(page) {
		case "reference", "design", "releases":
		case ".":
			t.Errorf("%s belongs in the directory of its reader", name)
		default:
			guides++
			if words := len(bytes.Fields(content)); words >= wordLimit {
				t.Errorf("%s has %d words, want fewer than %d: move its details to docs/reference", name, words, wordLimit)
			}
		}
	}
	if guides == 0 {
		t.Error("the manual has no guides")
	}
}

func TestDeadLinks(t *testing.T) {
	files := map[string][]byte{
		"docs/a.md": []byte("# One, two: `three`\n[ok](#one-two-three) [ok](b.md) [ok](../games) [ok](b.md#x-1)\n```\n[no link](in-code.md)\n```\n" +
			"[out](https://example.com/x) [gone](c.md) [gone](b.md#x-2)"),
		"docs/b.md":  []byte("## X 1"),
		"games/x.md": nil,
	}
	want := []string{"docs/a.md: c.md leads to no file", "docs/a.md: b.md#x-2 leads to no heading"}
	if got := deadLinks("docs/a.md", files); !slices.Equal(got, want) {
		t.Errorf("dead links %q, want %q", got, want)
	}
}

// TestProtocol: the rules of the money path are numbered without a gap, each is
// shown by tests that exist, and whoever cites a rule cites one that there is.
func TestProtocol(t *testing.T) {
	files := committedFiles(t)
	const name = "docs/design/PROTOCOL.md"
	page := string(files[name])
	rules := ruleHeading.FindAllStringSubmatchIndex(page, -1)
	if len(rules) == 0 {
		t.Fatalf("%s has no rules", name)
	}
	tests := definedTests(files)
	for i, at := range rules {
		end := len(page)
		if i+1 < len(rules) {
			end = rules[i+1][0]
		}
		if n := page[at[2]:at[3]]; n != strconv.Itoa(i+1) {
			t.Errorf("rule %s stands at place %d", n, i+1)
		}
		shown := testNamed.FindAllStringSubmatch(page[at[0]:end], -1)
		if len(shown) == 0 {
			t.Errorf("rule %d names no test that shows it", i+1)
		}
		for _, found := range shown {
			if !tests[found[1]] {
				t.Errorf("rule %d is shown by %s, which does not exist", i+1, found[1])
			}
		}
	}
	for file, content := range files {
		for _, found := range ruleCited.FindAllSubmatch(content, -1) {
			for _, n := range number.FindAllString(string(found[1]), -1) {
				if rule, err := strconv.Atoi(n); err != nil || rule < 1 || rule > len(rules) {
					t.Errorf("%s cites PROTOCOL %s, and there is no such rule", file, n)
				}
			}
		}
	}
}

func definedTests(files map[string][]byte) map[string]bool {
	tests := map[string]bool{}
	for file, content := range files {
		if strings.HasSuffix(file, "_test.go") {
			for _, found := range testDefined.FindAllSubmatch(content, -1) {
				tests[string(found[1])] = true
			}
		}
	}
	return tests
}

// Every copy of the plan must have the safe settings that the first one gains.
func TestPages_OneExamplePlan(t *testing.T) {
	settings := regexp.MustCompile("\ncluster: .*\n([^`]*?)(operators:[^`]*)?\nnodes:")
	files := committedFiles(t)
	want := settings.FindSubmatch(files["docs/operate/install.md"])
	if want == nil {
		t.Fatal("the installation guide has no plan")
	}
	for name, content := range files {
		if got := settings.FindSubmatch(content); strings.HasPrefix(name, "docs/") && got != nil && string(got[1]) != string(want[1]) {
			t.Errorf("the plan in %s has other settings than that of the installation guide", name)
		}
	}
}
