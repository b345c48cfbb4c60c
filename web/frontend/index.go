// Package frontend packs, checks and serves a game's static front end. Files are read
// straight from the zip, which is never unpacked to disk.
package frontend

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// The limits of a front end.
const (
	MaxZipBytes      = 512 << 20
	MaxUnpackedBytes = 1 << 30
	MaxFileBytes     = 64 << 20
	MaxFiles         = 4096
	MaxPathBytes     = 255

	// maxDirectoryBytes limits the zip's list of entries, which is read before they are counted.
	maxDirectoryBytes = 4 << 20
)

const entryPage = "index.html"

var errTooManyFiles = fmt.Errorf("the front end has more than %d files", MaxFiles)

// Index locates the files in a zip by their paths. It is immutable.
type Index map[string]file

type file struct {
	offset, packedBytes, sizeBytes int64
	crc                            uint32
	deflated                       bool
}

// Check returns an error unless a zip is a valid front end whose files all unpack correctly.
func Check(archive io.ReaderAt, sizeBytes int64) error {
	entries, err := list(archive, sizeBytes)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		content, err := entry.Open()
		if err == nil {
			_, err = io.Copy(io.Discard, io.LimitReader(content, MaxFileBytes+1))
			err = errors.Join(err, content.Close())
		}
		if err != nil {
			return fmt.Errorf("%q is corrupt: %w", entry.Name, err)
		}
	}
	return nil
}

// ReadIndex indexes a zip that has passed Check.
func ReadIndex(archive io.ReaderAt, sizeBytes int64) (Index, error) {
	entries, err := list(archive, sizeBytes)
	if err != nil {
		return nil, err
	}
	index := make(Index, len(entries))
	for _, entry := range entries {
		offset, err := entry.DataOffset()
		if err != nil {
			return nil, fmt.Errorf("%q is corrupt: %w", entry.Name, err)
		}
		index[entry.Name] = file{offset, int64(entry.CompressedSize64), int64(entry.UncompressedSize64), entry.CRC32, entry.Method == zip.Deflate}
		// macOS stores accents as separate characters, and pages do not. A file's own name has priority.
		composed := norm.NFC.String(entry.Name)
		index[composed] = cmp.Or(index[composed], index[entry.Name])
	}
	return index, nil
}

// Files returns the files that a zip serves, named by their paths relative to index.html.
func Files(archive []byte) ([]*zip.File, error) {
	return list(bytes.NewReader(archive), int64(len(archive)))
}

// list returns the entries to serve, named by their paths relative to index.html.
func list(archive io.ReaderAt, sizeBytes int64) ([]*zip.File, error) {
	if sizeBytes > MaxZipBytes {
		return nil, errZipTooLarge
	}
	limited := &limitedReader{archive, maxDirectoryBytes}
	reader, err := zip.NewReader(limited, sizeBytes)
	switch {
	case limited.leftBytes < 0:
		return nil, errTooManyFiles
	case err != nil && !errors.Is(err, zip.ErrInsecurePath): // checkEntry names the path
		return nil, fmt.Errorf("the front end is not a zip file: %w", err)
	}
	limited.leftBytes = 1 << 62
	entries := servedEntries(reader)
	var total totals
	var packedBytes uint64
	seen := map[string]bool{}
	for _, entry := range entries {
		if err := errors.Join(checkEntry(entry), total.add(entry.Name, entry.UncompressedSize64)); err != nil {
			return nil, err
		}
		if packedBytes += min(entry.CompressedSize64, MaxZipBytes+1); seen[entry.Name] || packedBytes > uint64(sizeBytes) {
			return nil, fmt.Errorf("%q appears twice or overlaps another file", entry.Name)
		}
		seen[entry.Name] = true
	}
	return entries, stripTopDirectories(entries)
}

// servedEntries names the entries with forward slashes, and drops directories and ignored files.
func servedEntries(reader *zip.Reader) []*zip.File {
	return slices.DeleteFunc(reader.File, func(entry *zip.File) bool {
		entry.Name = strings.TrimPrefix(strings.ReplaceAll(entry.Name, `\`, "/"), "./")
		return entry.Name == "" || entry.Mode().IsDir() || isIgnored(entry.Name)
	})
}

// isIgnored reports whether a path is hidden, such as .git or .env, or is macOS metadata.
func isIgnored(name string) bool {
	return slices.ContainsFunc(strings.Split(name, "/"), func(part string) bool {
		return part == "__MACOSX" || strings.HasPrefix(part, ".") && part != "." && part != ".."
	})
}

func checkEntry(entry *zip.File) error {
	const encrypted = 1
	switch name := entry.Name; {
	case len(name) > MaxPathBytes:
		return fmt.Errorf("the path that starts with %.64q has more than %d bytes", name, MaxPathBytes)
	case !utf8.ValidString(name):
		return fmt.Errorf("%q %w", name, errNotUTF8)
	case !fs.ValidPath(name) || strings.ContainsFunc(name, unicode.IsControl):
		return fmt.Errorf("%q is not a relative path inside the front end", name)
	case !entry.Mode().IsRegular():
		return notRegular(name)
	case entry.Flags&encrypted != 0 || entry.Method != zip.Store && entry.Method != zip.Deflate:
		return fmt.Errorf("%q is encrypted, or compressed with a method other than Deflate", name)
	}
	return nil
}

func notRegular(name string) error {
	return fmt.Errorf("%q is a link or a special file: replace it with a copy", name)
}

// totals enforces the limits on the unpacked files.
type totals struct{ files, bytes uint64 }

func (t *totals) add(name string, sizeBytes uint64) error {
	switch t.files, t.bytes = t.files+1, t.bytes+sizeBytes; {
	case t.files > MaxFiles:
		return errTooManyFiles
	case sizeBytes > MaxFileBytes:
		return fmt.Errorf("%.255q is larger than %d MiB", name, MaxFileBytes>>20)
	case t.bytes > MaxUnpackedBytes:
		return fmt.Errorf("the front end unpacks to more than %d MiB", MaxUnpackedBytes>>20)
	}
	return nil
}

// stripTopDirectories removes directories that contain everything, until index.html is at the top.
func stripTopDirectories(entries []*zip.File) error {
	for len(entries) > 0 {
		if slices.ContainsFunc(entries, func(e *zip.File) bool { return e.Name == entryPage }) {
			return nil
		}
		top, _, _ := strings.Cut(entries[0].Name, "/")
		if slices.ContainsFunc(entries, func(e *zip.File) bool { return !strings.HasPrefix(e.Name, top+"/") }) {
			break
		}
		for _, entry := range entries {
			entry.Name = entry.Name[len(top)+1:]
		}
	}
	return errors.New("the front end has no index.html in its top directory")
}

type limitedReader struct {
	source    io.ReaderAt
	leftBytes int64
}

func (l *limitedReader) ReadAt(p []byte, offset int64) (int, error) {
	if l.leftBytes -= int64(len(p)); l.leftBytes < 0 {
		return 0, errTooManyFiles
	}
	return l.source.ReadAt(p, offset)
}
