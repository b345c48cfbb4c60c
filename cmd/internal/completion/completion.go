// Package completion implements shell completion for a kong command tree.
//
// On each Tab, a small script runs the binary with Request followed by the words up to
// the cursor. The candidates therefore always match the installed version. File names
// are left to the shell, which knows how to quote them.
package completion

import (
	"embed"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// Request is the hidden subcommand that the shell scripts run to get completions.
const Request = "__complete"

//go:embed scripts
var scripts embed.FS

// WriteScript writes the completion script for bash, zsh or fish.
func WriteScript(out io.Writer, shell string) error {
	script, err := scripts.ReadFile("scripts/edgereel." + shell)
	if err == nil {
		_, err = out.Write(script)
	}
	if err != nil {
		return fmt.Errorf("print the completion script: %w", err)
	}
	return nil
}

// Respond writes the completions of the last word, which may be empty.
//
// The first line is "files", "directories" or "words". After "words", each line is a
// candidate, optionally followed by a tab and a description. For --flag=value, the
// response applies to the value only. Users may have saved the scripts, so this format
// must stay compatible.
func Respond(out io.Writer, root *kong.Node, words []string) error {
	if len(words) > 1 && words[0] == "help" {
		words = words[1:]
	}
	c, last := cursor{command: root}, ""
	for i, word := range words {
		if i < len(words)-1 {
			c.advance(word)
		}
		last = word
	}
	_, err := fmt.Fprintln(out, strings.Join(c.complete(last), "\n"))
	return err
}

// cursor is the state of a partly typed command line.
type cursor struct {
	command    *kong.Node
	arguments  int        // the number of positional arguments so far
	pending    *kong.Flag // the flag whose value comes next
	flagsEnded bool       // true after "--"
}

// advance consumes one complete word.
func (c *cursor) advance(word string) {
	switch {
	case c.pending != nil:
		c.pending = nil
	case word == "--":
		c.flagsEnded = true
	case strings.HasPrefix(word, "-") && word != "-" && !c.flagsEnded:
		c.enterDefault()
		c.pending = c.flagWithValue(word)
	default:
		named := func(n *kong.Node) bool { return n.Name == word }
		if i := slices.IndexFunc(c.command.Children, named); i >= 0 {
			c.command = c.command.Children[i]
		} else {
			c.arguments++
		}
	}
}

// enterDefault selects the default subcommand, if there is one. It is called when the
// user types a flag, because "node --config" means "node run --config".
func (c *cursor) enterDefault() {
	if c.command.DefaultCmd != nil {
		c.command = c.command.DefaultCmd
	}
}

func (c *cursor) flags() []*kong.Flag { return slices.Concat(c.command.AllFlags(true)...) }

// flagWithValue looks up a flag by its command-line form, such as "--config". It
// returns nil if the flag is unknown or takes no value.
func (c *cursor) flagWithValue(word string) *kong.Flag {
	for _, flag := range c.flags() {
		if !flag.IsBool() && (word == "--"+flag.Name || word == "-"+string(flag.Short)) {
			return flag
		}
	}
	return nil
}

// complete returns the lines of the response for the word at the cursor.
func (c *cursor) complete(word string) []string {
	var candidates []string
	switch positional := c.command.Positional; {
	case c.pending != nil:
		return completeValue(c.pending.Value, word)
	case strings.HasPrefix(word, "-") && !c.flagsEnded:
		c.enterDefault()
		name, value, hasValue := strings.Cut(word, "=")
		if flag := c.flagWithValue(name); hasValue && flag != nil {
			return completeValue(flag.Value, value)
		}
		for _, flag := range c.flags() {
			candidates = append(candidates, "--"+flag.Name+"\t"+flag.Help)
		}
	case c.arguments < len(positional):
		return completeValue(positional[c.arguments], word)
	case len(positional) > 0 && positional[len(positional)-1].IsSlice():
		return completeValue(positional[len(positional)-1], word)
	case c.arguments == 0:
		for _, child := range c.command.Children {
			if !child.Hidden {
				candidates = append(candidates, child.Name+"\t"+child.Help)
			}
		}
	}
	return matching(candidates, word)
}

// completeValue completes the value of a flag or positional argument.
func completeValue(value *kong.Value, word string) []string {
	switch tag := value.Tag; {
	case tag.Type == "existingdir", tag.PlaceHolder == "DIR":
		return []string{"directories"}
	case tag.Type == "existingfile", tag.Type == "path", tag.PlaceHolder == "FILE":
		return []string{"files"}
	}
	earlier := "" // the finished items of a comma-separated list
	if value.IsSlice() {
		earlier = word[:strings.LastIndex(word, ",")+1]
	}
	var candidates []string
	for _, choice := range value.EnumSlice() {
		if choice != "" {
			candidates = append(candidates, earlier+choice)
		}
	}
	return matching(candidates, word)
}

// matching returns a "words" response with the candidates that start with prefix.
func matching(candidates []string, prefix string) []string {
	return append([]string{"words"}, slices.DeleteFunc(candidates, func(c string) bool { return !strings.HasPrefix(c, prefix) })...)
}
