package yamledit

import (
	"bytes"
	"cmp"
	"encoding"
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Unmarshal is like yaml.Unmarshal, but reads numbers as people mean them. The library would read
// 05000 as the octal number 2560, and 2.50 as the integer 2. Text such as the id 007 keeps its zeros.
func Unmarshal(text []byte, into any) error {
	var document yaml.Node
	if err := yaml.Unmarshal(text, &document); err != nil || document.IsZero() {
		return err
	}
	numbers := numberReader{copies: map[use]*yaml.Node{}}
	decimal := numbers.convert(&document, reflect.TypeOf(into))
	if len(numbers.problems) > 0 {
		return &yaml.TypeError{Errors: numbers.problems}
	}
	return decimal.Decode(into)
}

// UnmarshalStrict is like [Unmarshal], but refuses unknown keys. It returns io.EOF if the text has
// no document.
func UnmarshalStrict(text []byte, into any) error {
	// Only a Decoder finds unknown keys, and it cannot read the converted nodes.
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(reflect.New(reflect.TypeOf(into).Elem()).Interface()); err != nil {
		return err
	}
	return Unmarshal(text, into)
}

// HasOneDocument reports whether nothing follows the first document.
func HasOneDocument(text []byte) bool {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	var first, second yaml.Node
	return decoder.Decode(&first) == nil && errors.Is(decoder.Decode(&second), io.EOF)
}

var (
	paddedNumber = regexp.MustCompile(`^([-+]?)0[0_]*(\d[\d_]*)$`)
	fraction     = regexp.MustCompile(`\.|[eE]-`)
)

// A use is a node with the type that it is decoded into. An alias can give a node several.
type use struct {
	node *yaml.Node
	into reflect.Type
}

type numberReader struct {
	// copies keeps the work finite if aliases are nested or contain themselves.
	copies   map[use]*yaml.Node
	problems []string
}

// convert returns a copy of node whose numbers have no leading zeros. into is nil for an unknown key.
func (r *numberReader) convert(node *yaml.Node, into reflect.Type) *yaml.Node {
	for into != nil && into.Kind() == reflect.Pointer {
		into = into.Elem()
	}
	if node == nil || into == nil || into == reflect.TypeFor[yaml.Node]() {
		return node
	}
	if known := r.copies[use{node, into}]; known != nil {
		return known
	}
	converted := new(*node)
	r.copies[use{node, into}] = converted
	converted.Alias = r.convert(node.Alias, into)
	converted.Content = nil
	for i, child := range node.Content {
		converted.Content = append(converted.Content, r.convert(child, typeOfChild(node, i, into)))
	}
	if node.Kind == yaml.ScalarNode && !parsesItself(into) {
		r.convertScalar(converted, into.Kind())
	}
	return converted
}

func (r *numberReader) convertScalar(node *yaml.Node, into reflect.Kind) {
	isNumber := node.ShortTag() == "!!int" || node.ShortTag() == "!!float"
	if !isNumber || into == reflect.String {
		return
	}
	wantsInteger := into >= reflect.Int && into <= reflect.Uint64
	switch {
	case paddedNumber.MatchString(node.Value):
		node.Value = paddedNumber.ReplaceAllString(node.Value, "$1$2")
		node.Tag = "" // the library takes 0900 for a float, because it is not octal
	case wantsInteger && fraction.MatchString(node.Value):
		r.problems = append(r.problems, fmt.Sprintf("line %d: %.32s is not a whole number", node.Line, node.Value))
	}
}

func parsesItself(t reflect.Type) bool {
	pointer := reflect.PointerTo(t)
	return pointer.Implements(reflect.TypeFor[yaml.Unmarshaler]()) ||
		pointer.Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

// typeOfChild returns the type that parent.Content[i] is decoded into, or nil for a key.
func typeOfChild(parent *yaml.Node, i int, into reflect.Type) reflect.Type {
	isMapping := parent.Kind == yaml.MappingNode
	isList := into.Kind() == reflect.Slice || into.Kind() == reflect.Array
	switch {
	case isMapping && i%2 == 0:
		return nil
	case isMapping && parent.Content[i-1].ShortTag() == "!!merge":
		return into
	case isMapping && into.Kind() == reflect.Struct:
		return typeOfField(into, parent.Content[i-1].Value)
	case isMapping && into.Kind() == reflect.Map, parent.Kind == yaml.SequenceNode && isList:
		return into.Elem()
	}
	return into // a document, an untyped value, or the list of a merge key
}

func typeOfField(of reflect.Type, key string) reflect.Type {
	for field := range of.Fields() {
		name, options, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		if strings.Contains(options, "inline") && field.Type.Kind() == reflect.Struct {
			if inner := typeOfField(field.Type, key); inner != nil {
				return inner
			}
		} else if field.IsExported() && cmp.Or(name, strings.ToLower(field.Name)) == key {
			return field.Type
		}
	}
	return nil
}
