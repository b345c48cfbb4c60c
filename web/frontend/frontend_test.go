package frontend

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// zipOf returns a zip of empty files. edit may be nil.
func zipOf(t *testing.T, names string, edit func(*zip.FileHeader)) *bytes.Reader {
	t.Helper()
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for name := range strings.FieldsSeq(names) {
		header := &zip.FileHeader{Name: name}
		if edit != nil {
			edit(header)
		}
		_, err := w.CreateRaw(header)
		must(t, err)
	}
	must(t, w.Close())
	return bytes.NewReader(b.Bytes())
}

func TestCheck_AcceptsCommonLayouts(t *testing.T) {
	for _, names := range []string{
		"index.html art/é.png",
		"./ ./index.html ./art/é.png .env .git/config",
		"dist/ dist/index.html dist/art/é.png dist/.DS_Store __MACOSX/dist/._index.html",
		`game\dist\ game\dist\index.html game\dist\art\é.png`,
	} {
		archive := zipOf(t, names, nil)
		must(t, Check(archive, archive.Size()))
		index, err := ReadIndex(archive, archive.Size())
		must(t, err)
		if got := slices.Sorted(maps.Keys(index)); !slices.Equal(got, []string{"art/é.png", "index.html"}) {
			t.Errorf("%s gives %q", names, got)
		}
	}
}

func TestCheck_Refuses(t *testing.T) {
	var many strings.Builder
	for i := range MaxFiles {
		fmt.Fprintln(&many, i)
	}
	for _, c := range []struct {
		names, want string
		edit        func(*zip.FileHeader)
	}{
		{"", "no index.html", nil},
		{"a/index.html b/index.html", "no index.html", nil},
		{`index.html ..\x`, "not a relative", nil},
		{"index.html /x", "not a relative", nil},
		{`index.html a/b a\b`, "twice", nil},
		{"index.html " + strings.Repeat("x", 256), "more than 255 bytes", nil},
		{"index.html " + many.String(), "more than 4096 files", nil},
		{strings.Repeat("."+strings.Repeat("x", 60_000)+" ", 80), "more than 4096 files", nil},
		{"index.html", "a link", func(h *zip.FileHeader) { h.SetMode(fs.ModeSymlink) }},
		{"index.html", "encrypted", func(h *zip.FileHeader) { h.Flags = 1 }},
		{"index.html", "corrupt", func(h *zip.FileHeader) { h.CRC32 = 1 }},
		{"index.html", "corrupt", func(h *zip.FileHeader) { h.CompressedSize64 = 10 }},
		{"index.html a b", "overlaps", func(h *zip.FileHeader) { h.CompressedSize64 = 150 }},
		{"index.html", "larger than 64 MiB", func(h *zip.FileHeader) { h.UncompressedSize64 = MaxFileBytes + 1 }},
		{"index.html a b c d e f g h i j k l m n o p", "more than 1024 MiB", func(h *zip.FileHeader) { h.UncompressedSize64 = MaxFileBytes }},
	} {
		archive := zipOf(t, c.names, c.edit)
		if err := Check(archive, archive.Size()); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%.40q: got %v, want %q", c.names, err, c.want)
		}
	}
}

func TestPack_IgnoresTimesAndHiddenFiles(t *testing.T) {
	first, err := Pack(fstest.MapFS{"index.html": {}})
	must(t, err)
	second, err := Pack(fstest.MapFS{"index.html": {ModTime: time.Now()}, ".env": {}, ".git/config": {}})
	must(t, err)
	if !bytes.Equal(first, second) {
		t.Error("the zips differ")
	}
}

func TestServe(t *testing.T) {
	content := strings.Repeat("0123456789", 20_000)
	data := &fstest.MapFile{Data: []byte(content)}
	archive, err := Pack(fstest.MapFS{"index.html": data, "game.wasm": data, "win.MP3": data})
	must(t, err)
	b := Bundle{Archive: bytes.NewReader(archive), Immutable: true, Seeks: make(chan struct{}, 1)}
	b.Index, err = ReadIndex(b.Archive, int64(len(archive)))
	must(t, err)
	expect := func(name, header, value string, status int, want string) http.Header {
		t.Helper()
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
		r.Header.Set("Accept-Encoding", "br, gzip")
		r.Header.Set(header, value)
		b.Serve(w, r, name)
		var body io.Reader = w.Body
		if w.Header().Get("Content-Encoding") == "gzip" {
			body, err = gzip.NewReader(body)
			must(t, err)
		}
		got, err := io.ReadAll(body)
		if err != nil || w.Code != status || status < 400 && string(got) != want {
			t.Errorf("%q with %s: %s returned %d, %.20q, %v", name, header, value, w.Code, got, err)
		}
		return w.Header()
	}
	for name, kind := range map[string]string{"": "text/html; charset=utf-8", "game.wasm": "application/wasm", "win.MP3": "audio/mpeg"} {
		h := expect(name, "Accept", "*/*", 200, content)
		if h.Get("Content-Type") != kind || (h.Get("Cache-Control") == "no-cache") != (name == "") || (h.Get("Content-Encoding") == "") != (name == "win.MP3") {
			t.Errorf("%q has the headers %v", name, h)
		}
		if expect(name, "Accept-Encoding", "gzip;q=0", 200, content).Get("Content-Encoding") != "" {
			t.Errorf("%q is compressed although the client refuses that", name)
		}
		expect(name, "Range", "bytes=150003-150006", 206, "3456")
		expect(name, "Range", "bytes=-2", 206, "89")
		expect(name, "Range", "bytes=9-9,1-1", 200, content)
		expect(name, "Range", "bytes=200000-", 416, "")
		expect(name, "Service-Worker", "script", 403, "")
		expect(name, "If-None-Match", h.Get("Etag"), 304, "")
		b.Policy += "changed"
		expect(name, "If-None-Match", h.Get("Etag"), 200, content)
	}
	expect("absent.js", "Accept", "*/*", 404, "")
}
