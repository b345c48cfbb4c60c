package hostcheck

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
)

// This file collects diagnostics about a cluster and a host into one archive.
//
// A bundle contains no keys, tokens or player data. It is built from typed values that
// hold none, and it lists the files of the data directory without reading them.
// Anything that cannot be collected is skipped and recorded in missing.txt, so a
// bundle can also be made for a node that is down.

// maxBytes is the maximum size of one file in a bundle.
const maxBytes = 16 << 20

// Bundle is an archive that is being written. It is not safe for concurrent use.
type Bundle struct {
	gz  *gzip.Writer
	tar *tar.Writer
	now time.Time
	// Names lists the files added so far. Missing lists the items that could not be
	// collected.
	Names, Missing []string
}

// New returns a Bundle that writes a gzipped tar archive to out.
func New(out io.Writer, now time.Time) *Bundle {
	gz := gzip.NewWriter(out)
	return &Bundle{gz: gz, tar: tar.NewWriter(gz), now: now}
}

// Add adds a file, truncated to maxBytes.
func (b *Bundle) Add(name string, content []byte) error {
	content = content[:min(len(content), maxBytes)]
	header := &tar.Header{Name: "edgereel-support/" + name, Mode: 0o600, Size: int64(len(content)), ModTime: b.now}
	if err := b.tar.WriteHeader(header); err != nil {
		return fmt.Errorf("write the bundle: %w", err)
	}
	if _, err := b.tar.Write(content); err != nil {
		return fmt.Errorf("write the bundle: %w", err)
	}
	b.Names = append(b.Names, name)
	return nil
}

// AddJSON adds a file that contains value as JSON.
func (b *Bundle) AddJSON(name string, value any) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	return b.Add(name, append(text, '\n'))
}

// Lacks records that an item could not be collected, and why.
func (b *Bundle) Lacks(what string, err error) {
	b.Missing = append(b.Missing, fmt.Sprintf("%s: %v", what, err))
}

// Close adds missing.txt if any item is missing, and finishes the archive.
func (b *Bundle) Close() error {
	var err error
	if len(b.Missing) > 0 {
		err = b.Add("missing.txt", []byte(strings.Join(b.Missing, "\n")+"\n"))
	}
	if err = errors.Join(err, b.tar.Close(), b.gz.Close()); err != nil {
		return fmt.Errorf("finish the bundle: %w", err)
	}
	return nil
}
