package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	yamlv3 "go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/storage"
)

// Join marks shards of the file at path, all for none, and the registry where
// asked, so that the node opens its replicas empty and waits to be added. The
// rest of the file, comments included, stays as it is. It gives the completed
// configuration; a file that could not be used then is left alone.
func Join(path string, shards []uint32, registry bool) (Config, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return Config{}, fmt.Errorf("read configuration: %w", err)
	}
	var document yamlv3.Node
	if err := yamlv3.Unmarshal(text, &document); err != nil {
		return Config{}, inFile(path, problem("", "not valid YAML: %v", err))
	}
	if err := markJoins(&document, shards, registry); err != nil {
		return Config{}, inFile(path, err)
	}
	marked, err := yamlv3.Marshal(&document)
	if err != nil {
		return Config{}, fmt.Errorf("encode configuration: %w", err)
	}
	temporary := path + ".new"
	if err := storage.WriteFileAtomic(temporary, marked, 0o600); err != nil {
		return Config{}, fmt.Errorf("write configuration: %w", err)
	}
	c, err := Load(temporary)
	if err != nil {
		return Config{}, errors.Join(err, os.Remove(temporary))
	}
	if err := os.Rename(temporary, path); err != nil {
		return Config{}, fmt.Errorf("write configuration: %w", err)
	}
	if err := storage.SyncDir(filepath.Dir(path)); err != nil {
		return Config{}, fmt.Errorf("write configuration: %w", err)
	}
	return c, nil
}

func markJoins(document *yamlv3.Node, shards []uint32, registry bool) error {
	if len(document.Content) != 1 || document.Content[0].Kind != yamlv3.MappingNode {
		return problem("", "it is no map of keys")
	}
	root := document.Content[0]
	list := valueOf(root, "shards")
	if list == nil || list.Kind != yamlv3.SequenceNode {
		return problem("shards", "is missing; take it from the file of a node that votes")
	}
	marked := map[uint32]bool{}
	for _, s := range list.Content {
		var id uint32
		if n := valueOf(s, "id"); n == nil || n.Decode(&id) != nil {
			continue
		}
		if len(shards) == 0 || slices.Contains(shards, id) {
			setTrue(s, "join")
			marked[id] = true
		}
	}
	for _, id := range shards {
		if !marked[id] {
			return problem("shards", "has no shard %d", id)
		}
	}
	if registry {
		r := valueOf(root, "registry")
		if r != nil && r.Tag == "!!null" { // the key is there, with nothing below it
			r.Kind, r.Tag, r.Value = yamlv3.MappingNode, "!!map", ""
		}
		if r == nil || r.Kind != yamlv3.MappingNode {
			r = &yamlv3.Node{Kind: yamlv3.MappingNode}
			root.Content = append(root.Content, &yamlv3.Node{Kind: yamlv3.ScalarNode, Value: "registry"}, r)
		}
		setTrue(r, "join")
	}
	return nil
}

// valueOf is the value of a key of a map, nil where there is none.
func valueOf(m *yamlv3.Node, key string) *yamlv3.Node {
	for i := 0; m.Kind == yamlv3.MappingNode && i+1 < len(m.Content); i += 2 {
		if m.Content[i].Value == key {
			return m.Content[i+1]
		}
	}
	return nil
}

func setTrue(m *yamlv3.Node, key string) {
	if v := valueOf(m, key); v != nil {
		v.SetString("true")
		v.Tag, v.Style = "!!bool", 0
		return
	}
	m.Content = append(m.Content, &yamlv3.Node{Kind: yamlv3.ScalarNode, Value: key}, &yamlv3.Node{Kind: yamlv3.ScalarNode, Tag: "!!bool", Value: "true"})
}
