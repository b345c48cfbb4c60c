package released

import (
	"strings"
	"testing"
)

// program prints help as ours do.
func program(top string, verbs map[string]string) Help {
	return func(verb ...string) string {
		if len(verb) == 0 {
			return "Usage: p <command>\n\nFlags:\n  -h, --help    Help.\n\nCommands:\n" + top
		}
		return "Usage: p " + verbs[strings.Join(verb, " ")]
	}
}

func TestVerbs(t *testing.T) {
	const show = "wallet show <wallet>\n    [<day>] --key=ID [flags]\n\nShows it.\n\nFlags:\n  -h, --help      Help.\n\n      --key=ID    See --other.\n      --json      JSON.\n"
	help := program("  wallet show      Show\n                   one.\n  a-very-long-verb\n                   Does it.\n", map[string]string{"wallet show": show, "a-very-long-verb": "a-very-long-verb\n\n"})
	verbs := Verbs(help)
	if len(verbs) != 2 || verbs[0].Arguments != 2 || verbs[0].Needed != 1 || strings.Join(verbs[0].Flags, " ") != "--help -h --key= --json" ||
		strings.Join(verbs[0].NeededFlags, " ") != "--key=" || verbs[1].Name != "a-very-long-verb" {
		t.Fatalf("%+v", verbs)
	}
	for _, c := range []struct{ old, now, different string }{
		{"", "", ""},
		{"--json  ", "--more    More.\n      --json", ""},
		{"--json  ", "--jsn", "wallet show: no --json"},
		{"--json  ", "--json=FORM", "wallet show: no --json"},
		{"[<day>]", "<day>", "wallet show: 2 to 2 arguments in place of 1 to 2"},
		{"[<day>]", "[<day>] [<hour>]", ""},
		{" --key=ID [", " --key=ID --day=DAY [", "wallet show: needs --day="},
	} {
		changed := map[string]string{"wallet show": strings.Replace(show, c.old, c.now, 1), "a-very-long-verb": "a-very-long-verb\n\n"}
		if found := strings.Join(VerbDifferences(verbs, program("", changed)), ", "); found != c.different {
			t.Errorf("%q for %q: found %q, want %q", c.now, c.old, found, c.different)
		}
	}
}
