package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/google/go-cmp/cmp"

	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// outputOf runs a command line that must succeed, and returns its standard output.
func outputOf(t *testing.T, args ...string) string {
	t.Helper()
	var stdout, stderr strings.Builder
	if code := Main(t.Context(), args, strings.NewReader(""), &stdout, &stderr); code != ExitOK || stderr.Len() > 0 {
		t.Fatalf("%q: exit code %d: %s", args, code, &stderr)
	}
	return stdout.String()
}

func TestHelp_FitsOneScreen(t *testing.T) {
	help := outputOf(t, "--help")
	if n := strings.Count(help, "\n"); n == 0 || n > 24 {
		t.Errorf("the help has %d lines, want 1 to 24:\n%s", n, help)
	}
	for line := range strings.SplitSeq(help, "\n") {
		if len(line) > 80 {
			t.Errorf("%d columns: %s", len(line), line)
		}
	}
}

// Following the help from the top must lead to every command. The compatibility tests
// record a release's commands in the same way.
func TestHelp_ReachesEveryCommand(t *testing.T) {
	tier.CI(t)
	var want, got []string
	for _, command := range kong.Must(&commands{}).Model.Leaves(true) {
		want = append(want, strings.TrimSpace(command.Parent.Path()+" "+command.Name))
	}
	for _, command := range released.Verbs(func(path ...string) string { return outputOf(t, append(path, "--help")...) }) {
		got = append(got, command.Name)
	}
	slices.Sort(want)
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" || len(got) < 60 {
		t.Errorf("the help lists %d commands (-defined +listed):\n%s", len(got), diff)
	}
}

func TestHelp_OnlyNamesRareCommands(t *testing.T) {
	for group, name := range map[string]string{"studio": "replay", "cluster": "seed-key", "backup": "history", "bench": "wasm"} {
		list, footer, _ := strings.Cut(outputOf(t, group, "--help"), "\nLess common:")
		if strings.Contains(list, group+" "+name) || !strings.Contains(footer, " "+name) {
			t.Errorf("%s must appear only in the last line:\n%s%s", name, list, footer)
		}
		if own := outputOf(t, group, name, "--help"); !strings.HasPrefix(own, "Usage: edgereel "+group+" "+name) {
			t.Errorf("%s %s has no help of its own:\n%s", group, name, own)
		}
	}
}

func TestHelp_PrintsEachDefaultOnce(t *testing.T) {
	for _, command := range newCommandLine().Model.Leaves(true) {
		for _, flag := range command.Flags {
			if flag.Default == "" || flag.IsBool() {
				continue
			}
			times := strings.Count(flag.Help, "(default") + strings.Count(flag.Help, "The default is")
			if flag.PlaceHolder == "" { // kong then prints --flag=DEFAULT
				times++
			}
			if times != 1 {
				t.Errorf("%s prints a default %d times: %s %s", command.Path(), times, flag, flag.Help)
			}
		}
	}
}
