package config

import (
	"flag"
	"fmt"
	"go/ast"
	"os"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/reference"
)

var update = flag.Bool("update", false, "write docs/reference/node-yaml.md anew")

const referencePage = "../../docs/reference/node-yaml.md"

const referenceHead = `# node.yaml

The configuration of one node, which ` + "`edgereel node --config node.yaml`" + ` reads. This page is generated from the code (` +
	"`go test ./node/config -update`" + `). ` + "`edgereel dev --data DIR`" + ` writes three complete examples into DIR/nodes.

An unknown key, a value of the wrong type and a conflict between two keys are errors that name the key. Leading zeros do not change a number. Relative paths are resolved from the directory of the file.

Environment variables override keys. For example, EDGEREEL_LIMITS_QUEUE overrides limits.queue. EDGEREEL_NODE, EDGEREEL_REGION, EDGEREEL_DATA and EDGEREEL_ROLES override the top-level keys with those names. Separate the items of a string list with commas. Lists of sections and storage.archive can be set only in the file. An empty variable is ignored. A key that sets a protection, such as limits.floor_rtp, is refused if it has no value.

A key marked *live* takes effect after a [reload](../operate/upgrade.md#reload); all other keys need a restart. Each heading after the first is also a key, and ` + "`[]`" + ` marks a list.
`

// page writes the reference from the types and their comments.
type page struct {
	strings.Builder
	t     *testing.T
	types *reference.Package
	// target is the type for which Target is an alias.
	target reference.Type
}

func (p *page) typeOf(name string) (reference.Type, bool) {
	if name == "Target" {
		return p.target, true
	}
	return p.types.Type(name)
}

// section describes the keys of a type, then the sections among them.
func (p *page) section(title, name string) {
	described, _ := p.typeOf(name)
	fields, ok := described.Fields("yaml")
	if !ok {
		p.t.Fatalf("%s is no struct", name)
	}
	fmt.Fprintf(p, "\n## %s\n\n%s\n\n", title, introduction(title, name, described.Note, fields))
	type inner struct{ title, name string }
	var sections []inner
	var items []string
	for _, f := range fields {
		path := strings.TrimPrefix(strings.TrimSuffix(title, "[]")+"."+f.Key, "The file.")
		kind, list := p.kindOf(f)
		facts := typeNames.Replace(kind)
		named, own := p.typeOf(kind)
		if _, isStruct := named.Fields("yaml"); isStruct {
			if list {
				path += "[]"
			}
			sections = append(sections, inner{path, kind})
			if f.Note == "" {
				continue // its heading says all
			}
			facts = "[section](#" + strings.NewReplacer(".", "", "[]", "").Replace(path) + ")"
		} else if own {
			facts = "string"
		}
		if list {
			facts = "list of " + facts
		}
		// A key without a comment is described in that of the key before it.
		if f.Note != "" {
			items = append(items, reference.Sentence(f.Note, reference.Keys(fields)))
		}
		key, last := "`"+f.Key+"`", len(items)-1
		if last < 0 || !strings.Contains(items[last], key) {
			p.t.Fatalf("no comment names %s.%s", name, f.Name)
		}
		items[last] = strings.Replace(items[last], key, key+" ("+facts+defaultOf(path)+")", 1)
	}
	for _, item := range items {
		fmt.Fprintf(p, "- %s\n", item)
	}
	for _, s := range sections {
		p.section(s.title, s.name)
	}
}

// introduction is the first paragraph of a type's comment, in the words of the file: its
// reader knows keys and no Go names. Further paragraphs are for Go programs.
func introduction(title, name, comment string, fields []reference.Field) string {
	subject := "`" + title + "`"
	switch {
	case name == "Config":
		subject = "The file"
	case strings.HasSuffix(title, "[]"):
		subject = "Each item"
	}
	first, _, _ := strings.Cut(comment, "\n\n")
	return subject + " " + reference.Sentence(strings.TrimPrefix(first, name), reference.Keys(fields))
}

// kindOf names the type of a field, or that of its elements where it is a list.
func (p *page) kindOf(f reference.Field) (name string, list bool) {
	kind := f.Type
	if pointer, ok := kind.(*ast.StarExpr); ok {
		kind = pointer.X
	}
	if array, ok := kind.(*ast.ArrayType); ok {
		kind, list = array.Elt, true
	}
	word, ok := kind.(*ast.Ident)
	if !ok {
		p.t.Fatalf("%s has a type that this page cannot name", f.Key)
	}
	return word.Name, list
}

// defaultOf gives what the code itself knows of a key: its default, and whether it is live.
func defaultOf(key string) (facts string) {
	empty := Config{Storage: Storage{Archive: Archive{Folder: "any"}}}
	empty.Backup.Target.URL = "any"
	filled := empty
	filled.setDefaults()
	filled.Traffic = filled.Traffic.WithDefaults(filled.Limits.Queue)
	for _, c := range empty.Changes(filled) {
		if c.Key == key {
			facts = ", default " + strings.Trim(c.To, `"`)
		}
	}
	if isLive(key) {
		facts += ", live"
	}
	return facts
}

var typeNames = strings.NewReplacer("int64", "integer", "uint64", "integer", "uint32", "integer", "int", "integer", "float64", "number", "bool", "boolean")

// TestReference keeps docs/reference/node-yaml.md with the code.
func TestReference(t *testing.T) {
	types, err := reference.Read(".")
	if err != nil {
		t.Fatal(err)
	}
	stores, err := reference.Read("../../storage/objectstore")
	if err != nil {
		t.Fatal(err)
	}
	p := &page{t: t, types: types}
	p.target, _ = stores.Type("Target")
	p.WriteString(referenceHead)
	p.section("The file", "Config")
	got := p.String()
	if *update {
		if err := os.WriteFile(referencePage, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(referencePage)
	if err != nil {
		t.Fatal(err)
	}
	if string(want) != got {
		t.Errorf("%s is not what the code says: go test ./node/config -update", referencePage)
	}
}
