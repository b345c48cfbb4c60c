package reference

import (
	"cmp"
	"fmt"
	"go/ast"
	"path/filepath"
	"strings"
)

// List renders the keys of a struct type as a Markdown list, with nested structs
// indented.
type List struct {
	// Root is the module's directory, and Module is its import path.
	Root, Module string
	// Tag is the struct tag that holds the keys: json or yaml.
	Tag string
	// Leave is the set of keys to omit. Elsewhere is the set of types, written as
	// directory.Name, that another page documents.
	Leave, Elsewhere map[string]bool

	packages map[string]*Package
	// heading is the heading of the current section.
	heading string
	// listed records where each struct was first listed, by directory.Name.
	listed map[string]place
}

// place is a key's path in a section of the page.
type place struct{ heading, path string }

// Fields returns the list for the named type in a directory of the module. heading is
// the section that will contain the list, and is used for cross-references.
func (l *List) Fields(heading, folder, name string) (string, error) {
	if l.packages == nil {
		l.packages, l.listed = map[string]*Package{}, map[string]place{}
	}
	l.heading = heading
	return l.fields(folder, name, "")
}

func (l *List) read(folder string) (*Package, error) {
	if l.packages[folder] == nil {
		p, err := Read(filepath.Join(l.Root, folder))
		if err != nil {
			return nil, err
		}
		l.packages[folder] = p
	}
	return l.packages[folder], nil
}

// inner identifies the struct type of a field. many is "[]" for a slice. name is empty
// if there is no struct to expand.
type inner struct{ folder, name, many, note string }

func (l *List) inner(folder string, imports map[string]string, kind ast.Expr) (inner, error) {
	in := inner{folder: folder}
	switch kind := kind.(type) {
	case *ast.StarExpr:
		return l.inner(folder, imports, kind.X)
	case *ast.ArrayType:
		in, err := l.inner(folder, imports, kind.Elt)
		in.many = "[]"
		return in, err
	case *ast.Ident:
		in.name = kind.Name
	case *ast.SelectorExpr:
		from, ok := kind.X.(*ast.Ident)
		if !ok || !strings.HasPrefix(imports[from.Name], l.Module+"/") {
			return inner{}, nil
		}
		in.folder, in.name = strings.TrimPrefix(imports[from.Name], l.Module+"/"), kind.Sel.Name
	default:
		return inner{}, nil
	}
	if l.Elsewhere[in.folder+"."+in.name] {
		return inner{}, nil
	}
	p, err := l.read(in.folder)
	if err != nil {
		return inner{}, err
	}
	described, ok := p.Type(in.name)
	if _, isStruct := described.Fields(l.Tag); !ok || !isStruct {
		return inner{}, nil
	}
	in.note = described.Note
	return in, nil
}

// fields renders a struct. before is its key path, with a dot after each key.
func (l *List) fields(folder, name, before string) (string, error) {
	p, err := l.read(folder)
	if err != nil {
		return "", err
	}
	described, _ := p.Type(name)
	fields, ok := described.Fields(l.Tag)
	if !ok {
		return "", fmt.Errorf("%s.%s is not a struct", folder, name)
	}
	keys := Keys(fields)
	out := items{indent: strings.Repeat("  ", strings.Count(before, "."))}
	for _, f := range fields {
		if f.Key == "-" || l.Leave[f.Key] || f.Key == "" && f.Name != "" {
			continue
		}
		in, err := l.inner(folder, described.Imports, f.Type)
		if err != nil {
			return "", err
		}
		note, below := Sentence(f.Note, keys), ""
		switch {
		case f.Key == "":
			below, err = l.fields(in.folder, in.name, before)
		case in.name == "":
			out.add(f.Key, beside(note, f.Key, ""))
		default:
			note = beside(cmp.Or(note, Sentence(in.note, nil)), f.Key, in.name)
			note, below, err = l.object(in, before+f.Key+in.many, note)
			out.flush()
			out.add(f.Key+in.many, note)
		}
		if err != nil {
			return "", err
		}
		if below != "" {
			out.flush()
			out.text += below
		}
	}
	out.flush()
	return out.text, nil
}

// object returns the description and the nested list for a key that holds a struct. If
// the struct was already listed, the description refers to that list instead.
func (l *List) object(in inner, path, note string) (text, below string, err error) {
	first, again := l.listed[in.folder+"."+in.name]
	if !again {
		below, err = l.fields(in.folder, in.name, path+".")
		// Repeat a one-line list instead of referring to it.
		if strings.Count(below, "\n") > 1 {
			l.listed[in.folder+"."+in.name] = place{l.heading, path}
		}
		return note, below, err
	}
	text = "fields as in `" + first.path + "`"
	if first.heading != l.heading {
		text += " of [" + first.heading + "](#" + strings.ReplaceAll(first.heading, " ", "-") + ")"
	}
	if note != "" {
		text = strings.TrimSuffix(note, ".") + "; " + text
	}
	return text, "", nil
}

// items accumulates the list items of one struct.
type items struct {
	indent, text string
	// plain holds consecutive undocumented keys, which share one item.
	plain []string
	// note is the last description written. If it mentions a later key that has no
	// description of its own, that key gets no list item.
	note string
}

func (i *items) add(key, note string) {
	key = "`" + key + "`"
	if note == "" {
		if !strings.Contains(i.note, key) {
			i.plain = append(i.plain, key)
		}
		return
	}
	i.flush()
	i.note = note
	if !strings.HasPrefix(note, key) {
		note = key + ": " + note
	}
	i.text += i.indent + "- " + note + "\n"
}

func (i *items) flush() {
	if len(i.plain) > 0 {
		i.text += i.indent + "- " + strings.Join(i.plain, ", ") + "\n"
	}
	i.plain = nil
}

// beside shortens a comment for display next to its key. It removes a leading key or
// type name, and the full stop of a single sentence.
func beside(note, key, name string) string {
	for _, verb := range []string{": ", " is ", " are "} {
		note = strings.TrimPrefix(note, "`"+key+"`"+verb)
		if name != "" {
			note = strings.TrimPrefix(note, name+verb)
		}
	}
	if name != "" {
		note = strings.TrimPrefix(note, name+" ")
	}
	if !strings.Contains(note, ". ") {
		note = strings.TrimSuffix(note, ".")
	}
	return note
}
