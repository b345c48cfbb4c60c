package main

import (
	"math"
	"strings"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// schemas collects the JSON schemas of messages and enums, as api.StrictCodecs encodes them.
type schemas struct {
	byName map[string]object
	// sparse holds the messages that may omit any field, as requests do. A response has every
	// field except for unset messages and optional fields.
	sparse map[string]bool
}

func reference(name string) object { return object{"$ref": "#/components/schemas/" + name} }

// message adds a message and everything that it contains, and returns a reference to it.
func (s *schemas) message(m *protogen.Message, sparse bool) object {
	name := m.GoIdent.GoName
	if s.byName[name] != nil && (s.sparse[name] || !sparse) {
		return reference(name)
	}
	properties := object{}
	schema := describe(object{"type": "object", "properties": properties}, prose(m.Comments))
	s.byName[name], s.sparse[name] = schema, sparse
	var required []string
	for _, field := range m.Fields {
		properties[field.Desc.JSONName()] = describe(s.field(field, sparse), prose(field.Comments))
		if !sparse && !field.Desc.HasPresence() {
			required = append(required, field.Desc.JSONName())
			schema["required"] = required
		}
	}
	return reference(name)
}

func (s *schemas) field(f *protogen.Field, sparse bool) object {
	switch {
	case f.Desc.IsMap():
		return object{"type": "object", "additionalProperties": s.value(f.Message.Fields[1], sparse)}
	case f.Desc.IsList():
		return object{"type": "array", "items": s.value(f, sparse)}
	}
	return s.value(f, sparse)
}

func (s *schemas) value(f *protogen.Field, sparse bool) object {
	switch f.Desc.Kind() {
	case protoreflect.MessageKind:
		return s.message(f.Message, sparse)
	case protoreflect.EnumKind:
		return s.enum(f.Enum)
	case protoreflect.BoolKind:
		return object{"type": "boolean"}
	case protoreflect.StringKind:
		return object{"type": "string"}
	case protoreflect.BytesKind:
		return object{"type": "string", "format": "byte"}
	case protoreflect.Int32Kind:
		return object{"type": "integer", "format": "int32"}
	case protoreflect.Uint32Kind:
		return object{"type": "integer", "format": "int64", "minimum": 0, "maximum": uint32(math.MaxUint32)}
	case protoreflect.Int64Kind:
		return object{"type": "string", "pattern": "^-?[0-9]+$"}
	case protoreflect.Uint64Kind:
		return object{"type": "string", "pattern": "^[0-9]+$"}
	default:
		panic("add a JSON schema for the type of " + f.Desc.FullName())
	}
}

func (s *schemas) enum(e *protogen.Enum) object {
	var names []string
	lines := []string{prose(e.Comments), ""}
	for _, value := range e.Values {
		names = append(names, string(value.Desc.Name()))
		if text := prose(value.Comments); text != "" {
			lines = append(lines, "- `"+string(value.Desc.Name())+"`: "+text)
		}
	}
	s.byName[e.GoIdent.GoName] = describe(object{"type": "string", "enum": names}, strings.TrimSpace(strings.Join(lines, "\n")))
	return reference(e.GoIdent.GoName)
}

func describe(schema object, text string) object {
	if text == "" {
		return schema
	}
	if schema["$ref"] != nil { // OpenAPI 3.0 ignores the siblings of a reference
		schema = object{"allOf": []object{schema}}
	}
	schema["description"] = text
	return schema
}

func prose(c protogen.CommentSet) string {
	return strings.Join(strings.Fields(string(c.Leading+c.Trailing)), " ")
}
