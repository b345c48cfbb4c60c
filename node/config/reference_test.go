package config

import (
	"flag"
	"fmt"
	"go/ast"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/internal/reference"
)

var update = flag.Bool("update", false, "write docs/node-yaml.md anew")

const referencePage = "../../docs/node-yaml.md"

const referenceHead = `# node.yaml

The configuration of one node, which ` + "`edgereel node --config node.yaml`" + ` reads. This page is written from the code (` +
	"`go test ./node/config -update`" + `). ` + "`edgereel dev --data DIR`" + ` writes three complete examples into DIR/nodes.

A key that nobody knows, a value of another type and a contradiction between two keys are errors that name the key. Relative paths start at the file's folder. A key of a section is overlaid by the environment: EDGEREEL_LIMITS_QUEUE is limits.queue; EDGEREEL_NODE, EDGEREEL_REGION, EDGEREEL_DATA and EDGEREEL_ROLES are the keys of these names. Lists come from the file alone. A live key changes by a [reload](upgrade.md#reload), the others by a restart.
`

// page writes the reference from the types and their comments.
type page struct {
	strings.Builder
	t     *testing.T
	types *reference.Package
}

// section describes the keys of a type, then the sections among them.
func (p *page) section(title, name string) {
	described, _ := p.types.Type(name)
	fields, ok := described.Fields("yaml")
	if !ok {
		p.t.Fatalf("%s is no struct", name)
	}
	fmt.Fprintf(p, "\n## %s\n\n%s\n\n| key | type | default | live | |\n|---|---|---|---|---|\n", title, reference.Sentence(described.Note, nil))
	type inner struct{ title, name string }
	var sections []inner
	keys := map[string]string{} // by the field's name
	for _, f := range fields {
		keys[f.Name] = f.Key
	}
	for _, f := range fields {
		kind, list := f.Type, ""
		if pointer, ok := kind.(*ast.StarExpr); ok {
			kind = pointer.X
		}
		if array, ok := kind.(*ast.ArrayType); ok {
			kind, list = array.Elt, "list of "
		}
		word, ok := kind.(*ast.Ident)
		if !ok {
			p.t.Fatalf("%s.%s has a type that this page cannot name", name, f.Key)
		}
		kindName := word.Name
		if named, ok := p.types.Type(kindName); ok {
			if _, isStruct := named.Fields("yaml"); isStruct {
				path := strings.TrimPrefix(strings.TrimSuffix(title, "[]")+"."+f.Key, "The file.")
				if list != "" {
					path, list = path+"[]", "list: "
				}
				sections = append(sections, inner{path, kindName})
				kindName = "[section](#" + strings.ToLower(strings.NewReplacer(".", "", "[", "", "]", "").Replace(path)) + ")"
			} else {
				kindName = "string"
			}
		}
		usual, live := defaultOf(title + "." + f.Key)
		fmt.Fprintf(p, "| `%s` | %s%s | %s | %s | %s |\n", f.Key, list, typeNames.Replace(kindName), usual, live, reference.Sentence(f.Note, keys))
	}
	for _, s := range sections {
		p.section(s.title, s.name)
	}
}

// defaultOf gives the two columns that the code itself knows.
func defaultOf(key string) (value, live string) {
	empty := Config{Storage: Storage{Archive: Archive{Folder: "any"}}}
	filled := empty
	filled.setDefaults()
	for _, c := range empty.Changes(filled) {
		if c.Key == key {
			value = strings.Trim(c.To, `"`)
		}
	}
	if slices.Contains(liveKeys, key) {
		live = "yes"
	}
	return value, live
}

var typeNames = strings.NewReplacer("int64", "integer", "uint64", "integer", "uint32", "integer", "int", "integer", "float64", "number", "bool", "true or false")

// TestReference keeps docs/node-yaml.md with the code.
func TestReference(t *testing.T) {
	types, err := reference.Read(".")
	if err != nil {
		t.Fatal(err)
	}
	p := &page{t: t, types: types}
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
