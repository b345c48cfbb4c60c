package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/alecthomas/kong"
)

// overview is the content of `edgereel --help`. Each role's list starts with the command
// that a newcomer runs first.
var overview = []struct {
	role     string
	commands []string
}{
	{"Sign in", []string{"cluster login"}},
	{"Try it", []string{"dev"}},
	{"Casinos", []string{"player launch", "player", "wallet", "round", "operator", "report", "analytics"}},
	{"Studios", []string{"studio init", "studio"}},
	{"Auditors", []string{"ledger verify", "ledger"}},
	{"SREs", []string{"cluster init", "cluster", "node", "backup", "doctor"}},
	{"Recovery", []string{"cluster recover", "backup restore"}},
}

// printHelp prints a one-screen overview for `edgereel --help`, and kong's usual help for
// a command.
func printHelp(options kong.HelpOptions, ctx *kong.Context) error {
	selected := ctx.Selected()
	if selected == nil {
		return printOverview(ctx.Stdout, ctx.Model.Node)
	}
	// kong would list every subcommand. The tree can be trimmed, because no command runs after the help.
	footer := rareCommands(selected)
	selected.Children = slices.DeleteFunc(selected.Children, isRare)
	if err := kong.DefaultHelpPrinter(options, ctx); err != nil || footer == "" {
		return err
	}
	_, err := fmt.Fprintf(ctx.Stdout, "\n%s\n", footer)
	return err
}

func printOverview(out io.Writer, root *kong.Node) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "Usage: %s <command> [flags]\n%s\n", root.Name, root.Help)
	for _, section := range overview {
		heading := section.role + ":"
		for _, path := range section.commands {
			command, _ := findCommand(root, strings.Fields(path))
			fmt.Fprintf(table, "%s\t%s\t%s\n", heading, path, command.Help)
			heading = ""
		}
	}
	fmt.Fprintln(table, rareCommands(root))
	fmt.Fprintln(table, "Start with your role's first command. Add --help to any command for details.")
	return table.Flush()
}

func isRare(command *kong.Node) bool { return command.Tag.Has("rare") }

// rareCommands returns a line that names a group's rare commands, or "" if it has none.
func rareCommands(group *kong.Node) string {
	var names []string
	for _, command := range group.Children {
		if isRare(command) {
			names = append(names, command.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "Less common: " + strings.Join(names, ", ") + "."
}

// findCommand returns the deepest command that the arguments select, and its path.
func findCommand(root *kong.Node, args []string) (command *kong.Node, path []string) {
	command = root
	for _, arg := range args {
		next := slices.IndexFunc(command.Children, func(child *kong.Node) bool { return child.Name == arg })
		if next < 0 {
			break
		}
		command = command.Children[next]
		path = append(path, command.Name)
	}
	return command, path
}

// helpOf returns the --help command line to suggest after a usage error.
func helpOf(root *kong.Node, args []string) string {
	_, path := findCommand(root, args)
	return root.Name + " " + strings.Join(append(path, "--help"), " ")
}

// completeHelp adds to a command's help the defaults that kong hides behind a placeholder.
func completeHelp(command *kong.Node) {
	for _, flag := range command.Flags {
		if flag.Default != "" && flag.PlaceHolder != "" && !strings.Contains(flag.Help, "(default") {
			flag.Help += " The default is " + flag.Default + "."
		}
	}
}
