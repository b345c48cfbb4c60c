package main

import (
	"errors"
	"go/types"
	"path/filepath"
	"strings"

	"golang.org/x/tools/go/packages"
)

// load loads the importable packages of the main module and the Go game SDK.
func load(root string) ([]*types.Package, error) {
	var open []*types.Package
	for _, folder := range []string{".", "sdk/go"} {
		found, err := loadTypes(filepath.Join(root, folder), "./...")
		if err != nil {
			return nil, err
		}
		for _, p := range found {
			if p.Name() != "main" && !strings.Contains(p.Path()+"/", "/internal/") {
				open = append(open, p)
			}
		}
	}
	return open, nil
}

func loadTypes(folder string, patterns ...string) ([]*types.Package, error) {
	found, err := packages.Load(&packages.Config{Dir: folder, Mode: packages.NeedName | packages.NeedTypes}, patterns...)
	if err != nil {
		return nil, err
	}
	var loaded []*types.Package
	var problems []error
	for _, p := range found {
		for _, e := range p.Errors {
			problems = append(problems, e)
		}
		loaded = append(loaded, p.Types)
	}
	return loaded, errors.Join(problems...)
}

// ours reports whether a package is one of the project's.
func ours(p *types.Package) bool { return p != nil && short(p.Path()) != p.Path() }

func short(path string) string { return strings.TrimPrefix(path, module+"/") }
