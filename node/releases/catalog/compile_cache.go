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
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/internal/durable"
)

// CompileCache is the directory of compiled modules, which speeds up startup. Its
// files run as native code, so a file is used only if it matches the checksum that
// this node recorded. An unusable directory is renamed and created again.
type CompileCache struct {
	Dir string // empty if the cache is disabled
	log *slog.Logger
}

// The name of the checksum file, and the suffix for an unusable directory.
const (
	compiledSums  = "SHA256SUMS"
	compiledAside = ".aside"
)

// A module has a file of instrumented code and one of native code.
const (
	filesPerModule = 2
	spareModules   = 32
)

// OpenCompileCache prepares dir. If that fails, it logs a warning and disables the cache.
func OpenCompileCache(dir string, log *slog.Logger) CompileCache {
	c := CompileCache{Dir: dir, log: log}
	err := c.prepare()
	if err != nil {
		log.Warn("the compile cache is unusable; moving it aside", "folder", dir, "aside", dir+compiledAside, "error", err)
		// Remove any cache that an earlier start moved aside. The error can be
		// ignored, because if that directory remains (it may belong to another user),
		// the rename below fails too.
		_ = os.RemoveAll(dir + compiledAside)
		if err = os.Rename(dir, dir+compiledAside); err == nil {
			err = c.prepare()
		}
	}
	if err != nil {
		log.Warn("the compile cache is disabled, so each start takes longer", "folder", dir, "error", err)
		return CompileCache{log: log}
	}
	return c
}

// prepare creates the directory, checks that it and its subdirectories are writable,
// and removes unverified files.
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
		return errors.Join(probe.Close(), os.Remove(probe.Name())) //nolint:gosec // the directory belongs to the node
	})
	if err != nil {
		return err
	}
	if err := c.removeMiscompiled(); err != nil {
		return err
	}
	return c.removeUnverified()
}

// removeUnverified removes files with a wrong or missing checksum. A file without a
// checksum was written by another program or shortly before a crash.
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
			c.log.Warn("a compiled module is corrupt and will be recompiled", "file", filepath.Join(c.Dir, name))
		default:
			return
		}
		removeErr = errors.Join(removeErr, os.Remove(filepath.Join(c.Dir, name)))
	})
	if unlisted > 0 {
		c.log.Warn("removed files without a checksum from the compile cache", "folder", c.Dir, "count", unlisted)
	}
	return errors.Join(err, removeErr)
}

// Trim deletes the oldest files, and keeps enough for three versions of each game. A file's name does
// not say which module it is for, so a game that has had no release for long is compiled once more.
func (c CompileCache) Trim(games int) {
	if c.Dir == "" || games == 0 { // the node has not read the registry
		return
	}
	written := map[string]time.Time{}
	err := filepath.WalkDir(c.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.HasPrefix(entry.Name(), compiledSums) {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			written[path] = info.ModTime()
		}
		return err
	})
	newestFirst := slices.SortedFunc(maps.Keys(written), func(a, b string) int { return written[b].Compare(written[a]) })
	for _, path := range newestFirst[min(len(newestFirst), filesPerModule*(3*games+spareModules)):] {
		err = errors.Join(err, os.Remove(path))
	}
	if err != nil {
		c.log.Warn("could not delete old files from the compile cache", "folder", c.Dir, "error", err)
	}
}

// WriteChecksums records the checksums of the files that are in the cache now.
func (c CompileCache) WriteChecksums() error {
	if c.Dir == "" {
		return nil
	}
	var sums bytes.Buffer
	sums.WriteString(compiledMark)
	if err := c.each(func(name, sum string) { fmt.Fprintf(&sums, "%s  %s\n", sum, name) }); err != nil {
		return fmt.Errorf("list compiled modules: %w", err)
	}
	path := filepath.Join(c.Dir, compiledSums)
	return durable.WriteFile(path, sums.Bytes(), 0o600)
}

// each calls visit with the relative path and checksum of each file. The checksum is
// empty if the file cannot be read.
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
		if content, err := os.ReadFile(path); err == nil { //nolint:gosec // the directory belongs to the node
			digest := sha256.Sum256(content)
			sum = hex.EncodeToString(digest[:])
		}
		visit(name, sum)
		return nil
	})
}
