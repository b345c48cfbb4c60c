package dsse

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"
)

// strict decodes one JSON document. It rejects input that two parsers could interpret
// differently: unknown, duplicate or wrongly capitalized keys, null, trailing data,
// and invalid UTF-8.
func strict(text []byte, into any) error {
	if !utf8.Valid(text) {
		return errors.New("it is not UTF-8")
	}
	d := json.NewDecoder(bytes.NewReader(text))
	if err := value(d, reflect.TypeOf(into).Elem(), ""); err != nil {
		return err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return errors.New("unexpected data after the JSON document")
	}
	return json.Unmarshal(text, into)
}

// value checks the next JSON value against the type t. The recursion is bounded
// because this package's types nest at most four levels deep.
func value(d *json.Decoder, t reflect.Type, at string) error {
	if t.Kind() != reflect.Struct && t.Kind() != reflect.Slice {
		token, err := d.Token()
		if err == nil && (token == nil || fmt.Sprintf("%T", token) == "json.Delim") {
			err = errors.New("expected a scalar value")
		}
		return where(at, err)
	}
	open, inside := json.Delim('{'), object
	if t.Kind() == reflect.Slice {
		open, inside = '[', array
	}
	if token, err := d.Token(); err != nil {
		return where(at, err)
	} else if token != open {
		return where(at, fmt.Errorf("expected %q", rune(open)))
	}
	if err := inside(d, t, at); err != nil {
		return err
	}
	_, err := d.Token() // the closing delimiter
	return where(at, err)
}

// extensible lists the types that may have unknown keys. DSSE requires readers to
// ignore unknown keys in envelopes and signatures, and a file may have digests for
// other algorithms.
var extensible = []reflect.Type{reflect.TypeFor[envelope](), reflect.TypeFor[signature](), reflect.TypeFor[Digests]()}

func array(d *json.Decoder, t reflect.Type, at string) error {
	for i := 0; d.More(); i++ {
		if err := value(d, t.Elem(), fmt.Sprintf("%s[%d]", at, i)); err != nil {
			return err
		}
	}
	return nil
}

func object(d *json.Decoder, t reflect.Type, at string) error {
	fields, open, optional := map[string]reflect.Type{}, slices.Contains(extensible, t), map[string]bool{}
	for i := range t.NumField() {
		key, options, _ := strings.Cut(t.Field(i).Tag.Get("json"), ",")
		fields[key], optional[key] = t.Field(i).Type, options == "omitempty" || options == "omitzero"
	}
	seen := map[string]bool{}
	for d.More() {
		token, err := d.Token()
		if err != nil {
			return where(at, err)
		}
		key, _ := token.(string)
		name := strings.TrimPrefix(at+"."+key, ".")
		field, known := fields[key]
		switch {
		case seen[key]:
			return where(name, errors.New("the key appears twice"))
		case !known && !(open && !anyCase(fields, key)):
			return where(name, errors.New("unknown key"))
		}
		seen[key] = true
		if !known {
			if err := d.Decode(new(json.RawMessage)); err != nil {
				return where(name, err)
			}
			continue
		}
		if err := value(d, field, name); err != nil {
			return err
		}
	}
	for key := range fields {
		if !seen[key] && !optional[key] {
			return where(strings.TrimPrefix(at+"."+key, "."), errors.New("the key is missing"))
		}
	}
	return nil
}

// anyCase reports whether key matches a known field case-insensitively, in which case
// encoding/json would decode it into that field.
func anyCase(fields map[string]reflect.Type, key string) bool {
	for known := range fields {
		if strings.EqualFold(known, key) {
			return true
		}
	}
	return false
}

func where(at string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, io.EOF):
		err = errors.New("unexpected end of input")
	}
	if at == "" {
		return err
	}
	return fmt.Errorf("%.80q: %w", at, err)
}
