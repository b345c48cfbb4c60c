package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// SecretFiles are the files with the node's private keys, which are wrapped and watched
// together. browser.key is not among them: its issuer's program writes it. With an error
// come those that are known all the same.
func (c *Config) SecretFiles() ([]string, error) {
	files := []string{c.Identity.Key, c.Keys.Seeds, c.Keys.Tokens, c.Keys.Directory, c.Keys.Authority}
	files = slices.DeleteFunc(files, func(file string) bool { return file == "" })
	trust := filepath.Join(c.Data, "trust")
	entries, err := os.ReadDir(trust)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return files, fmt.Errorf("look for keys: %w: run this as the node's user", err)
	}
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) == ".key" {
			files = append(files, filepath.Join(trust, entry.Name()))
		}
	}
	return files, nil
}
