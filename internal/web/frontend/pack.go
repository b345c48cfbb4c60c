package frontend

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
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
		archive, err = os.ReadFile(path)
	}
	if err == nil {
		err = Check(bytes.NewReader(archive), int64(len(archive)))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return archive, nil
}

// Pack zips a directory without its hidden files.
func Pack(dir fs.FS) ([]byte, error) {
	var archive bytes.Buffer
	var total totals
	w := zip.NewWriter(&archive)
	err := fs.WalkDir(dir, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case archive.Len() > MaxZipBytes:
			return errZipTooLarge
		case entry.IsDir() && isIgnored(name):
			return fs.SkipDir
		case entry.IsDir() || isIgnored(name):
			return nil
		case !entry.Type().IsRegular():
			return notRegular(name)
		}
		info, err := entry.Info()
		if err == nil {
			err = total.add(name, uint64(info.Size()))
		}
		if err != nil {
			return err
		}
		return addFile(w, dir, name)
	})
	err = errors.Join(err, w.Close())
	return archive.Bytes(), err
}

func addFile(w *zip.Writer, dir fs.FS, name string) error {
	content, err := fs.ReadFile(dir, name)
	if err != nil {
		return err
	}
	header := &zip.FileHeader{Name: name, Method: zip.Deflate}
	if kind, _, _ := strings.Cut(contentType(name), "/"); kind == "audio" || kind == "video" {
		header.Method = zip.Store // browsers request ranges of these
	}
	out, err := w.CreateHeader(header)
	if err == nil {
		_, err = out.Write(content)
	}
	return err
}
