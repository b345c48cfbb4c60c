// Package reference reads types and their comments from Go source files. Tests use it
// to generate reference pages, so that each field is documented only once, in its
// comment.
package reference

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
)

// Package holds the types declared in one directory.
type Package struct {
	types map[string]Type
}

// Type is a declared type with its comment.
type Type struct {
	Note string
	Expr ast.Expr
	// Imports maps the package names used in the type's file to their import paths.
	Imports map[string]string
}

// Field is a field of a struct. An embedded one has no name.
type Field struct {
	Name string
	// Key is the field's name in the struct tag. It is empty if there is none, and "-"
	// if the field is excluded.
	Key  string
	Type ast.Expr
	Note string
}

// Read parses the non-test Go files in dir.
func Read(dir string) (*Package, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(files) == 0 {
		return nil, fmt.Errorf("read the types of %s: %d files, %w", dir, len(files), err)
	}
	p := &Package{types: map[string]Type{}}
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		if err != nil {
			return nil, fmt.Errorf("read the types of %s: %w", dir, err)
		}
		imports := importsOf(file)
		for _, declared := range file.Decls {
			group, ok := declared.(*ast.GenDecl)
			if !ok || group.Tok != token.TYPE {
				continue
			}
			for _, s := range group.Specs {
				spec, ok := s.(*ast.TypeSpec)
				if !ok {
					continue
				}
				p.types[spec.Name.Name] = Type{Note: spec.Doc.Text() + group.Doc.Text(), Expr: spec.Type, Imports: imports}
			}
		}
	}
	return p, nil
}

func importsOf(file *ast.File) map[string]string {
	imports := map[string]string{}
	for _, i := range file.Imports {
		path, err := strconv.Unquote(i.Path.Value)
		if err != nil {
			continue
		}
		name := path[strings.LastIndexByte(path, '/')+1:]
		if i.Name != nil {
			name = i.Name.Name
		}
		imports[name] = path
	}
	return imports
}

// Type returns a type of the package.
func (p *Package) Type(name string) (Type, bool) {
	t, ok := p.types[name]
	return t, ok
}

// Fields returns the fields of a struct with their keys from a tag such as json. It
// returns false if t is not a struct.
func (t Type) Fields(tag string) ([]Field, bool) {
	s, ok := t.Expr.(*ast.StructType)
	if !ok {
		return nil, false
	}
	var fields []Field
	for _, f := range s.Fields.List {
		field := Field{Type: f.Type, Note: strings.TrimSpace(f.Doc.Text() + f.Comment.Text())}
		if f.Tag != nil {
			text, err := strconv.Unquote(f.Tag.Value)
			if err == nil {
				field.Key, _, _ = strings.Cut(reflect.StructTag(text).Get(tag), ",")
			}
		}
		for _, name := range f.Names {
			field.Name = name.Name
			fields = append(fields, field)
		}
		if len(f.Names) == 0 {
			fields = append(fields, field)
		}
	}
	return fields, true
}

// Keys maps field names to keys, for use with Sentence.
func Keys(fields []Field) map[string]string {
	keys := map[string]string{}
	for _, f := range fields {
		keys[f.Name] = f.Key
	}
	return keys
}

// fieldName matches words that may be field names: the first word of a comment, a
// capitalised word within a sentence, or a CamelCase word.
var fieldName = regexp.MustCompile(`^[A-Z]\w*|[^.:] [A-Z]\w*|\b[A-Z][a-z]+[A-Z]\w*`)

// Sentence puts a comment on one line, with keys in place of the fields' names.
func Sentence(comment string, keys map[string]string) string {
	return fieldName.ReplaceAllStringFunc(strings.Join(strings.Fields(comment), " "), func(found string) string {
		word := found[strings.LastIndexByte(found, ' ')+1:]
		if key := keys[word]; key != "" {
			return strings.TrimSuffix(found, word) + "`" + key + "`"
		}
		return found
	})
}
