package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
	"strconv"
)

// read type-checks each Go source string as a separate package. Imports resolve to the
// dependency versions of this checkout.
func read(root string, texts ...string) ([]*types.Package, error) {
	files := token.NewFileSet()
	var parsed []*ast.File
	var paths []string
	for _, text := range texts {
		file, err := parser.ParseFile(files, "", text, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		parsed = append(parsed, file)
		for _, i := range file.Imports {
			path, _ := strconv.Unquote(i.Path.Value)
			paths = append(paths, path)
		}
	}
	known, err := loadOthers(root, paths)
	if err != nil {
		return nil, fmt.Errorf("load the imported packages: %w", err)
	}
	var checked []*types.Package
	for _, file := range parsed {
		check := types.Config{Importer: known, IgnoreFuncBodies: true}
		p, err := check.Check("exports", files, []*ast.File{file}, nil)
		if err != nil {
			return nil, err
		}
		checked = append(checked, p)
	}
	return checked, nil
}

// others maps import paths to external packages.
type others map[string]*types.Package

func loadOthers(root string, paths []string) (others, error) {
	known := others{"unsafe": types.Unsafe}
	if len(paths) == 0 {
		return known, nil
	}
	slices.Sort(paths)
	loaded, err := loadTypes(root, slices.Compact(paths)...)
	for _, p := range loaded {
		known[p.Path()] = p
	}
	return known, err
}

// Import implements types.Importer.
func (o others) Import(path string) (*types.Package, error) {
	if p := o[path]; p != nil {
		return p, nil
	}
	return nil, fmt.Errorf("no package %s", path)
}
