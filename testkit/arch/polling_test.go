package arch

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// takesCondition matches a function with a parameter like "done func() bool". Its groups are
	// the function's name, the parameter's name and the body.
	takesCondition = regexp.MustCompile(`^(?:\([^)]*\) )?(\w+)[^\n]*?(\w+) func\([^)]*\) (?:\([^)]*)?(?:bool|error)\b[^\n]*\{\n((?s).*?)\n\}`)
	pause          = regexp.MustCompile(`time\.(After|Tick|NewTicker)\(|wait\.For\(|settle\(`)
)

// pollingHelpers returns the functions that loop, pause, call a condition and can fail the test.
func pollingHelpers(source string) (names []string) {
	for function := range strings.SplitSeq(source, "\nfunc ") {
		if head, _, _ := strings.Cut(function, "\n"); !strings.Contains(head, " func(") {
			continue // much faster than the expression
		}
		m := takesCondition.FindStringSubmatch(function)
		if m != nil && strings.Contains(m[3], "\tfor ") && pause.MatchString(m[3]) && strings.Contains(m[3], m[2]+"(") && strings.Contains(m[3], ".Fatal") {
			names = append(names, m[1])
		}
	}
	return names
}

func TestPolling_UsesTheTestKit(t *testing.T) {
	for path, content := range committedFiles(t) {
		if strings.HasSuffix(path, "_test.go") {
			for _, name := range pollingHelpers(string(content)) {
				t.Errorf("%s: %s polls a condition in its own loop: use testkit/poll", path, name)
			}
		}
	}
}

func TestPolling_FindsPlanted(t *testing.T) {
	source := strings.Join([]string{
		"package a",
		"eventually(t *testing.T, done func() bool) {\n\tfor !done() {\n\t\t<-time.After(1)\n\t\tt.Fatal()\n\t}\n}",
		"(c *cluster) await(check func(context.Context) (int, error)) {\n\tfor wait.For(ctx, 1) {\n\t\tcheck(ctx)\n\t}\n\tc.Fatalf(``)\n}",
		"wrapper(t *testing.T, done func() bool) {\n\tpoll.Until(t, ``, 1, done)\n}",
		"each(t *testing.T, visit func(int) error) {\n\tfor i := range 3 {\n\t\tt.Fatal(visit(i))\n\t}\n}",
	}, "\nfunc ")
	if got, want := pollingHelpers(source), []string{"eventually", "await"}; !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}
