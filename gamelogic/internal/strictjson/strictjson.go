// Package strictjson rejects JSON documents that different parsers could read
// differently. For example, encoding/json ignores the case of keys and keeps the last
// of two duplicates, but other parsers do not.
package strictjson

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strings"
)

// Check validates a document against the type that it will be decoded into. It rejects
// unknown keys, keys in the wrong case, duplicate keys and trailing data.
func Check(b []byte, t reflect.Type) error {
	// The tokenizer would report the end of the last valid token instead of the mistake.
	if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(b, new(json.RawMessage))); ok {
		line, column := position(b, syntax.Offset)
		return fmt.Errorf("invalid JSON: %w at line %d, column %d", syntax, line, column)
	}
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	return value(d, t, "")
}

// listIndex matches an index in a path of encoding/json, such as modes.0.rtp. No key is a number,
// because Check admits only the fields of structs.
var listIndex = regexp.MustCompile(`\.(\d+)`)

// Kind rewrites a json.UnmarshalTypeError to name the key and the expected type, and
// returns other errors unchanged. It complements Check, which ignores the types of
// scalar values.
func Kind(err error) error {
	var kind *json.UnmarshalTypeError
	if !errors.As(err, &kind) {
		return err
	}
	want := kind.Type.String()
	if kind.Type.Kind() == reflect.String {
		want += " in quotes"
	}
	return fmt.Errorf("key %q is a JSON %s, but must be a %s", listIndex.ReplaceAllString(kind.Field, "[$1]"), kind.Value, want)
}

func value(d *json.Decoder, t reflect.Type, path string) error {
	if t == reflect.TypeFor[json.RawMessage]() {
		return d.Decode(new(json.RawMessage))
	}
	token, err := d.Token()
	if err != nil {
		return err
	}
	switch token {
	case json.Delim('{'):
		return object(d, t, path)
	case json.Delim('['):
		if t.Kind() != reflect.Slice {
			return fmt.Errorf("key %q is a list, but must be a %s", path, t)
		}
		for i := 0; d.More(); i++ {
			if err := value(d, t.Elem(), fmt.Sprintf("%s[%d]", path, i)); err != nil {
				return err
			}
		}
		_, err = d.Token()
	}
	return err
}

func object(d *json.Decoder, t reflect.Type, path string) error {
	if t.Kind() != reflect.Struct {
		return fmt.Errorf("key %q is an object, but must be a %s", path, t)
	}
	known := map[string]reflect.Type{}
	for i := range t.NumField() {
		name, _, _ := strings.Cut(t.Field(i).Tag.Get("json"), ",")
		known[name] = t.Field(i).Type
	}
	seen := map[string]bool{}
	for d.More() {
		token, err := d.Token()
		if err != nil {
			return err
		}
		key, _ := token.(string)
		at := strings.TrimPrefix(path+"."+key, ".")
		switch {
		case known[key] == nil:
			return fmt.Errorf("unknown key %q", at)
		case seen[key]:
			return fmt.Errorf("key %q appears twice", at)
		}
		seen[key] = true
		if err := value(d, known[key], at); err != nil {
			return err
		}
	}
	_, err := d.Token()
	return err
}

func position(b []byte, offset int64) (line, column int) {
	before := b[:min(offset, int64(len(b)))]
	return bytes.Count(before, []byte("\n")) + 1, len(before) - bytes.LastIndexByte(before, '\n') - 1
}
