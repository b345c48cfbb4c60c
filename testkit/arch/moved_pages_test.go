package arch

import (
	"bytes"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// movedPages maps the former paths under docs that must keep resolving to the pages that
// replace them. Released files name these paths by a URL of the main branch. A path without a URL
// resolves in its own release.
var movedPages = map[string]string{
	"analytics-deployment.md": "reference/analytics.md",
	"backup-schedule.md":      "operate/backup.md",
	"data/analytics.md":       "reference/analytics.md",
	"operate.md":              "operate/install.md",
}

// releasedPages are the pages and headings that releases name and that have not moved.
var releasedPages = []string{
	"casino/seamless-wallet.md", "data/change-feed.md", "data/proofs.md", "design/ARCHITECTURE.md",
	"operate/areas.md#when-an-area-is-cut-off", "operate/backup.md#schedule-the-drill", "operate/disasters.md",
	"operate/game-day.md", "operate/install.md", "reference/game-checks.md#releases-that-were-exposed",
	"operate/kubernetes.md", "operate/members.md", "operate/monitoring.md",
	"reference/abi.md", "reference/analytics.md", "reference/errors.md", "reference/node-yaml.md", "reference/report-schema.md",
	"operate/disasters.md#restore-one-area", "reference/hosts.md#limits-and-growth", "reference/restore.md#one-area", "reference/slot-kit.md",
}

// topPages are the only real pages outside the readers' directories. Released help texts name
// cli-json.md.
var topPages = []string{"README.md", "cli-json.md"}

var pageNamed = regexp.MustCompile(`\bdocs/([\w/-]+\.md)(?:#([\w-]+))?`)

func TestPages_ReleasedPathsResolve(t *testing.T) {
	files := committedFiles(t)
	for former, current := range movedPages {
		pointer := string(files["docs/"+former])
		if !strings.Contains(pointer, "This page has moved to ["+current+"](") || strings.Count(pointer, "\n") > 3 {
			t.Errorf("docs/%s must hold only a title and a pointer to %s", former, current)
		} else if link := pageLink.FindStringSubmatch(pointer); link == nil || linkedFile("docs/"+former, link[1]) != "docs/"+current {
			t.Errorf("the first link of docs/%s must lead to %s", former, current)
		}
	}
	for _, name := range releasedPages {
		page, anchor, _ := strings.Cut(name, "#")
		if content := files["docs/"+page]; content == nil || anchor != "" && !slices.Contains(anchors(string(content)), anchor) {
			t.Errorf("a release names docs/%s, which no longer exists", name)
		}
	}
	for _, page := range topPages {
		if files["docs/"+page] == nil {
			t.Errorf("docs/%s is missing", page)
		}
	}
	for name := range files {
		if dir, page := path.Split(name); dir == "docs/" && movedPages[page] == "" && !slices.Contains(topPages, page) {
			t.Errorf("%s belongs in the directory of its reader", name)
		}
	}
}

// Source files and pages must name the current page, not a pointer to it.
func TestPages_NamedPathsAreCurrent(t *testing.T) {
	files := committedFiles(t)
	named := 0
	for name, content := range files {
		if keepsFormerPaths(name) || bytes.IndexByte(content, 0) >= 0 {
			continue
		}
		for _, found := range pageNamed.FindAllStringSubmatch(string(content), -1) {
			named++
			page, anchor := files["docs/"+found[1]], found[2]
			switch {
			case movedPages[found[1]] != "":
				t.Errorf("%s names %s, which has moved to docs/%s", name, found[0], movedPages[found[1]])
			case page == nil:
				t.Errorf("%s names %s, which does not exist", name, found[0])
			case anchor != "" && !slices.Contains(anchors(string(page)), anchor):
				t.Errorf("%s names %s, and the page has no such heading", name, found[0])
			}
		}
		if path.Ext(name) != ".md" {
			continue
		}
		for _, found := range pageLink.FindAllStringSubmatch(string(content), -1) {
			if page, ok := strings.CutPrefix(linkedFile(name, found[1]), "docs/"); ok && movedPages[page] != "" {
				t.Errorf("%s links to %s, which has moved to docs/%s", name, found[1], movedPages[page])
			}
		}
	}
	if named == 0 {
		t.Error("no file names a page")
	}
}

// linkedFile returns the path in the repository to which a page's relative link leads.
func linkedFile(page, link string) string {
	file, _, _ := strings.Cut(link, "#")
	return path.Join(path.Dir(page), file)
}

// keepsFormerPaths reports whether a file is a recording of a release, a released SQL
// migration, which must never change, or a test that makes up pages.
func keepsFormerPaths(name string) bool {
	return strings.Contains(name, "/testdata/released/") || slices.Contains([]string{
		"analytics/sqlstore/migrations/001_initial.sql", "testkit/arch/pages_test.go", "testkit/arch/tidy_test.go",
	}, name)
}
