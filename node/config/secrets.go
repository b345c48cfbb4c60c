package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// SecretFiles returns the paths of the node's private key files, which a key provider
// can encrypt at rest. The list omits browser.key, because external certificate tools
// manage that file. On error, SecretFiles still returns the paths found so far.
func (c *Config) SecretFiles() ([]string, error) {
	files := []string{c.Identity.Key, c.Keys.Seeds, c.Keys.Tokens, c.Keys.Directory, c.Keys.Authority}
	files = slices.DeleteFunc(files, func(file string) bool { return file == "" })
	trust := filepath.Join(c.Data, "trust")
	entries, err := os.ReadDir(trust)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return files, fmt.Errorf("list key files: %w: run this as the node's user", err)
	}
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) == ".key" {
			files = append(files, filepath.Join(trust, entry.Name()))
		}
	}
	return files, nil
}
