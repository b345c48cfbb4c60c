package cli

import (
	"fmt"
	"text/tabwriter"

	"github.com/alecthomas/kong"
)

const overviewFooter = "Start with `edgereel dev`. Add --help to any command for its flags and examples.\n"

// printHelp prints a one-screen overview for `edgereel --help`, and kong's usual help for
// a command.
func printHelp(options kong.HelpOptions, ctx *kong.Context) error {
	if ctx.Selected() != nil {
		return kong.DefaultHelpPrinter(options, ctx)
	}
	table := tabwriter.NewWriter(ctx.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "Usage: %s <command> [flags]\n%s\n", ctx.Model.Name, ctx.Model.Help)
	previous := ""
	for _, command := range overviewCommands(ctx.Model.Node) {
		heading := ""
		if role := command.Tag.Get("role"); role != previous {
			heading, previous = role+":", role
		}
		fmt.Fprintf(table, "%s\t%s\t%s\n", heading, command.Path(), command.Help)
	}
	fmt.Fprint(table, overviewFooter)
	return table.Flush()
}

// overviewCommands returns the subcommands to list in the help overview, which are
// those with a "role" struct tag. It searches recursively, and lists the parent's own
// subcommands before more deeply nested ones.
func overviewCommands(parent *kong.Node) []*kong.Node {
	var direct, nested []*kong.Node
	for _, child := range parent.Children {
		if child.Tag.Has("role") {
			direct = append(direct, child)
		}
		nested = append(nested, overviewCommands(child)...)
	}
	return append(direct, nested...)
}
