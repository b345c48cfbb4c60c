package cli

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/tier"
)

// named finds a command line in a text. It ends with its line, its quotation or its
// sentence.
var named = regexp.MustCompile("(?:^|[^-/\\w])edgereel ((?:[^`|;&,()\n.:]|[.:]\\S)+)")

// notCommands are texts that begin like a command and are none: names of keys, of files'
// kinds, of the program itself and of its release in Helm.
var notCommands = regexp.MustCompile(`^(identity|player lookup|session seed|stateless reset|CA|program|VALUE|deploy/helm/)`)

// TestTexts_NameCommands: a message, a help text or a page that names a command names one
// that exists, with flags that it has.
func TestTexts_NameCommands(t *testing.T) {
	tier.CI(t)
	model := newCommandLine()
	found := 0
	check := func(at, text string) {
		for _, match := range named.FindAllStringSubmatch(text, -1) {
			if notCommands.MatchString(match[1]) {
				continue
			}
			found++
			if err := names(model.Model.Node, strings.Fields(match[1])); err != nil {
				t.Errorf("%s: %q: %v", at, match[0], err)
			}
		}
	}
	root := filepath.Join("..", "..", "..")
	paths, err := inputs.Checkout(t, root)
	if err != nil {
		t.Skipf("this is not a git checkout: %v", err)
	}
	checkFile := func(name string) error {
		path := filepath.Join(root, name)
		switch {
		case strings.Contains(name, "/testdata/") || strings.HasPrefix(name, "."):
			return nil
		case strings.HasSuffix(path, ".md"):
			page, err := os.ReadFile(path)
			check(path, string(page))
			return err
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, ".pb.go"):
			return nil
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			expression, ok := n.(ast.Expr)
			if !ok {
				return true
			}
			text, ok := literal(expression)
			if ok {
				check(files.Position(n.Pos()).String(), text)
			}
			return !ok
		})
		return nil
	}
	for _, name := range paths {
		if err := checkFile(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
	}
	if found < 200 {
		t.Errorf("only %d commands were found", found)
	}
}

func TestMain(m *testing.M) { os.Exit(inputs.Watch(m).Run()) }

// literal is what an expression of texts says. What is not known before it runs reads
// VALUE.
func literal(expression ast.Expr) (text string, ok bool) {
	switch e := expression.(type) {
	case *ast.BasicLit:
		if e.Kind != token.STRING {
			return "", false
		}
		text, err := strconv.Unquote(e.Value)
		if help, ok := reflect.StructTag(text).Lookup("help"); ok {
			text = help
		}
		return text, err == nil
	case *ast.BinaryExpr:
		left, leftOK := literal(e.X)
		right, rightOK := literal(e.Y)
		if e.Op != token.ADD || !leftOK && !rightOK {
			return "", false
		}
		if !leftOK {
			left = "VALUE"
		}
		if !rightOK {
			right = "VALUE"
		}
		return left + right, true
	}
	return "", false
}

// names follows the words of a command line down the tree of verbs.
func names(node *kong.Node, words []string) error {
	known := map[string]bool{"--help": true}
	for i, word := range words {
		word = strings.Trim(word, `.:'"[]{}`)
		if flag, _, _ := strings.Cut(word, "="); strings.HasPrefix(flag, "--") {
			if node.DefaultCmd != nil {
				node = node.DefaultCmd
			}
			for _, group := range node.AllFlags(false) {
				for _, f := range group {
					known["--"+f.Name] = true
					if f.Tag.Negatable != "" {
						known["--no-"+f.Name] = true
					}
				}
			}
			if !known[flag] {
				return fmt.Errorf("%s has no flag %s", node.FullPath(), flag)
			}
			continue
		}
		if len(node.Children) == 0 {
			continue
		}
		next := slices.IndexFunc(node.Children, func(child *kong.Node) bool { return child.Name == word })
		if next < 0 {
			return fmt.Errorf("%s has no command %s", node.FullPath(), words[i])
		}
		node = node.Children[next]
	}
	return nil
}
