package config

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/internal/yamledit"
)

// Join edits the file at path so that the node starts with empty replicas and waits to
// be added. It sets join: true on the given shards, or on all shards if the list is
// empty, and on the registry if requested. The rest of the file, including comments,
// is preserved. Join returns the loaded configuration. If the result would be invalid,
// the file is not changed.
func Join(path string, shards []uint32, registry bool) (Config, error) {
	want, err := read(path, nil, io.Discard)
	if err == nil {
		err = want.join(shards, registry)
	}
	if err != nil {
		return Config{}, inFile(path, err)
	}
	marked, err := withJoins(path, want)
	if err != nil {
		return Config{}, err
	}
	temporary := path + ".new-" + rand.Text() // the user may have a file named node.yaml.new
	if err := durable.WriteFile(temporary, marked, 0o600); err != nil {
		return Config{}, fmt.Errorf("write configuration: %w", err)
	}
	// With YAML anchors and merges, an edit can miss a key or change a second one.
	// Read the result back to verify it.
	if got, err := read(temporary, nil, io.Discard); err != nil || !reflect.DeepEqual(got, want) {
		refusal := problem("", "join: true cannot be set without changing other keys; write shards and registry without anchors (&, *) and merges (<<)")
		return Config{}, errors.Join(inFile(path, refusal), os.Remove(temporary))
	}
	c, err := Load(temporary)
	if err != nil {
		return Config{}, errors.Join(err, os.Remove(temporary))
	}
	if err := os.Rename(temporary, path); err != nil {
		return Config{}, fmt.Errorf("write configuration: %w", err)
	}
	if err := durable.SyncDir(filepath.Dir(path)); err != nil {
		return Config{}, fmt.Errorf("write configuration: %w", err)
	}
	return c, nil
}

// join sets the Join fields of the selected shards and of the registry.
func (c *Config) join(shards []uint32, registry bool) error {
	if c.Shards == nil {
		return problem("shards", "is missing; copy it from the configuration of a voter")
	}
	for _, id := range shards {
		if !slices.ContainsFunc(c.Shards, func(s Shard) bool { return s.ID == id }) {
			return problem("shards", "has no shard %d", id)
		}
	}
	for i, s := range c.Shards {
		c.Shards[i].Join = s.Join || len(shards) == 0 || slices.Contains(shards, s.ID)
	}
	c.Registry.Join = c.Registry.Join || registry
	return nil
}

// withJoins reads a configuration file and returns its YAML with "join: true" added
// wherever the given Config has Join set.
func withJoins(path string, c Config) ([]byte, error) {
	text, err := textfile.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read configuration: %w", err)
	}
	var document yamlv3.Node
	if err := yamledit.Unmarshal(text, &document); err != nil || len(document.Content) != 1 {
		return nil, inFile(path, problem("", "the file is not a YAML mapping"))
	}
	root := document.Content[0]
	for i, s := range entry(root, "shards").Content {
		if i < len(c.Shards) && c.Shards[i].Join {
			setTrue(entry(s, "join"))
		}
	}
	if c.Registry.Join {
		setTrue(entry(entry(root, "registry"), "join"))
	}
	marked, err := yamlv3.Marshal(&document)
	if err != nil {
		return nil, fmt.Errorf("encode configuration: %w", err)
	}
	return marked, nil
}

// entry returns the value for a key in a YAML mapping, and adds the key if it is
// missing. Keys are matched case-insensitively, as in Load. An empty YAML value is
// first converted to a mapping.
func entry(m *yamlv3.Node, key string) *yamlv3.Node {
	if m.Kind == yamlv3.ScalarNode {
		m.Kind, m.Tag, m.Value = yamlv3.MappingNode, "!!map", ""
		if m.LineComment != "" { // the encoder drops a line comment on a block-style mapping
			m.Style = yamlv3.FlowStyle
		}
	}
	for i := 0; i+1 < len(m.Content); i += 2 {
		if strings.EqualFold(m.Content[i].Value, key) {
			return m.Content[i+1]
		}
	}
	value := &yamlv3.Node{Kind: yamlv3.ScalarNode, Tag: "!!null"}
	m.Content = append(m.Content, &yamlv3.Node{Kind: yamlv3.ScalarNode, Value: key}, value)
	return value
}

func setTrue(v *yamlv3.Node) {
	v.Kind, v.Tag, v.Value, v.Style = yamlv3.ScalarNode, "!!bool", "true", 0
}
