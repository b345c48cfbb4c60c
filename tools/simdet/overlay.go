package main

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// errSkipped means that the installed Go version is not the one that the patches
// support (goVersion).
var errSkipped = errors.New("skipped")

// apply applies one edit. It fails unless the text to replace occurs exactly once. A
// failure means that the edit must be updated for the installed Go version.
func apply(text string, e edit) (string, error) {
	if n := strings.Count(text, e.find); n != 1 {
		return "", fmt.Errorf("%s: want the following exactly once, found it %d times:\n%s", e.file, n, e.find)
	}
	return strings.Replace(text, e.find, e.replace, 1), nil
}

// patch applies the edits in memory to the standard library in the directory src. It
// returns the new contents of the changed files, keyed by relative path.
func patch(src string, all []edit) (map[string]string, error) {
	texts := map[string]string{}
	for _, e := range all {
		if _, ok := texts[e.file]; !ok {
			b, err := os.ReadFile(filepath.Join(src, filepath.FromSlash(e.file)))
			if err != nil {
				return nil, fmt.Errorf("read the standard library: %w", err)
			}
			texts[e.file] = string(b)
		}
		text, err := apply(texts[e.file], e)
		if err != nil {
			return nil, err
		}
		texts[e.file] = text
	}
	return texts, nil
}

// write stores the patched files in the cache directory and returns the path to pass
// to "go build -overlay". Identical contents always get the same path, so Go's build
// cache stays valid between runs.
func write(cache, src string, texts map[string]string) (string, error) {
	sum := sha256.New()
	listed, err := json.Marshal(texts) // Marshal sorts map keys
	if err != nil {
		return "", fmt.Errorf("name the overlay: %w", err)
	}
	_, _ = sum.Write(append(listed, src...))
	folder := filepath.Join(cache, hex.EncodeToString(sum.Sum(nil))[:32])
	overlay := struct{ Replace map[string]string }{map[string]string{}}
	for name, text := range texts {
		path := filepath.Join(folder, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
			return "", fmt.Errorf("write the overlay: %w", err)
		}
		if err := replace(path, []byte(text)); err != nil {
			return "", err
		}
		overlay.Replace[filepath.Join(src, filepath.FromSlash(name))] = path
	}
	list, err := json.MarshalIndent(overlay, "", "\t")
	if err != nil {
		return "", fmt.Errorf("write the overlay: %w", err)
	}
	path := filepath.Join(folder, "overlay.json")
	return path, replace(path, list)
}

// replace writes a file atomically, because concurrent builds may be reading it.
func replace(path string, content []byte) error {
	if old, err := os.ReadFile(path); err == nil && string(old) == string(content) {
		return nil
	}
	next := fmt.Sprintf("%s.%d", path, os.Getpid())
	if err := os.WriteFile(next, content, 0o600); err != nil {
		return fmt.Errorf("write the overlay: %w", err)
	}
	return os.Rename(next, path)
}
