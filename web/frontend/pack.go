package frontend

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/edgereel/edgereel/internal/bounded"
)

var errZipTooLarge = fmt.Errorf("the front end's zip is larger than %d MiB", MaxZipBytes>>20)

// Load returns the checked zip of a front end. The path names a zip or a directory. The same
// files always give the same zip, so that a push can be repeated.
func Load(path string) (archive []byte, err error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		archive, err = Pack(os.DirFS(path))
	case !info.Mode().IsRegular():
		err = notRegular(info.Name())
	case info.Size() > MaxZipBytes:
		err = errZipTooLarge
	default:
		archive, err = bounded.ReadFile(path, MaxZipBytes)
	}
	if err == nil {
		err = Check(bytes.NewReader(archive), int64(len(archive)))
	}
	if errors.Is(err, errNotUTF8) {
		archive, err = withUTF8Names(archive)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return archive, nil
}

// Pack zips a directory without its hidden files. The zip grows in a temporary file, so that one
// which is too large takes no memory.
func Pack(dir fs.FS) ([]byte, error) {
	names, err := filesToPack(dir)
	if err != nil {
		return nil, err
	}
	archive, err := os.CreateTemp("", "edgereel-front-end-")
	if err != nil {
		return nil, fmt.Errorf("the directory cannot be packed: set TMPDIR to a writable directory, or pass a zip: %w", err)
	}
	defer func() { _, _ = archive.Close(), os.Remove(archive.Name()) }() // it is only read back
	w := zip.NewWriter(archive)
	for _, name := range names {
		if err := addFile(w, dir, name); err != nil {
			return nil, err
		}
		if sizeBytes, err := archive.Seek(0, io.SeekCurrent); err != nil || sizeBytes > MaxZipBytes {
			return nil, cmp.Or(err, errZipTooLarge)
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return os.ReadFile(archive.Name())
}

// filesToPack checks the limits from the files' sizes, without reading any.
func filesToPack(dir fs.FS) (names []string, err error) {
	var total totals
	err = fs.WalkDir(dir, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && isIgnored(name):
			return fs.SkipDir
		case entry.IsDir() || isIgnored(name):
			return nil
		case !entry.Type().IsRegular():
			return notRegular(name)
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		names = append(names, name)
		return total.add(name, uint64(info.Size()))
	})
	return names, err
}

func addFile(w *zip.Writer, dir fs.FS, name string) error {
	content, err := dir.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }() // nothing was written
	header := &zip.FileHeader{Name: name, Method: zip.Deflate}
	if kind, _, _ := strings.Cut(contentType(name), "/"); kind == "audio" || kind == "video" {
		header.Method = zip.Store // browsers request ranges of these
	}
	out, err := w.CreateHeader(header)
	if err == nil {
		_, err = io.Copy(out, content)
	}
	return err
}
