package main

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

// judge refuses differences that the list does not have, and lines of the list
// that nothing differs by any more. Lines with # are the reason of those below
// them, up to an empty line; a * stands for anything.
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
		stands := false
		for _, difference := range found {
			if pattern.MatchString(difference) {
				accepted[difference], stands = true, true
			}
		}
		if !stands {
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
