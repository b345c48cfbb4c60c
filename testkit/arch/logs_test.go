package arch

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"github.com/edgereel/edgereel/testkit/tier"
)

// TestLogKeys: a key of a log line has one type wherever it stands, for a log store that
// has once seen a number drops lines with a text there. What each line of a node says
// already stands in none a second time.
func TestLogKeys(t *testing.T) {
	tier.CI(t)
	loaded, err := packages.Load(&packages.Config{
		Dir: root(t), Mode: packages.NeedName | packages.NeedSyntax | packages.NeedTypes | packages.NeedTypesInfo | packages.NeedFiles | packages.NeedImports,
	}, "./consensus/...", "./gamelogic/...", "./node/shards/replica", "./node/...", "./storage/...", "./transport/...")
	if err != nil {
		t.Fatal(err)
	}
	seen := logKeys{}
	for _, p := range loaded {
		for _, problem := range p.Errors {
			t.Fatal(problem)
		}
		if p.PkgPath == module+"/node/telemetry" {
			continue // it gives the lines what all have
		}
		for _, file := range p.Syntax {
			ast.Inspect(file, func(n ast.Node) bool {
				if call, ok := n.(*ast.CallExpr); ok {
					seen.add(p, call)
				}
				return true
			})
		}
	}
	if len(seen) < 20 {
		t.Fatalf("only %d keys were found: %q", len(seen), slices.Sorted(maps.Keys(seen)))
	}
	for _, problem := range seen.problems() {
		t.Error(problem)
	}
}

// logKeys has for each key its kinds of values, and where each one stands first.
type logKeys map[string]map[string]token.Position

// add takes in the keys of a call of a *slog.Logger.
func (seen logKeys) add(p *packages.Package, call *ast.CallExpr) {
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return
	}
	receiver := p.TypesInfo.TypeOf(method.X)
	if receiver == nil || receiver.String() != "*log/slog.Logger" {
		return
	}
	first, known := map[string]int{
		"With": 0, "Debug": 1, "Info": 1, "Warn": 1, "Error": 1,
		"DebugContext": 2, "InfoContext": 2, "WarnContext": 2, "ErrorContext": 2, "Log": 3,
	}[method.Sel.Name]
	if !known || call.Ellipsis.IsValid() {
		return
	}
	for i := first; i+1 < len(call.Args); i += 2 {
		key := p.TypesInfo.Types[call.Args[i]].Value
		if key == nil || key.Kind() != constant.String {
			continue
		}
		name := constant.StringVal(key)
		if seen[name] == nil {
			seen[name] = map[string]token.Position{}
		}
		kind := kindOf(p.TypesInfo.TypeOf(call.Args[i+1]))
		if _, ok := seen[name][kind]; !ok {
			seen[name][kind] = p.Fset.Position(call.Args[i].Pos())
		}
	}
}

// kindOf says what a value is in a line of JSON.
func kindOf(value types.Type) string {
	if basic, ok := value.Underlying().(*types.Basic); ok && types.NewMethodSet(value).Lookup(nil, "MarshalText") == nil {
		switch {
		case basic.Info()&types.IsNumeric != 0:
			return "number"
		case basic.Info()&types.IsBoolean != 0:
			return "boolean"
		}
	}
	if _, ok := value.Underlying().(*types.Slice); ok {
		return "list"
	}
	return "text"
}

func (seen logKeys) problems() []string {
	var problems []string
	for _, key := range slices.Sorted(maps.Keys(seen)) {
		if kinds := seen[key]; len(kinds) > 1 {
			var where []string
			for _, kind := range slices.Sorted(maps.Keys(kinds)) {
				where = append(where, fmt.Sprintf("a %s in %s", kind, kinds[kind]))
			}
			problems = append(problems, fmt.Sprintf("log key %q is %s", key, strings.Join(where, ", ")))
		}
		if slices.Contains([]string{"cluster", "node", "region", "time", "level", "msg"}, key) {
			for _, at := range seen[key] {
				problems = append(problems, fmt.Sprintf("log key %q in %s stands in each line already", key, at))
			}
		}
	}
	return problems
}
