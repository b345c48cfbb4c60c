package api

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// wholeNumber matches an integer without a decimal point or exponent.
var wholeNumber = regexp.MustCompile(`^-?[0-9]+$`)

// checkIntegers rejects integer fields written with a decimal point or exponent.
// protojson reads "10.00" and 1e1 as 10, so an operator that sent decimal euros would
// deposit ten cents. data must already have been decoded successfully as this message
// type.
func checkIntegers(data []byte, message protoreflect.MessageDescriptor) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	var value any
	if err := decoder.Decode(&value); err != nil {
		return &malformed{code: codeMalformed, text: err.Error()}
	}
	return checkMessage(value, message)
}

func checkMessage(value any, message protoreflect.MessageDescriptor) error {
	fields, ok := value.(map[string]any)
	if !ok {
		return nil // null, or a well-known type that is a plain value
	}
	for name, value := range fields {
		field := message.Fields().ByJSONName(name)
		if field == nil {
			field = message.Fields().ByTextName(name)
		}
		if field == nil {
			continue
		}
		values := []any{value}
		if list, ok := value.([]any); ok && field.IsList() {
			values = list
		}
		for _, value := range values {
			if err := checkValue(value, field); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkValue(value any, field protoreflect.FieldDescriptor) error {
	switch field.Kind() {
	case protoreflect.MessageKind:
		return checkMessage(value, field.Message())
	case protoreflect.Int32Kind, protoreflect.Int64Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind:
		var text string
		switch value := value.(type) {
		case json.Number:
			text = value.String()
		case string:
			text = value
		default:
			return nil // null is an absent field
		}
		if !wholeNumber.MatchString(text) {
			return &malformed{
				code: "not_an_integer",
				text: fmt.Sprintf("%s is %q; an integer must not have a decimal point or an exponent", field.Name(), text),
			}
		}
	default:
	}
	return nil
}
