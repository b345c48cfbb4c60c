// Package jsonformat tells a JSON document of a later release from a malformed one.
package jsonformat

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// Newer returns an error if text is a document of the given kind that has a later schema, or a field
// that T lacks. It returns nil for all other text, even if that is malformed.
func Newer[T any](text []byte, kind string, schema int) error {
	var head struct {
		Kind   string `json:"kind"`
		Schema int    `json:"schema"`
	}
	ofKind := json.Unmarshal(text, &head) == nil && head.Kind == kind
	if ofKind && head.Schema > schema {
		return fmt.Errorf("the file has schema version %d, but this binary supports %d", head.Schema, schema)
	}
	if ofKind && json.Unmarshal(text, new(T)) == nil {
		strict := json.NewDecoder(bytes.NewReader(text))
		strict.DisallowUnknownFields()
		return strict.Decode(new(T))
	}
	return nil
}
