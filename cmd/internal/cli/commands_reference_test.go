package cli

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

const (
	commandsPage = "../../../docs/reference/commands.md"
	commandsHead = "# Commands\n\n" +
		"This page has the help of every `edgereel` command. It is generated from the code (`go test ./cmd/internal/cli -run Commands_Reference -update`). " +
		"[JSON output and exit codes](../cli-json.md) describes what scripts can read.\n\n" +
		"## Conventions\n\n" +
		"| Flag or value | Meaning |\n|---|---|\n" +
		"| `--cluster FILE` | The cluster file, or the name of a cluster that you have logged in to. The default is `$EDGEREEL_CLUSTER`, or else the cluster of the last `dev`, `cluster login` or `cluster use`. |\n" +
		"| `--json` | Print JSON on standard output. |\n" +
		"| `--timeout DURATION` | Give up after this time, with exit code 1. Every command that calls a cluster or a backup target has it. Without it, one call is retried for 15 s, or for 30 s by some administrative commands. Commands that wait for longer list their own `--timeout` below, with its default. It limits that wait, and finding the nodes can add a few seconds. |\n" +
		"| `--dry-run` | Print the plan, and change nothing. |\n" +
		"| An empty value | It is refused with exit code 2, because it usually comes from an unset shell variable. Only `--reason`, `--person`, `--cursor`, `--client-seed`, `--language`, `--lobby-url`, `--cashier-url`, `--casino-token`, `--expired-token` and `--home-region` treat it as omitted. |\n" +
		"| `DURATION` | `500ms`, `90s`, `15m`, `12h`, `30d`, `2w` or a sum such as `1d12h`. A day is 24 hours. |\n" +
		"| `TIME` | `2026-11-01`, `\"2026-11-01 08:30\"`, `2026-11-01T09:30:00+01:00`, `\"2026-11-01 09:30 Europe/Malta\"`, Unix milliseconds, `now`, `today`, `yesterday`, `\"15m ago\"` or `\"in 30d\"`. A time without a zone is in UTC, and a day means its start. A request with an idempotency key (`--expires`, or `--until` with `--key`) refuses relative times, because a retry must repeat it exactly. |\n" +
		"| `DAY` | `2026-11-01`, `today`, `yesterday` or `\"30d ago\"`. Reports use each brand's time zone, and other commands use UTC. |\n" +
		"| `--from`, `--to`, `--day` | A range of days includes its last day, and a range of times excludes its end. `--day` selects one whole day in both. The command prints the range that it used, and refuses an empty one. |\n" +
		"| CSV output | An apostrophe precedes text that a spreadsheet could run as a formula. To get the text back, remove one apostrophe at the start of the field, and one after each semicolon, tab or line break. |\n"
)

func TestCommands_Reference(t *testing.T) {
	var page strings.Builder
	page.WriteString(commandsHead)
	var describe func(command *kong.Node, path string)
	describe = func(command *kong.Node, path string) {
		fmt.Fprintf(&page, "\n%s %s\n\n%s\n", strings.Repeat("#", 1+min(command.Depth()+1, 2)), path, command.Help)
		if command.Leaf() {
			page.WriteString(describeCommand(command, path))
		}
		for _, child := range command.Children {
			if !child.Hidden {
				describe(child, path+" "+child.Name)
			}
		}
	}
	for _, command := range newCommandLine().Model.Children {
		if !command.Hidden {
			describe(command, command.Name)
		}
	}
	if *update {
		if err := os.WriteFile(commandsPage, []byte(page.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(commandsPage); err != nil || string(got) != page.String() {
		t.Errorf("%s is outdated (%v): go test ./cmd/internal/cli -run Commands_Reference -update", commandsPage, err)
	}
}

func describeCommand(command *kong.Node, path string) string {
	cell := strings.NewReplacer("|", `\|`, "<", `\<`, "*", `\*`, "\n", " ").Replace
	var rows, common []string
	usage := "edgereel " + path
	for _, argument := range command.Positional {
		usage += " " + argument.Summary()
		rows = append(rows, fmt.Sprintf("| `%s` | %s |\n", argument.Summary(), cell(argument.Help)))
	}
	for _, flag := range command.Flags {
		if flag.Required {
			usage += " " + flag.Summary()
		}
		switch {
		case flag.Hidden:
		case flag.Name == "json" || flag.Name == "timeout" && !flag.HasDefault || flag.Name == "cluster" && strings.Contains(flag.Help, "EDGEREEL_CLUSTER"):
			common = append(common, "`--"+flag.Name+"`")
		default:
			rows = append(rows, fmt.Sprintf("| `%s` | %s |\n", strings.ReplaceAll(flag.String(), "|", `\|`), cell(flag.Help)))
		}
	}
	text := "\n```text\n" + strings.TrimSpace(usage+"\n\n"+command.Detail) + "\n```\n"
	if len(rows) > 0 {
		text += "\n| Argument | Meaning |\n|---|---|\n" + strings.Join(rows, "")
	}
	if slices.Sort(common); len(common) > 0 {
		text += "\nIt takes " + strings.Join(common, ", ") + ".\n"
	}
	return text
}
