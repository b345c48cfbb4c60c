package catalog

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/edgereel/edgereel/internal/durable"
)

// CompileCache is the folder of compiled modules. It only saves time at a start, and what lies
// in it runs as native code: so a file counts only while it is as this node has listed it,
// and a folder that cannot be used is set aside.
type CompileCache struct {
	Dir string // "" where nothing is kept
	log *slog.Logger
}

// Names beside the modules' files.
const (
	compiledSums  = "SHA256SUMS"
	compiledAside = ".aside"
)

// OpenCompileCache prepares dir. If that fails, it logs a warning and disables the cache.
func OpenCompileCache(dir string, log *slog.Logger) CompileCache {
	c := CompileCache{Dir: dir, log: log}
	err := c.prepare()
	if err != nil {
		log.Warn("the folder of compiled modules cannot be used and is set aside", "folder", dir, "aside", dir+compiledAside, "error", err)
		// What was set aside before may be another user's, too; then both stay.
		_ = os.RemoveAll(dir + compiledAside)
		if err = os.Rename(dir, dir+compiledAside); err == nil {
			err = c.prepare()
		}
	}
	if err != nil {
		log.Warn("compiled modules are not kept: each start takes longer", "folder", dir, "error", err)
		return CompileCache{log: log}
	}
	return c
}

// prepare makes the folder, tries to write in it and in each one below, and sifts it.
func (c CompileCache) prepare() error {
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return err
	}
	err := filepath.WalkDir(c.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		probe, err := os.CreateTemp(path, "edgereel-*")
		if err != nil {
			return err
		}
		return errors.Join(probe.Close(), os.Remove(probe.Name())) //nolint:gosec // the folder is the node's own
	})
	if err != nil {
		return err
	}
	return c.removeUnverified()
}

// removeUnverified removes the files that are not as listed. One that is not listed is another
// program's, or was written shortly before a crash.
func (c CompileCache) removeUnverified() error {
	listed := map[string]string{}
	if content, err := os.ReadFile(filepath.Join(c.Dir, compiledSums)); err == nil {
		for lines := bufio.NewScanner(bytes.NewReader(content)); lines.Scan(); {
			sum, name, _ := strings.Cut(lines.Text(), "  ")
			listed[name] = sum
		}
	}
	var removeErr error
	unlisted := 0
	err := c.each(func(name, sum string) {
		switch want, known := listed[name]; {
		case !known:
			unlisted++
		case want != sum:
			c.log.Warn("a compiled module is damaged and is compiled anew", "file", filepath.Join(c.Dir, name))
		default:
			return
		}
		removeErr = errors.Join(removeErr, os.Remove(filepath.Join(c.Dir, name)))
	})
	if unlisted > 0 {
		c.log.Warn("files that this node has not listed are removed from the folder of compiled modules", "folder", c.Dir, "count", unlisted)
	}
	return errors.Join(err, removeErr)
}

// WriteChecksums notes the files as they are now.
func (c CompileCache) WriteChecksums() error {
	if c.Dir == "" {
		return nil
	}
	var sums bytes.Buffer
	if err := c.each(func(name, sum string) { fmt.Fprintf(&sums, "%s  %s\n", sum, name) }); err != nil {
		return fmt.Errorf("list compiled modules: %w", err)
	}
	path := filepath.Join(c.Dir, compiledSums)
	return durable.WriteFile(path, sums.Bytes(), 0o600)
}

// each visits the files by their names below the folder. A file that cannot be read has no
// sum.
func (c CompileCache) each(visit func(name, sum string)) error {
	return filepath.WalkDir(c.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.HasPrefix(entry.Name(), compiledSums) {
			return err
		}
		name, err := filepath.Rel(c.Dir, path)
		if err != nil {
			return err
		}
		sum := ""
		if content, err := os.ReadFile(path); err == nil { //nolint:gosec // the folder is the node's own
			digest := sha256.Sum256(content)
			sum = hex.EncodeToString(digest[:])
		}
		visit(name, sum)
		return nil
	})
}
