package gamelogic

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/gamelogic/meter"
)

// meteredCache stores instrumented modules next to the engine's compiled code, so that
// they need not be validated and rewritten again after a restart. Entries are specific
// to a meter version. Cached code is run without being checked again, so the directory
// needs the same write protection as the edgereel binary.
type meteredCache struct {
	dir     string // empty disables the cache
	version int    // meter version
}

// cacheHeader is the metadata of a cache file. The file holds the SHA-256 of its
// remaining bytes, the header as one line of JSON, and the instrumented code.
type cacheHeader struct {
	Version int // meter version; versions charge fuel differently
	Report  meter.Report
}

func (c meteredCache) path(digest [32]byte) string {
	return filepath.Join(c.dir, fmt.Sprintf("edgereel-metered-%d-%x", c.version, digest))
}

// get looks up an instrumented module. A corrupt file counts as a cache miss.
func (c meteredCache) get(digest [32]byte) (code []byte, report meter.Report, ok bool) {
	if c.dir == "" {
		return nil, meter.Report{}, false
	}
	file, err := os.ReadFile(c.path(digest))
	if err != nil || len(file) < sha256.Size || sha256.Sum256(file[sha256.Size:]) != [32]byte(file[:sha256.Size]) {
		return nil, meter.Report{}, false
	}
	head, code, found := bytes.Cut(file[sha256.Size:], []byte("\n"))
	var k cacheHeader
	if !found || json.Unmarshal(head, &k) != nil || k.Version != c.version {
		return nil, meter.Report{}, false
	}
	return code, k.Report, true
}

// put stores an instrumented module. It ignores errors, because a failure only causes
// a cache miss later.
func (c meteredCache) put(digest [32]byte, code []byte, report meter.Report) {
	if c.dir == "" {
		return
	}
	head, err := json.Marshal(cacheHeader{c.version, report})
	if err != nil {
		return
	}
	body := append(append(head, '\n'), code...)
	sum := sha256.Sum256(body)
	f, err := os.CreateTemp(c.dir, "edgereel-*")
	if err != nil {
		return
	}
	_, err = f.Write(append(sum[:], body...))
	if closed := f.Close(); err != nil || closed != nil || os.Rename(f.Name(), c.path(digest)) != nil {
		_ = os.Remove(f.Name())
	}
}
