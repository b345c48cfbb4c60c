// Package yamledit changes values in a YAML document, and keeps its comments and the
// order of its keys. It also decodes documents, with their numbers in decimal, and finds keys without
// a value.
package yamledit

import (
	"bytes"
	"errors"
	"slices"

	"go.yaml.in/yaml/v3"
)

// Rewrite calls edit with the document's top-level mapping and returns the changed text.
// It first expands aliases and merge keys, so that an edit changes exactly one value.
func Rewrite(text []byte, edit func(root *yaml.Node)) ([]byte, error) {
	var file yaml.Node
	if err := yaml.Unmarshal(text, &file); err != nil {
		return nil, err
	}
	if len(file.Content) == 0 || file.Content[0].Kind != yaml.MappingNode {
		return nil, errors.New("the document is not a mapping")
	}
	// Decoding rejects aliases that contain themselves or that expand excessively.
	if err := file.Decode(new(any)); err != nil {
		return nil, err
	}
	file.Content[0] = expand(file.Content[0])
	edit(file.Content[0])
	var changed bytes.Buffer
	encoder := yaml.NewEncoder(&changed)
	encoder.SetIndent(2)
	err := encoder.Encode(&file)
	return changed.Bytes(), err
}

// expand returns a deep copy of node without anchors, aliases and merge keys.
func expand(node *yaml.Node) *yaml.Node {
	if node.Kind == yaml.AliasNode {
		return expand(node.Alias)
	}
	clone := *node
	clone.Anchor, clone.Content = "", nil
	for _, child := range node.Content {
		clone.Content = append(clone.Content, expand(child))
	}
	if at := index(&clone, "<<"); clone.Kind == yaml.MappingNode && at >= 0 && clone.Content[at].ShortTag() == "!!merge" {
		source := clone.Content[at+1]
		Delete(&clone, "<<")
		merge(&clone, source)
	}
	return &clone
}

// merge adds the keys that mapping lacks from source, which is a mapping or a list of them.
func merge(mapping, source *yaml.Node) {
	if source.Kind == yaml.SequenceNode {
		for _, item := range source.Content {
			merge(mapping, item)
		}
		return
	}
	for pair := range slices.Chunk(source.Content, 2) {
		if index(mapping, pair[0].Value) < 0 {
			mapping.Content = append(mapping.Content, pair...)
		}
	}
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
