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
	return refuseBelow(&file, lacksValue)
}

func refuseBelow(parent *yaml.Node, lacksValue func(key string, value *yaml.Node) bool) error {
	for i, node := range parent.Content {
		isKey := parent.Kind == yaml.MappingNode && i%2 == 0
		if isKey && lacksValue(node.Value, parent.Content[i+1]) {
			return fmt.Errorf("line %d: %.64q has no value: give it one, or remove the key", node.Line, node.Value)
		}
		if err := refuseBelow(node, lacksValue); err != nil {
			return err
		}
	}
	return nil
}
