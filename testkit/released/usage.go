package released

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Verb describes the syntax of one command.
type Verb struct {
	Name string `json:"verb"`
	// Arguments counts the positional arguments, and Needed the required ones.
	Arguments int `json:"arguments,omitempty"`
	Needed    int `json:"needed,omitempty"`
	// Flags lists the flag names. A flag that takes a value ends in "=".
	Flags       []string `json:"flags"`
	NeededFlags []string `json:"needed_flags,omitempty"`
}

// Help returns the help text of a binary, or of one of its commands.
type Help func(verb ...string) string

var (
	verbLine = regexp.MustCompile(`(?m)^  ([a-z][a-z0-9-]*(?: [a-z][a-z0-9-]*)*)(?:  .*)?$`)
	roleLine = regexp.MustCompile(`(?m)^(?:[A-Z][\w ]*:)?  +([a-z][a-z0-9-]*(?: [a-z][a-z0-9-]*)*)  +[A-Z]`)
	rareLine = regexp.MustCompile(`(?m)^Less common: (.*)\.$`)
	flagLine = regexp.MustCompile(`(?m)^  (?:(-\w), |    )(--[^\s=]+=?)`)
	alias    = regexp.MustCompile(`Alias:\s+(--[\w-]+)\.`)
	optional = regexp.MustCompile(`\[<[^>]+>`)
	argument = regexp.MustCompile(`<[^>]+>`)
	given    = regexp.MustCompile(` (--[^\s=]+=?)`)
)

// Verbs returns every command that a binary's help lists, in order. It follows
// command groups to their subcommands.
func Verbs(help Help) []Verb {
	var verbs []Verb
	for _, name := range commandsUnder("", help) {
		if !slices.ContainsFunc(verbs, func(v Verb) bool { return v.Name == name }) {
			verbs = append(verbs, verbOf(name, help))
		}
	}
	return verbs
}

// commandsUnder returns the commands below a group, or name itself if it is not a group.
func commandsUnder(name string, help Help) (names []string) {
	usage, list, _ := strings.Cut(help(strings.Fields(name)...), "\n\n")
	if !strings.Contains(usage, "<command>") {
		return []string{name}
	}
	if _, commands, ok := strings.Cut(list, "\nCommands:\n"); ok {
		list = commands
	}
	lines := verbLine.FindAllStringSubmatch(list, -1)
	if lines == nil {
		lines = roleLine.FindAllStringSubmatch(usage+"\n"+list, -1) // the overview has no blank line
	}
	for _, line := range lines {
		names = append(names, commandsUnder(line[1], help)...)
	}
	if line := rareLine.FindStringSubmatch(usage + "\n" + list); line != nil {
		for rare := range strings.SplitSeq(line[1], ", ") {
			names = append(names, commandsUnder(strings.TrimSpace(name+" "+rare), help)...)
		}
	}
	return names
}

func verbOf(name string, help Help) Verb {
	usage, rest, _ := strings.Cut(help(strings.Fields(name)...), "\n\n")
	usage = strings.Join(strings.Fields(usage), " ")
	v := Verb{Name: name, Flags: []string{}, Arguments: len(argument.FindAllString(usage, -1))}
	v.Needed = v.Arguments - len(optional.FindAllString(usage, -1))
	descriptions := flagLine.Split(rest, -1)[1:]
	for i, flag := range flagLine.FindAllStringSubmatch(rest, -1) {
		v.Flags = append(v.Flags, flag[2])
		for _, other := range alias.FindAllStringSubmatch(descriptions[i], -1) {
			if strings.HasSuffix(flag[2], "=") {
				other[1] += "="
			}
			v.Flags = append(v.Flags, other[1])
		}
		if flag[1] != "" {
			v.Flags = append(v.Flags, flag[1])
		}
	}
	for _, flag := range given.FindAllStringSubmatch(usage, -1) {
		v.NeededFlags = append(v.NeededFlags, flag[1])
	}
	return v
}

// VerbDifferences lists the changes that break a recorded command line.
func VerbDifferences(noted []Verb, help Help) []string {
	var found []string
	for _, then := range noted {
		now := verbOf(then.Name, help)
		if now.Needed > then.Needed || now.Arguments < then.Arguments {
			found = append(found, fmt.Sprintf("%s: %d to %d arguments in place of %d to %d", then.Name, now.Needed, now.Arguments, then.Needed, then.Arguments))
		}
		for _, flag := range now.NeededFlags {
			if !slices.Contains(then.NeededFlags, flag) {
				found = append(found, then.Name+": needs "+flag)
			}
		}
		for _, flag := range then.Flags {
			if !slices.Contains(now.Flags, flag) {
				found = append(found, then.Name+": no "+flag)
			}
		}
	}
	return found
}
