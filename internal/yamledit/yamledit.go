// Package yamledit changes values in a YAML document, and keeps its comments and the
// order of its keys.
package yamledit

import (
	"bytes"
	"errors"
	"slices"

	"go.yaml.in/yaml/v3"
)

// Rewrite calls edit with the document's top-level mapping and returns the changed text.
func Rewrite(text []byte, edit func(root *yaml.Node)) ([]byte, error) {
	var file yaml.Node
	if err := yaml.Unmarshal(text, &file); err != nil {
		return nil, err
	}
	if len(file.Content) == 0 || file.Content[0].Kind != yaml.MappingNode {
		return nil, errors.New("the document is not a mapping")
	}
	edit(file.Content[0])
	var changed bytes.Buffer
	encoder := yaml.NewEncoder(&changed)
	encoder.SetIndent(2)
	err := encoder.Encode(&file)
	return changed.Bytes(), err
}

// Value returns the value of key in a mapping. It adds the key if it is missing, and
// treats a null value as an empty mapping, so that calls can be nested.
func Value(mapping *yaml.Node, key string) *yaml.Node {
	if at := index(mapping, key); at >= 0 {
		return mapping.Content[at+1]
	}
	if mapping.ShortTag() == "!!null" {
		*mapping = yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
	}
	value := &yaml.Node{}
	mapping.Content = append(mapping.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, value)
	return value
}

// Set sets key to an unquoted scalar, such as 12 or 5s.
func Set(mapping *yaml.Node, key, scalar string) {
	value := Value(mapping, key)
	value.Kind, value.Style, value.Tag, value.Value = yaml.ScalarNode, 0, "", scalar
}

// Delete removes key from a mapping.
func Delete(mapping *yaml.Node, key string) {
	if at := index(mapping, key); at >= 0 {
		mapping.Content = slices.Delete(mapping.Content, at, at+2)
	}
}

func index(mapping *yaml.Node, key string) int {
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return i
		}
	}
	return -1
}
