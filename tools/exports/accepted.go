package main

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

// judge fails if a difference is not in the accepted list, or if a line of the list
// matches no difference. In the list, a # comment gives the reason for the lines below
// it, up to the next blank line, and * is a wildcard.
func judge(found []string, list string) error {
	var problems []string
	accepted, reason := map[string]bool{}, false
	for line := range strings.Lines(list) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			reason = line != ""
			continue
		}
		if !reason {
			problems = append(problems, "accepted without a reason above it: "+line)
		}
		pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(line), `\*`, ".*") + "$")
		matched := false
		for _, difference := range found {
			if pattern.MatchString(difference) {
				accepted[difference], matched = true, true
			}
		}
		if !matched {
			problems = append(problems, "accepted, and no difference any more: "+line)
		}
	}
	for _, difference := range slices.Sorted(slices.Values(found)) {
		if !accepted[difference] {
			problems = append(problems, difference)
		}
	}
	if len(problems) == 0 {
		return nil
	}
	return errors.New("programs written for this release would not compile. Keep the old name, marked Deprecated, or give a reason in " + acceptedFile + ":\n  " + strings.Join(problems, "\n  "))
}
