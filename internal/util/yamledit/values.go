package yamledit

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// RefuseBlankKeys returns an error for the first key that is followed by nothing. YAML reads that as
// null, which a decoder treats like an omitted key. Syntax errors are left to the decoder.
func RefuseBlankKeys(text []byte) error {
	return refuse(text, func(_ string, value *yaml.Node) bool { return value.ShortTag() == "!!null" && value.Value == "" })
}

// RequireValues is like RefuseBlankKeys for the given keys, at any depth. It also refuses null and "".
func RequireValues(text []byte, keys ...string) error {
	return refuse(text, func(key string, value *yaml.Node) bool {
		isEmpty := value.ShortTag() == "!!null" || value.Kind == yaml.ScalarNode && value.Value == ""
		return isEmpty && slices.Contains(keys, key)
	})
}

func refuse(text []byte, lacksValue func(key string, value *yaml.Node) bool) error {
	var file yaml.Node
	_ = yaml.Unmarshal(text, &file)
	for nodes := file.Content; len(nodes) > 0; nodes = slices.Concat(nodes[0].Content, nodes[1:]) {
		for pair := range slices.Chunk(nodes[0].Content, 2) {
			if nodes[0].Kind == yaml.MappingNode && lacksValue(pair[0].Value, pair[1]) {
				return fmt.Errorf("line %d: %.64q has no value: give it one, or remove the key", pair[0].Line, pair[0].Value)
			}
		}
	}
	return nil
}
