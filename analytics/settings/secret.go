package settings

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/textfile"
)

// Secret is a setting that is written as {file: PATH}, as {env: NAME}, or as the value itself.
type Secret struct{ File, Env, Value string }

// UnmarshalYAML implements yaml.Unmarshaler.
func (s *Secret) UnmarshalYAML(node *yaml.Node) error {
	if node.Kind == yaml.ScalarNode {
		return node.Decode(&s.Value)
	}
	var source map[string]string
	err := node.Decode(&source)
	if s.File, s.Env = source["file"], source["env"]; err != nil || len(source) != 1 || !s.IsSet() {
		return fmt.Errorf("line %d: write {file: PATH}, {env: NAME} or the value itself", node.Line)
	}
	return nil
}

// MarshalYAML implements yaml.Marshaler.
func (s Secret) MarshalYAML() (any, error) {
	switch {
	case s.File != "":
		return map[string]string{"file": s.File}, nil
	case s.Env != "":
		return map[string]string{"env": s.Env}, nil
	}
	return s.Value, nil
}

// IsSet reports whether the setting is present.
func (s *Secret) IsSet() bool { return *s != Secret{} }

// Read returns the present value, without surrounding white space.
func (s *Secret) Read() (string, error) {
	value, source := s.Value, "the value"
	switch {
	case s.File != "":
		text, err := bounded.ReadFile(s.File, bounded.TextBytes)
		if err != nil {
			return "", err
		}
		value, source = string(text), s.File
	case s.Env != "":
		value, source = os.Getenv(s.Env), "$"+s.Env
	}
	text, err := textfile.Read(strings.NewReader(value)) // a variable may have been filled from a file
	if err != nil {
		return "", fmt.Errorf("%s: %w", source, err)
	}
	if value = strings.TrimSpace(string(text)); value == "" {
		return "", errors.New(source + " is empty")
	}
	return value, nil
}
