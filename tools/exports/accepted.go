package main

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

// judge compares the incompatible API changes that were found with the list in
// accepted.txt. It fails if a change is not listed, or if an entry matches no change.
// Each group of entries must start with a # comment that gives the reason. An entry
// may use * as a wildcard.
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
