package frontend

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/flate"
	"golang.org/x/text/unicode/norm"
)

// contentTypes is used instead of package mime, whose answers depend on the host.
var contentTypes = map[string]string{
	".html": "text/html; charset=utf-8", ".htm": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8",
	".js": "text/javascript; charset=utf-8", ".mjs": "text/javascript; charset=utf-8", ".txt": "text/plain; charset=utf-8", ".vtt": "text/vtt",
	".json": "application/json", ".map": "application/json", ".webmanifest": "application/manifest+json",
	".wasm": "application/wasm", ".xml": "application/xml", ".pdf": "application/pdf",
	".png": "image/png", ".jpg": "image/jpeg", ".jpeg": "image/jpeg", ".gif": "image/gif", ".webp": "image/webp",
	".avif": "image/avif", ".svg": "image/svg+xml", ".ico": "image/x-icon", ".ktx2": "image/ktx2",
	".mp3": "audio/mpeg", ".ogg": "audio/ogg", ".opus": "audio/ogg", ".m4a": "audio/mp4", ".aac": "audio/aac", ".wav": "audio/wav", ".flac": "audio/flac",
	".mp4": "video/mp4", ".webm": "video/webm", ".gltf": "model/gltf+json", ".glb": "model/gltf-binary",
	".woff": "font/woff", ".woff2": "font/woff2", ".ttf": "font/ttf", ".otf": "font/otf",
}

func contentType(name string) string {
	return cmp.Or(contentTypes[strings.ToLower(path.Ext(name))], "application/octet-stream")
}

// unityFile matches the compressed files of a Unity build, whose loader expects the browser to
// unpack them. A page that loads any other .gz or .br file expects its bytes.
var unityFile = regexp.MustCompile(`(^|/)Build/[^/]+\.(wasm|js|data|symbols\.json)\.(gz|br)$`)

// Bundle is a front end that is ready to serve.
type Bundle struct {
	Archive io.ReaderAt
	Index   Index
	// Policy is the content security policy.
	Policy string
	// Immutable is true if the URL contains the zip's digest.
	Immutable bool
	// Seeks is a semaphore for ranges of compressed files. They must be unpacked from the
	// start, so they cost more CPU than the client spends.
	Seeks chan struct{}
}

// Serve responds with the file that has the given path.
func (b Bundle) Serve(w http.ResponseWriter, r *http.Request, name string) {
	if name == "" || strings.HasSuffix(name, "/") {
		name += entryPage
	}
	f, found := b.Index[name]
	if !found {
		f, found = b.Index[norm.NFC.String(name)]
	}
	switch {
	case !found:
		http.NotFound(w, r)
		return
	case r.Header.Get("Service-Worker") != "": // it could serve pages without the policy
		http.Error(w, "A front end cannot install a service worker.", http.StatusForbidden)
		return
	case strings.Contains(r.Header.Get("Range"), ","): // respond with the whole file instead of many seeks
		r = r.Clone(r.Context())
		r.Header.Del("Range")
	}
	precompressed := unityFile.MatchString(name)
	gzipped := f.deflated && !precompressed && r.Header.Get("Range") == "" && acceptsGzip(r)
	h := w.Header()
	h.Set("Content-Type", contentType(name))
	if ending := path.Ext(name); precompressed {
		h.Set("Content-Encoding", map[string]string{".gz": "gzip", ".br": "br"}[ending])
		h.Set("Content-Type", contentType(strings.TrimSuffix(name, ending)))
		if strings.HasSuffix(name, ".data.gz") { // Safari does not unpack application/octet-stream
			h.Set("Content-Type", "application/gzip")
		}
	}
	h.Set("Content-Security-Policy", b.Policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Origin-Agent-Cluster", "?1") // disables document.domain between studios' subdomains
	h.Set("Vary", "Accept-Encoding")
	h.Set("Etag", fmt.Sprintf(`"%.12x"`, sha256.Sum256(fmt.Append(nil, f.crc, f.sizeBytes, gzipped, b.Policy))))
	h.Set("Cache-Control", "no-cache") // a page's policy changes with the brand's origins
	if b.Immutable && !strings.HasPrefix(contentType(name), "text/html") {
		h.Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	packed := io.NewSectionReader(b.Archive, f.offset, f.packedBytes)
	var content io.ReadSeeker = packed
	switch {
	case gzipped:
		h.Set("Content-Encoding", "gzip")
		content = asGzip(packed, f)
	case f.deflated:
		content = &stream{sizeBytes: f.sizeBytes, open: func(offset int64) (io.Reader, error) { return b.inflate(r.Context(), packed, offset) }}
	}
	http.ServeContent(w, r, "", time.Time{}, content)
}

func acceptsGzip(r *http.Request) bool {
	for item := range strings.SplitSeq(strings.ReplaceAll(r.Header.Get("Accept-Encoding"), " ", ""), ",") {
		if coding, weight, _ := strings.Cut(item, ";q="); coding == "gzip" {
			q, _ := strconv.ParseFloat(cmp.Or(weight, "1"), 64)
			return q > 0
		}
	}
	return false
}

// asGzip frames a Deflate stream as gzip (RFC 1952), which needs no recompression.
func asGzip(packed io.Reader, f file) io.ReadSeeker {
	const header = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff"
	trailer := string(binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, f.crc), uint32(f.sizeBytes)))
	return &stream{
		sizeBytes: f.packedBytes + int64(len(header)+len(trailer)),
		reader:    io.MultiReader(strings.NewReader(header), packed, strings.NewReader(trailer)),
	}
}

func (b Bundle) inflate(ctx context.Context, packed io.Reader, offset int64) (io.Reader, error) {
	content := flate.NewReader(packed)
	if offset == 0 {
		return content, nil
	}
	select {
	case b.Seeks <- struct{}{}:
		defer func() { <-b.Seeks }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	_, err := io.CopyN(io.Discard, content, offset)
	return content, err
}

// stream can seek only before its first read, which is enough for a single range.
type stream struct {
	sizeBytes, offset int64
	open              func(offset int64) (io.Reader, error)
	reader            io.Reader
}

func (s *stream) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekEnd:
		offset += s.sizeBytes
	case io.SeekCurrent:
		offset += s.offset
	}
	s.offset = offset
	return offset, nil
}

func (s *stream) Read(p []byte) (n int, err error) {
	if s.reader == nil {
		if s.reader, err = s.open(s.offset); err != nil {
			return 0, err
		}
	}
	return s.reader.Read(p)
}
