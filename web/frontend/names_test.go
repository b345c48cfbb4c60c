package frontend

import (
	"archive/zip"
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// savedZip writes a zip in which each file contains its stored name. An entry of the form
// NAME=PATH has a Unicode path field, which is for another name if PATH starts with "stale".
func savedZip(t *testing.T, entries string) (path string) {
	t.Helper()
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for entry := range strings.FieldsSeq(entries) {
		name, unicodePath, hasField := strings.Cut(entry, "=")
		header := &zip.FileHeader{Name: name, Method: zip.Deflate, Extra: []byte("\xfe\xca\x01\x00x")}
		if crc := crc32.ChecksumIEEE([]byte(name)); hasField {
			if strings.HasPrefix(unicodePath, "stale") {
				crc++
			}
			header.Extra = append(binary.LittleEndian.AppendUint32(append(header.Extra, 0x75, 0x70, byte(5+len(unicodePath)), 0, 1), crc), unicodePath...)
		}
		out, err := w.CreateHeader(header)
		must(t, err)
		_, err = io.WriteString(out, name)
		must(t, err)
	}
	must(t, w.Close())
	path = filepath.Join(t.TempDir(), "front-end.zip")
	must(t, os.WriteFile(path, b.Bytes(), 0o600))
	return path
}

func fetch(t *testing.T, entries, name, encodings string) *httptest.ResponseRecorder {
	t.Helper()
	archive, err := Load(savedZip(t, entries))
	must(t, err)
	b := Bundle{Archive: bytes.NewReader(archive)}
	b.Index, err = ReadIndex(b.Archive, int64(len(archive)))
	must(t, err)
	w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
	r.Header.Set("Accept-Encoding", encodings)
	b.Serve(w, r, name)
	return w
}

func TestServe_FindsNamesAsThePageWritesThem(t *testing.T) {
	const composed, decomposed = "\u00e9.png", "e\u0301.png"
	for _, c := range []struct{ entries, name, want string }{
		{"index.html " + decomposed, composed, decomposed},
		{"index.html " + decomposed, decomposed, decomposed},
		{"index.html " + composed, decomposed, composed},
		{"index.html " + composed + " " + decomposed, composed, composed},
		{"index.html " + decomposed + " " + composed, composed, composed},
		{"index.html " + composed + " " + decomposed, decomposed, decomposed},
		{"index.html \x82.png=" + composed, composed, "\x82.png"},
		{"index.html \x95\\.png=表.png \x82.png=" + composed, "表.png", "\x95\\.png"},
		{"\x82\\index.html \x82\\a.png __MACOSX/\x82", "a.png", "\x82\\a.png"},
		{"index.html a.png=b.png", "a.png", "a.png"},
	} {
		if w := fetch(t, c.entries, c.name, ""); w.Body.String() != c.want {
			t.Errorf("%+q of %+q: got %d, %+q", c.name, c.entries, w.Code, w.Body)
		}
	}
}

func TestLoad_RefusesNamesThatItCannotRead(t *testing.T) {
	for entries, want := range map[string]string{
		"index.html \x82.png":            "pass the directory",
		"index.html \x82.png=stale.png":  "pass the directory",
		"index.html \x82.png=../a.png":   "not a relative",
		"index.html \x82.png=index.html": "twice",
	} {
		if _, err := Load(savedZip(t, entries)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", entries, err, want)
		}
	}
}

func TestLoad_LeavesAValidZipUnchanged(t *testing.T) {
	path := savedZip(t, "dist/index.html dist/e\u0301.png dist/.\x82=dist/.é")
	want, err := os.ReadFile(path)
	must(t, err)
	if got, err := Load(path); !bytes.Equal(got, want) {
		t.Errorf("the zip has changed: %v", err)
	}
}

func TestServe_LabelsUnitysCompressedFiles(t *testing.T) {
	for name, want := range map[string]string{
		"Build/game.wasm.gz":             "gzip application/wasm",
		"Build/game.data.gz":             "gzip application/gzip",
		"Build/game.data.br":             "br application/octet-stream",
		"web/Build/game.framework.js.br": "br text/javascript; charset=utf-8",
		"Build/game.symbols.json.gz":     "gzip application/json",
	} {
		w := fetch(t, "index.html "+name, name, "gzip, br")
		if got := w.Header().Get("Content-Encoding") + " " + w.Header().Get("Content-Type"); got != want || w.Body.String() != name {
			t.Errorf("%s is served as %s: %q", name, got, w.Body)
		}
	}
	// A page that loads one of these unpacks it itself, or offers it as a download.
	for _, name := range []string{"game.wasm.gz", "MyBuild/game.wasm.gz", "Build/levels.json.gz", "Build/art.tar.gz", "Build/game.wasm.unityweb"} {
		if h := fetch(t, "index.html "+name, name, "").Header(); h.Get("Content-Encoding") != "" || h.Get("Content-Type") != "application/octet-stream" {
			t.Errorf("%s has the headers %v", name, h)
		}
	}
}
