package table

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// maxNameStem leaves space for a suffix within the 63 characters of a mode's name.
const maxNameStem = 59

var (
	validName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,62}$`)
	notInName = regexp.MustCompile(`[^a-z0-9]+`)
)

// simpleName changes a name's case and separators. A front end can do the same, so a
// table whose modes need no other change does not have to record their original names.
func simpleName(original string) string {
	return strings.NewReplacer("_", "-", " ", "-").Replace(strings.ToLower(strings.TrimSpace(original)))
}

// modeNames returns a distinct, valid name for each mode. If modes compete for a name,
// the one whose original name is closest gets it.
func modeNames(modes []engineMode) []string {
	names := make([]string, len(modes))
	assign := func(convert func(original string) string) {
		for i, m := range modes {
			if name := convert(m.Name); names[i] == "" && validName.MatchString(name) && !slices.Contains(names, name) {
				names[i] = name
			}
		}
	}
	assign(func(original string) string { return original })
	assign(simpleName)
	assign(nameStem)
	for n := 2; slices.Contains(names, ""); n++ {
		assign(func(original string) string { return nameStem(original) + "-" + strconv.Itoa(n) })
	}
	return names
}

// nameStem converts any text to a valid name.
func nameStem(original string) string {
	name := strings.Trim(notInName.ReplaceAllString(strings.ToLower(original), "-"), "-")
	if name == "" || name[0] <= '9' {
		name = "mode-" + name
	}
	return strings.TrimRight(name[:min(len(name), maxNameStem)], "-")
}
