package scenario

import (
	"embed"
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// files holds the built-in scenarios. It is read-only.
//
//go:embed ready/*.yaml
var files embed.FS

const readySuffix = ".yaml"

// ReadyNames returns the sorted names of the built-in scenarios.
func ReadyNames() []string {
	entries, err := fs.ReadDir(files, "ready")
	if err != nil {
		return nil
	}
	var names []string
	for _, e := range entries {
		names = append(names, strings.TrimSuffix(e.Name(), readySuffix))
	}
	slices.Sort(names)
	return names
}

// Ready returns a built-in scenario and the contents of its file.
func Ready(name string) (*Scenario, []byte, error) {
	b, err := files.ReadFile("ready/" + name + readySuffix)
	if err != nil {
		return nil, nil, fmt.Errorf("no built-in scenario %q; valid names: %s", name, strings.Join(ReadyNames(), ", "))
	}
	s, err := Parse(name+readySuffix, b)
	return s, b, err
}
