//go:build unix

package e2e

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/klauspost/compress/zstd"
)

// pack writes the contents of dir to a tarball, without the files and directories that have
// one of the omitted names. Files with equal contents are stored once.
func pack(t *testing.T, tarball, dir string, omitted ...string) {
	t.Helper()
	var out bytes.Buffer
	// The long window finds what the nodes' logs have in common.
	compressed, err := zstd.NewWriter(&out, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithWindowSize(64<<20))
	if err != nil {
		t.Fatal(err)
	}
	files, stored := tar.NewWriter(compressed), map[[sha256.Size]byte]string{}
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		switch omit := slices.Contains(omitted, filepath.Base(name)); {
		case err != nil || omit && !entry.IsDir():
			return err
		case omit:
			return fs.SkipDir
		case entry.IsDir():
			return files.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: name, Mode: 0o700})
		}
		content := readFile(t, filepath.Join(dir, name))
		digest := sha256.Sum256(content)
		if first, ok := stored[digest]; ok {
			return files.WriteHeader(&tar.Header{Typeflag: tar.TypeLink, Name: name, Linkname: first, Mode: 0o600})
		}
		stored[digest] = name
		if err = files.WriteHeader(&tar.Header{Name: name, Size: int64(len(content)), Mode: 0o600}); err == nil {
			_, err = files.Write(content)
		}
		return err
	})
	if err := errors.Join(err, files.Close(), compressed.Close(), os.MkdirAll(filepath.Dir(tarball), 0o700)); err != nil {
		t.Fatal(err)
	}
	write(t, tarball, out.Bytes())
}

func decompress(name string, compressed io.Reader) (io.Reader, error) {
	if filepath.Ext(name) == ".gz" {
		return gzip.NewReader(compressed)
	}
	return zstd.NewReader(compressed, zstd.WithDecoderConcurrency(1)) // it starts no goroutine, so it needs no Close
}

func unpack(t *testing.T, archive, dir string) {
	t.Helper()
	packed, err := decompress(archive, bytes.NewReader(readFile(t, archive)))
	if err != nil {
		t.Fatal(err)
	}
	for files := tar.NewReader(packed); ; {
		file, err := files.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil || !filepath.IsLocal(file.Name) {
			t.Fatalf("%s: %v", archive, err)
		}
		path := filepath.Join(dir, file.Name)
		switch file.Typeflag {
		case tar.TypeDir:
			err = os.MkdirAll(path, 0o700)
		case tar.TypeLink: // what nodes have alike is packed once
			write(t, path, readFile(t, filepath.Join(dir, file.Linkname)))
		default:
			var content []byte
			if content, err = io.ReadAll(files); err == nil {
				write(t, path, content)
			}
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// TestPack covers the writer, which otherwise runs only after a release.
func TestPack(t *testing.T) {
	source, tarball, target := t.TempDir(), filepath.Join(t.TempDir(), "new", "data.tar.zst"), t.TempDir()
	want := fstest.MapFS{"a/log": {Data: []byte("same")}, "b/log": {Data: []byte("same")}, "b/state": {Data: []byte("other")}, "empty": {}}
	omitted := fstest.MapFS{"a/compiled/module": {}, "b/node.pid": {}}
	if err := errors.Join(os.CopyFS(source, want), os.CopyFS(source, omitted)); err != nil {
		t.Fatal(err)
	}
	pack(t, tarball, source, "compiled", "node.pid")
	unpack(t, tarball, target)
	for name, file := range want {
		if got := readFile(t, filepath.Join(target, name)); !bytes.Equal(got, file.Data) {
			t.Errorf("%s contains %q, want %q", name, got, file.Data)
		}
	}
	for name := range omitted {
		if _, err := os.Stat(filepath.Join(target, name)); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s was not omitted: %v", name, err)
		}
	}
}
