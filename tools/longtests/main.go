// Longtests lists the tests that do more in the long tier than in .ci/run, so that .ci/long
// can skip the others. Each line has a package's directory and a test's name.
//
//	longtests ROOT DIRECTORY...
//
// A test is listed if it reaches tier.Long, tier.Size or tier.Soak through the declarations
// of its package's test files. References are matched by name, which can list too many tests
// but not too few.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
)

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: longtests ROOT DIRECTORY...")
		os.Exit(2)
	}
	for _, dir := range os.Args[2:] {
		names, err := longTests(os.DirFS(os.Args[1]), dir)
		if err != nil {
			fmt.Fprintln(os.Stderr, "longtests:", err)
			os.Exit(1)
		}
		for _, name := range names {
			fmt.Println(dir, name)
		}
	}
}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

// references maps a name to the declarations that mention it. Methods start with a dot.
type references map[string][]string

func (r references) add(declared string, body ast.Node) {
	for node := range ast.Preorder(body) {
		switch n := node.(type) {
		case *ast.Ident:
			r[n.Name] = append(r[n.Name], declared)
		case *ast.SelectorExpr:
			name := "." + n.Sel.Name
			r[name] = append(r[name], declared)
			if x, ok := n.X.(*ast.Ident); ok {
				r[x.Name+name] = append(r[x.Name+name], declared)
			}
		}
	}
}

// addFile records the references of a file, and returns its tests.
func (r references) addFile(file *ast.File) (tests []string, err error) {
	ast.Inspect(file, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.ImportSpec:
			if n.Name != nil && path.Base(n.Path.Value) == `tier"` {
				err = fmt.Errorf("import the package tier under its own name, not as %s", n.Name)
			}
		case *ast.ValueSpec:
			for _, name := range n.Names {
				r.add(name.Name, n)
			}
		case *ast.FuncDecl:
			name := n.Name.Name
			if n.Recv != nil {
				name = "." + name
			}
			r.add(name, n.Body)
			if testName.MatchString(name) && name != "TestMain" {
				tests = append(tests, name)
			}
		default:
			return true
		}
		return false
	})
	return tests, err
}

// reaching returns the declarations from which one of the names can be reached.
func (r references) reaching(names ...string) map[string]bool {
	found := map[string]bool{}
	for ; len(names) > 0; names = names[1:] {
		if !found[names[0]] {
			found[names[0]] = true
			names = append(names, r[names[0]]...)
		}
	}
	return found
}

func longTests(root fs.FS, dir string) ([]string, error) {
	files, err := fs.Glob(root, path.Join(dir, "*_test.go"))
	if err != nil || len(files) == 0 {
		return nil, fmt.Errorf("%s has no test files", dir)
	}
	var tests []string
	refs := references{}
	for _, name := range files {
		source, err := fs.ReadFile(root, name)
		if err != nil {
			return nil, err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		found, err := refs.addFile(file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		tests = append(tests, found...)
	}
	long := refs.reaching("tier.Long", "tier.Size", "tier.Soak")
	if long["TestMain"] || long["init"] { // these can affect every test
		return tests, nil
	}
	return slices.DeleteFunc(tests, func(name string) bool { return !long[name] }), nil
}
